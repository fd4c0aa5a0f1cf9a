# shellcheck shell=bash
# What Kubernetes does with the replicated Redis. RedisLocking.Chart.Tests/Replication has what its processes do.

: "${release?}" "${releases:?}"

replicated=(--set redis.replication.enabled=true)

# Pod 0 has the data, so it must run until both new pods are ready.
replaces_first_pod_last() {
  local pod
  eventually set_ready "$release-redis-0" True
  pod=$(field "pod/$release-redis-0" .metadata.uid)
  keeps_secrets upgrade "${replicated[@]}"
  eventually set_ready "$release-redis-2" True
  eventually has "statefulset/$release-redis" .status.readyReplicas 2
  has "pod/$release-redis-0" .metadata.uid "$pod"
  set_ready "$release-redis-1" True
  eventually has "pod/$release-redis-0" '.spec.containers[*].name' "redis sentinel"
  has "pod/$release-redis-0" '.spec.volumes[*].persistentVolumeClaim.claimName' "data-$release-redis-0"
}

switches_on() {
  install
  replaces_first_pod_last
  fails_with "no-rollback" helm rollback "$release" 1
  helm rollback "$release" 2
  confirm "It moves the locks" --set redis.replication.enabled=false
  fails_with "data-$release-redis-1 remains from a previous replicated Redis" upgrade "${replicated[@]}"
}

switches_released_on() {
  install_released "$1"
  eventually has_pods app.kubernetes.io/component=redis 1
  fails_with "kubectl delete statefulset $release-redis --namespace locks --cascade=orphan" upgrade "${replicated[@]}"
  kubectl delete statefulset "$release-redis" --namespace locks --cascade=orphan
  replaces_first_pod_last
}

lets_one_pod_go() {
  local pod
  install "${replicated[@]}"
  for pod in 0 1 2; do eventually set_ready "$release-redis-$pod" True; done
  eventually has "poddisruptionbudget/$release-redis" .status.currentHealthy 3
  may_evict "$release-redis-0"
  set_ready "$release-redis-1" False
  eventually has "poddisruptionbudget/$release-redis" .status.currentHealthy 2
  fails_with "disruption budget" may_evict "$release-redis-0"
}

# The nodes are tainted, so that the pods of other checks stay without one.
add_node() {
  kubectl create --filename - <<END
apiVersion: v1
kind: Node
metadata: {name: node-$1, labels: {kubernetes.io/hostname: node-$1}}
spec: {taints: [{key: spread, effect: NoSchedule}]}
status: {allocatable: {cpu: 8, memory: 8Gi, pods: 10}}
END
}

add_volume() {
  kubectl create --filename - <<END
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$1}
spec: {storageClassName: spread, capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /unused}}
END
}

runs_on() {
  local nodes
  nodes=$(kubectl get pods --selector "app.kubernetes.io/instance=$release" --output 'jsonpath={.items[*].spec.nodeName}' | xargs -n 1 | sort | xargs)
  [ "$nodes" = "$*" ]
}

spreads_over_nodes() {
  local each
  for each in 1 2 3; do add_volume $each; done
  for each in 1 2; do add_node $each; done
  install "${replicated[@]}" --set 'redis.persistence.storageClass=spread,redis.tolerations[0].key=spread,redis.tolerations[0].operator=Exists'
  eventually says "2 node(s) didn't match pod anti-affinity rules" field pods '.items[*].status.conditions[*].message'
  runs_on node-1 node-2
  add_node 3
  eventually runs_on node-1 node-2 node-3
}

check_replication() {
  check "Replication is enabled with the data of pod 0, and cannot be disabled accidentally" switches_on
  check "Replication is enabled for a released StatefulSet after the step that the error describes" switches_released_on "${releases[0]}"
  check "A drain can evict only one pod of the replicated Redis at a time" lets_one_pod_go
  check "No two pods of the replicated Redis share a node" spreads_over_nodes
}
