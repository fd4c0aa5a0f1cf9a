# shellcheck shell=bash
# What a rollback cures, and what it must not undo.

: "${release?}" "${releases:?}"

runs_image() { eventually has "pod/$release-redis-0" '.spec.containers[0].image' "redis:$1"; }

rolls_back_wrong_image() {
  runs_image 7.4-alpine
  upgrade --set redis.image.tag=typo
  runs_image typo
  helm rollback "$release"
  runs_image 7.4-alpine
}

cures_wrong_image() {
  install
  rolls_back_wrong_image
}

tells_how_to_cure_released() {
  local pod
  install_released "$1"
  says "kubectl delete statefulset $release-redis --namespace locks --cascade=orphan" upgrade
  eventually set_ready "$release-redis-0" True
  eventually has "pod/$release-redis-0" '.spec.containers[0].resources.limits.memory' 384Mi
  pod=$(field "pod/$release-redis-0" .metadata.uid)
  kubectl delete statefulset "$release-redis" --namespace locks --cascade=orphan
  upgrade
  eventually has "statefulset/$release-redis" .status.updatedReplicas 1
  has "pod/$release-redis-0" .metadata.uid "$pod"
  rolls_back_wrong_image
}

keeps_replaced_admin_key() {
  local first
  install --server-side="$1"
  first=$(field "secret/$release-api-keys" .data.admin-key)
  kubectl delete secret "$release-api-keys"
  upgrade
  upgrade --set replicas=3
  [ "$(field "secret/$release-api-keys" .data.admin-key)" != "$first" ]
  keeps_secrets fails_with "no-rollback-across-a-move-or-a-new-admin-key" helm rollback "$release" 1
  has "deployment/$release" .spec.replicas 3
  keeps_secrets helm rollback "$release" 3
  keeps_secrets helm rollback "$release" 2
  has "deployment/$release" .spec.replicas 2
  keeps_secrets upgrade
}

keeps_moved_locks() {
  local barrier
  install
  barrier=$(field "configmap/$release-rollbacks" .data.barrier)
  confirm "It moves the locks" --set locks.keyPrefix=new
  fails_with "$barrier" helm rollback "$release" 1
  says "Revision 2 moved the locks" field "configmap/$barrier" .data.reason
  kubectl delete configmap "$barrier"
  helm rollback "$release" 1
}

check_rollbacks() {
  check "A rollback replaces a Redis pod with a wrong image" cures_wrong_image
  check "An upgrade explains how to enable that replacement for a released StatefulSet" tells_how_to_cure_released "${releases[0]}"
  check "A rollback does not restore a replaced admin key, with client-side apply" keeps_replaced_admin_key false
  check "A rollback does not restore a replaced admin key, with server-side apply" keeps_replaced_admin_key true
  check "A rollback does not move the locks back, unless it is allowed" keeps_moved_locks
}
