#!/usr/bin/env bash
# remove.sh STATE
set -euo pipefail

name=$(basename "${1,,}")
kind delete cluster --name "$name" --kubeconfig "$1/kubeconfig"
docker ps --all --quiet --filter "label=com.docker.compose.project=$name" | xargs -r docker rm --force
docker-compose --project-name "$name" --file docker-compose.yml down --volumes --rmi local
