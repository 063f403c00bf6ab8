"""Errors and warnings."""

# Exit codes of the program.
WRONG_INPUT = 2
SYSTEM_ERROR = 4


class Error(Exception):
    """A command has failed.

    The message comes from the CLI. A failed threshold is a result, not an error.
    """


class InputError(Error, ValueError):
    """The scenario or an argument is invalid, or the run exceeds a scenario limit."""


class ScenarioWarning(UserWarning):
    """The results may be misleading, for example because the duration is too short."""


def error_of(exit_code: int, message: str) -> Error:
    """The exception for an exit code of the program and its standard error."""
    message = message.strip().removeprefix("error: ")
    if exit_code == WRONG_INPUT:
        return InputError(message)
    if exit_code == SYSTEM_ERROR:
        return Error(message)

    ending = f"signal {-exit_code}" if exit_code < 0 else f"exit code {exit_code}"
    return Error(f"edgelag ended with {ending}\n{message}".strip())
