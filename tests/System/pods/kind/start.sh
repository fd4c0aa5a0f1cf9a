#!/usr/bin/env bash
# start.sh STATE COMMAND...
#
# Runs the command with a new cluster of kind. The name of the cluster and of the Compose project is that of the folder STATE.
set -euo pipefail

name=$(basename "${1,,}")
unset "${!HELM_@}" "${!KUBERNETES_@}" "${!COMPOSE_@}"
export KUBECONFIG=$1/kubeconfig KUBECACHEDIR=$1/cache HELM_CACHE_HOME=$1/helm HELM_CONFIG_HOME=$1/helm HELM_DATA_HOME=$1/helm
export KIND_CLUSTER_NAME=$name COMPOSE_PROJECT_NAME=$name

kind create cluster --wait 5m
exec "${@:2}"
