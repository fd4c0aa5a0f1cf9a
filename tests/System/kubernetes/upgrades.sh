# shellcheck shell=bash
# Upgrades that would succeed and do harm.

: "${release?}" "${releases:?}"

# key NAME DIGIT PREFIXES
key() { printf '{"name": "%s", "hash": "sha256:%064d", "scopes": ["lock"], "prefixes": %s}' "$@"; }

refuses_emptied_prefixes() {
  install_released "$1" --set-json "apiKeys.keys=[$(key ci 2 '["ci:"]')]"
  fails_with 'the key "ci" has an empty list of prefixes' upgrade --set-json "apiKeys.keys=[$(key ci 2 '[]')]"
}

confirms_emptied_lists() {
  local peers='[{"ipBlock": {"cidr": "10.0.0.0/8"}}]' list
  install --set 'store=external,externalRedis.hosts={redis:6379},otlp.endpoint=http://collector:4317' \
    --set 'ingress.enabled=true,ingress.hosts[0].host=locks.example,ingress.tls[0].hosts={locks.example}' \
    --set-json "networkPolicy.egress={\"dns\": $peers, \"redis\": $peers, \"otlp\": $peers}"
  for list in networkPolicy.egress.dns networkPolicy.egress.redis networkPolicy.egress.otlp ingress.tls; do
    fails_with "$list becomes empty" upgrade --reuse-values --set-json "$list=[]"
  done
  confirm "ingress.tls becomes empty" --reuse-values --set-json 'ingress.tls=[]'
}

keeps_secrets_in_use() {
  local own=(--set "redis.auth.existingSecret=$release-redis,apiKeys.existingSecret=$release-api-keys")
  "$@"
  keeps_secrets upgrade "${own[@]}"
  keeps_secrets upgrade "${own[@]}"
  keeps_secrets upgrade --set redis.auth.passwordKey=renamed
}

keeps_secrets_of_a_former_name() {
  install_released "$1"
  keeps_secrets confirm "It moves the locks" --set "fullnameOverride=$release-renamed,apiKeys.existingSecret=$release-api-keys"
}

confirms_a_move() {
  install_released "$1"
  fails_with "from $release-redis:6379 to redis:6379" upgrade --set 'store=external,externalRedis.hosts={redis:6379}'
  fails_with "to memory" upgrade --set store=memory,replicas=1
  fails_with 'to the key prefixes "locks" and "other"' upgrade --set 'extraEnv[0].name=Store__KeyPrefix,extraEnv[0].value=other'
  confirm 'from the key prefixes "locks" and "store" to the key prefixes "new"' --set locks.keyPrefix=new
  has "deployment/$release" .spec.strategy.type Recreate
  # The code that stays in the values confirms no other move.
  fails_with "It moves the locks" upgrade --reuse-values --set locks.keyPrefix=newer
  upgrade --reuse-values
  has "deployment/$release" .spec.strategy.type RollingUpdate
}

confirms_a_move_in_a_parent_chart() {
  local parent=${results:?}/parent
  mkdir -p "$parent/charts"
  cp -r "${chart:?}" "$parent/charts"
  cat >"$parent/Chart.yaml" <<END
{apiVersion: v2, name: shop, version: 1.0.0, dependencies: [
  {name: redis-locking, version: "*", alias: jobs, condition: jobs.enabled}, {name: redis-locking, version: "*", alias: jobs-old}]}
END
  chart=$parent
  install --set jobs.enabled=false
  # Another alias is no former name of this one.
  upgrade --set jobs.enabled=true
  confirm "It moves the locks" --set jobs.locks.keyPrefix=new
}

knows_what_is_no_move() {
  install --set 'store=external,externalRedis.topology=sentinel,externalRedis.hosts={a:26379,b:26379},externalRedis.sentinel.masterName=one'
  upgrade --reuse-values --set 'externalRedis.hosts={b:26379,c:26379},externalRedis.tls.enabled=true,externalRedis.auth.existingSecret=password'
  fails_with "It moves the locks" upgrade --reuse-values --set externalRedis.sentinel.masterName=two
}

refuses_before_any_change() {
  local change
  install_released "$1" --set "fullnameOverride=$release"
  fails_with "redis.maxMemory=1gb does not fit" upgrade --reuse-values --set replicas=4,redis.maxMemory=1gb
  for change in redis.persistence.{size=2Gi,enabled=false,storageClass=fast,'accessModes={ReadWriteOncePod}'} nameOverride=other; do
    fails_with "  - ${change%%=*} " upgrade --reuse-values --set "replicas=4,$change"
  done
  fails_with "  - redis.persistence.annotations " upgrade --reuse-values --set replicas=4,redis.persistence.annotations.a=b
  has "deployment/$release" .spec.replicas 2
  upgrade --reuse-values --set redis.persistence.size=1024Mi
  kubectl delete statefulset "$release-redis" --cascade=orphan
  upgrade --reuse-values --set redis.persistence.size=2Gi
}

# Helm 3 and releases that it installed use --server-side=false.
keeps_replicas() {
  install_released "$1" --set replicas=5 --server-side="$2"
  upgrade --set autoscaling.enabled=true
  has "deployment/$release" .spec.replicas 5
  upgrade --set autoscaling.enabled=true,image.tag=next
  has "deployment/$release" .spec.replicas 5
  # As the autoscaler does.
  kubectl scale "deployment/$release" --replicas 7
  upgrade --set autoscaling.enabled=true
  upgrade --set autoscaling.enabled=true,image.tag=last
  has "deployment/$release" .spec.replicas 7
}

check_upgrades() {
  local commit
  # The newest chart cannot be installed with an empty list.
  check "An empty list of prefixes does not extend the access of a key from ${releases[0]}" refuses_emptied_prefixes "${releases[0]}"
  for commit in "${releases[@]}"; do
    check "Generated Secrets of $commit are retained when they are specified as existing Secrets" keeps_secrets_in_use install_released "$commit"
    check "Moving the locks of $commit requires confirmation" confirms_a_move "$commit"
  done
  check "Generated Secrets are retained when they are specified as existing Secrets" keeps_secrets_in_use install
  check "Generated Secrets are retained when the installation is renamed" keeps_secrets_of_a_former_name "${releases[0]}"
  check "Other lists that allow everything when they are emptied need a confirmation" confirms_emptied_lists
  check "A parent chart can add an alias, and confirm a move" confirms_a_move_in_a_parent_chart
  check "Changing a Sentinel, the password or TLS is not treated as moving the locks" knows_what_is_no_move
  check "Excessive memory and changes to immutable fields are rejected before anything is applied" refuses_before_any_change "${releases[0]}"
  check "Autoscaling keeps the number of servers, with client-side apply" keeps_replicas "${releases[0]}" false
  check "Autoscaling keeps the number of servers, with server-side apply" keeps_replicas "${releases[0]}" true
}
