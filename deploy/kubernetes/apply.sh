#!/usr/bin/env bash
# Applies the files beside this script, and keeps the StatefulSet's number of replicas:
#   bash apply.sh [KUBECTL FLAGS, such as --namespace shop]
#
# `kubectl apply` alone cannot keep that number. It would set the file's number, or 1 if the field
# was taken out of the file, and Kubernetes would delete all other members at once.
set -euo pipefail

files=$(dirname "$0")
set_file=$files/statefulset.yaml

replicas=$(kubectl "$@" get -f "$set_file" --ignore-not-found --output 'jsonpath={.spec.replicas}')
# A new StatefulSet gets the three founders of DYNAMO_PEERS.
patch="{\"spec\": {\"replicas\": ${replicas:-3}}}"
kubectl "$@" patch --local -f "$set_file" --type merge --patch "$patch" --output yaml |
  kubectl "$@" apply -f "$files/services.yaml" -f "$files/disruption-budget.yaml" -f -
