#!/bin/sh
# Runs an experiment or a fuzz run as a Slurm array, one shard in each task:
#
#   sbatch --wait deploy/batch/sweep.sbatch out/shards experiment run load-balance
#   dynamo experiment merge out/shards/* --out out/load-balance
#
# Every machine needs `dynamo` on its PATH, and must see the directory. Options of sbatch, such as
# --array=1-32, override the ones below. The first array decides how the sweep is split. A later one
# on the same directory, such as --array=2 or --array=2,5, repeats those of its tasks.
#SBATCH --job-name=dynamo-sweep
#SBATCH --array=1-8
#SBATCH --cpus-per-task=1
#SBATCH --time=01:00:00
set -eu

if [ $# -lt 2 ]; then
  echo "usage: sbatch sweep.sbatch DIRECTORY (experiment run NAME | fuzz) [FLAGS]" >&2
  exit 2
fi
out=$1
shift
task=${SLURM_ARRAY_TASK_ID:?is not set: submit this script with sbatch}
first=$SLURM_ARRAY_TASK_MIN last=$SLURM_ARRAY_TASK_MAX step=${SLURM_ARRAY_TASK_STEP:-1}
count=$SLURM_ARRAY_TASK_COUNT

refuse() {
  echo "error: $1" >&2
  exit 2
}

# Slurm tells a task only about its own array, so the shape of the first array is saved in the
# directory.
if [ -e "$out/.array" ]; then
  grep -Eqx '([0-9]+ ){3}[0-9]+' "$out/.array" ||
    refuse "$out/.array is damaged. Delete it, and submit the whole array again"
  read -r first last step count <"$out/.array"
  for each in "$SLURM_ARRAY_TASK_MIN" "$task" "$SLURM_ARRAY_TASK_MAX"; do
    [ "$each" -ge "$first" ] && [ "$each" -le "$last" ] && [ $(((each - first) % step)) = 0 ] ||
      refuse "$out/.array says that this sweep is --array=$first-$last:$step, which has no task $each. Use another directory"
  done
else
  for path in "$out"/*; do
    each=${path##*/}
    case $each in *[!0-9]*) continue ;; esac
    [ "$each" -ge "$first" ] && [ "$each" -le "$last" ] ||
      refuse "$path is of another array. Submit that whole array again, or use another directory"
  done
  # Save only an array that dynamo accepts: it refuses one with gaps, and a single task that is not
  # the first.
  if [ "$last" = $((first + (count - 1) * step)) ] && { [ "$count" -gt 1 ] || [ "$first" -le 1 ]; }; then
    mkdir -p "$out"
    echo "$first $last $step $count" >"$out/.array.$task"
    mv "$out/.array.$task" "$out/.array"
  fi
fi

export SLURM_ARRAY_TASK_MIN="$first" SLURM_ARRAY_TASK_MAX="$last"
export SLURM_ARRAY_TASK_STEP="$step" SLURM_ARRAY_TASK_COUNT="$count"
exec dynamo "$@" --shard auto --workers "${SLURM_CPUS_PER_TASK:-1}" --out "$out/$task"
