#!/bin/bash
# Runs one shard of a sweep as a task of a job array:
#   sbatch --array=1-20 tools/slurm/sweep.sbatch plan.toml shards
# Submit it again to resume interrupted tasks; completed tasks end immediately.
# tools/slurm/submit.sh submits the array and a job that merges the shards.
#SBATCH --job-name=edgelag-sweep
#SBATCH --cpus-per-task=1
#SBATCH --requeue
set -eu
scenario=$1
shards=$2
exec edgelag run "$scenario" --shard auto --threads "${SLURM_CPUS_PER_TASK:-1}" --out "$shards"
