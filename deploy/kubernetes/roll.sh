#!/usr/bin/env bash
# Replaces the pods of the StatefulSet `dynamo` that do not have its latest template:
#   bash roll.sh [KUBECTL FLAGS, such as --namespace shop]
#
# Pods that are down go first. No running node is stopped unless `admin safe-to-stop` agrees, and no
# ready pod unless all pods have been ready for minReadySeconds. Each new pod must be ready before
# the next pod goes, because a crashed pod may come back, but not with a template that fails. Pods
# that are down do not wait if a ready pod has proven the template, or if no pod is ready, since a
# node needs peers to become ready.
#
# The script keeps no state, so it can be interrupted and run again. It exits with 1 after
# PATIENCE_SECONDS without progress.
set -euo pipefail

patience=${PATIENCE_SECONDS:-900}
url=http://127.0.0.1:9101 # How a pod reaches its own node.
kubectl=(kubectl "$@")
if [[ ! $patience =~ ^[1-9][0-9]*$ ]]; then
  echo "PATIENCE_SECONDS must be a whole number above 0: it is '$patience'" >&2
  exit 2
fi
# A call that hangs must not outlast the patience. macOS has no `timeout`.
if timeout --foreground --verbose 9 true 2> /dev/null; then
  kubectl=(timeout --foreground --verbose "$patience" "${kubectl[@]}")
fi

# Prints a line for the StatefulSet, and then one for each pod, the highest name first.
look() {
  local set='{.spec.updateStrategy.type}|{.metadata.generation}|{.status.observedGeneration}'
  set+='|{.status.updateRevision}|{.spec.replicas}|{.spec.minReadySeconds}{"\n"}'
  local ready='.status.conditions[?(@.type=="Ready")]'
  local pod='{.metadata.name}|{.metadata.labels.controller-revision-hash}'
  pod+='|{.metadata.deletionTimestamp}|{.status.containerStatuses[*].state.running.startedAt}'
  pod+="|{$ready.status}|{$ready.lastTransitionTime}|{.metadata.uid}"
  "${kubectl[@]}" get statefulset dynamo --output "jsonpath=$set" &&
    "${kubectl[@]}" get pods --output "jsonpath={range .items[*]}$pod{\"\\n\"}{end}" \
      --selector app.kubernetes.io/name=dynamo,statefulset.kubernetes.io/pod-name | sort -r
}

replace() {
  echo "Replacing $1: $2"
  "${kubectl[@]}" delete pod "$1" --wait=false --ignore-not-found > /dev/null
  progress_at=$SECONDS
}

# Asks in another ready pod if there is one, because the pod in question may be cut off.
replace_if_safe() {
  local asked=$1 other verdict
  for other in $ready_pods; do [[ $other == "$1" ]] || asked=$other; done
  if verdict=$("${kubectl[@]}" exec "$asked" -- dynamo admin safe-to-stop "$1" --url $url 2>&1); then
    # The answer takes a while, and counts only if no pod has changed meanwhile.
    if [[ $(look) == "$state" ]]; then replace "$1" "it is safe to stop."; fi
  else
    wait_for "safe-to-stop $1, which says in $asked:"$'\n'"$verdict"
  fi
}

wait_for() {
  if ((SECONDS - progress_at >= patience)); then
    echo "Gave up after $patience s of waiting for $1" >&2
    exit 1
  fi
  [[ $1 == "$awaited" ]] || echo "Waiting for $1"
  awaited=$1
  sleep 2
}

state='' awaited='' changed_at=0 progress_at=$SECONDS
while true; do
  earlier=$state
  state=$(look) || exit 1
  [[ $state == "$earlier" ]] || changed_at=$SECONDS
  # `down`, `unready` and `outdated` each name a pod that does not have the latest template.
  down='' unready='' outdated='' ready_pods='' missing='' proven='' count=0
  {
    IFS='|' read -r strategy generation observed latest replicas min_ready
    while IFS='|' read -r pod revision ending running ready _; do
      count=$((count + 1))
      if [[ -n $ending ]]; then missing="$pod to end"
      elif [[ $ready == True ]]; then
        ready_pods+=" $pod"
        if [[ $revision == "$latest" ]]; then proven=yes; else outdated=${outdated:-$pod}; fi
      elif [[ $revision == "$latest" ]]; then missing="$pod to be ready; see its log and events"
      elif [[ -n $running ]]; then unready=$pod
      else down=$pod
      fi
    done
  } <<< "$state"
  ((count == replicas)) || missing=${missing:-"$replicas pods: there are $count"}

  if [[ $strategy != OnDelete ]]; then
    echo "The StatefulSet's updateStrategy must be OnDelete: it is $strategy" >&2
    exit 2
  elif [[ $generation != "$observed" ]]; then wait_for "Kubernetes to notice the new template"
  elif [[ -n $down && (-z $missing || -n $proven || -z $ready_pods) ]]; then
    replace "$down" "it is down."
  elif [[ -n $missing ]]; then
    held=${down:-$unready}
    wait_for "$missing${held:+. Held back until then: $held, which is outdated and not ready}"
  elif [[ -n $unready ]]; then replace_if_safe "$unready"
  elif ((SECONDS - changed_at <= ${min_ready:-0})); then
    wait_for "all pods to stay ready for ${min_ready:-0} s"
  elif [[ -n $outdated ]]; then replace_if_safe "$outdated"
  else
    echo "All $replicas pods are ready, and have the latest template."
    exit 0
  fi
done
