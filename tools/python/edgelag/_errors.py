"""Errors and warnings."""

# CLI exit codes.
INVALID_INPUT = 2
SYSTEM_ERROR = 4


class Error(Exception):
    """An edgelag command failed.

    The message comes from the CLI. A failed threshold is a result, not an error.
    """


class InputError(Error, ValueError):
    """The scenario or an argument is invalid, or the run exceeds a scenario limit."""


class ScenarioWarning(UserWarning):
    """The results may be misleading, for example because the duration is too short."""


def exit_error(exit_code: int, message: str) -> Error:
    """Builds an exception from the binary's exit code and stderr."""
    message = message.strip().removeprefix("error: ")
    if exit_code == INVALID_INPUT:
        return InputError(message)
    if exit_code == SYSTEM_ERROR:
        return Error(message)

    status = f"signal {-exit_code}" if exit_code < 0 else f"exit code {exit_code}"
    return Error(f"edgelag ended with {status}\n{message}".strip())
