#!/bin/sh
# Submits a sweep as a Slurm job array, plus a dependent job that merges the shards once every task
# succeeds:
#   tools/slurm/submit.sh SCENARIO TASKS RESULTS
# The scenario must set `trials`. Both jobs need edgelag in PATH and a filesystem shared by all
# nodes.
set -eu
if [ $# -ne 3 ]; then
    echo "usage: $0 SCENARIO TASKS RESULTS" >&2
    exit 2
fi
scenario=$1 tasks=$2 results=$3
here=$(dirname -- "$0")

# Quotes $1 as a single shell word.
quoted() {
    printf "'%s'" "$(printf '%s' "$1" | sed "s/'/'\\\\''/g")"
}

sweep=$(sbatch --parsable --array="1-$tasks" "$here/sweep.sbatch" "$scenario" "$results-shards")
# Exit codes 1 (fail) and 3 (inconclusive) are threshold verdicts, so don't treat them as errors.
sbatch --parsable --dependency="afterok:$sweep" --job-name=edgelag-merge \
    --wrap "edgelag report $(quoted "$results-shards") --out $(quoted "$results") || test \$? = 1 -o \$? = 3"
