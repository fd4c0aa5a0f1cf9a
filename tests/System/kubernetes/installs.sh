# shellcheck shell=bash
# Installations, and upgrades that must need no manual step.

: "${release?}" "${chart:?}" "${releases:?}"

has_known_fields() {
  helm template "$release" "$chart" --no-hooks "$@" | kubectl create --dry-run=server --validate=strict --filename -
}

has_no_workload() {
  local left
  left=$(kubectl get deployments,statefulsets,pods,services,configmaps,networkpolicies,poddisruptionbudgets --selector "app.kubernetes.io/instance=$release" --output name)
  [ -z "$left" ]
}

installs_and_uninstalls() {
  has_known_fields "${@:2}"
  install "${@:2}"
  eventually has_pods app.kubernetes.io/component=server 2
  eventually has_pods app.kubernetes.io/component=redis "$1"
  helm template "$release" "$chart" --show-only templates/tests/locks.yaml | kubectl create --dry-run=server --filename -
  keeps_secrets helm uninstall "$release"
  eventually has_no_workload
  keeps_secrets install "${@:2}"
}

upgrades_from() {
  install_released "$1"
  # With --reuse-values the templates get the defaults of the released chart, and none of the newer values.
  keeps_secrets upgrade --reuse-values
  keeps_secrets upgrade --set replicas=3,image.tag=next,locks.ttl=00:01:00,locks.keyPrefix=locks,redis.maxMemory=128mb,podLabels.round=next
  eventually has_pods round=next 1
  keeps_secrets helm rollback "$release" 1
}

keeps_redis_without_volume() {
  local revision
  install_released "$1" --set redis.persistence.enabled=false
  revision=$(eventually field "pod/$release-redis-0" .metadata.labels.controller-revision-hash)
  upgrade --set redis.persistence.enabled=false
  upgrade --set redis.persistence.enabled=false,replicas=3
  eventually has "statefulset/$release-redis" .status.observedGeneration "$(field "statefulset/$release-redis" .metadata.generation)"
  has "statefulset/$release-redis" .status.updateRevision "$revision"
}

protects_single_redis() {
  install --set redis.podDisruptionBudget.enabled=true
  eventually set_ready "$release-redis-0" True
  eventually has "poddisruptionbudget/$release-redis" .status.currentHealthy 1
  fails_with "disruption budget" may_evict "$release-redis-0"
}

check_installs() {
  local commit
  check "The namespace rejects an unrestricted pod" refuses_plain_pod
  check "The default configuration installs, its pods are admitted, and its Secrets remain after uninstalling" installs_and_uninstalls 1
  check "The replicated Redis installs, its pods are admitted, and its Secrets remain after uninstalling" \
    installs_and_uninstalls 3 --set redis.replication.enabled=true
  check "A disruption budget protects the single Redis" protects_single_redis
  for commit in "${releases[@]}"; do
    check "An installation of $commit upgrades and rolls back" upgrades_from "$commit"
    check "A Redis of $commit without a volume is not restarted" keeps_redis_without_volume "$commit"
  done
}
