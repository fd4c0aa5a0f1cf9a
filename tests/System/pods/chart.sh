# shellcheck shell=bash
# The chart in pods. The clients run in a pod too, and reach the servers through the Service.

: "${chart:?}" "${releases:?}" "${clients_image:?}"

image='redis-locking-test-server'
servers=deployment/locks-redis-locking redis=statefulset/locks-redis-locking-redis
waiting=(--timeout 5m)

build_service() {
  build_once service $image:today docker build --file src/RedisLocking.Server/Dockerfile --tag $image:today .
  give_to_node $image:today
}

# Prints "REPOSITORY:TAG" of each image that the chart has besides the service.
images_of_chart() {
  helm template "$chart" --set image.repository=$image | sed -nE 's/^ *image: "?([^"]+)"?$/\1/p' | grep -v $image | sort -u
}

prepare_namespace() {
  local images
  mapfile -t images < <(images_of_chart)
  provide_base_images "${images[@]}"
  give_to_node "$clients_image"
  create_restricted_namespace
  kubectl config set-context --current --namespace locks
  refuses_plain_pod
}

passes_test() {
  says "The locks work." helm test locks --logs
  kubectl exec $servers -- dotnet RedisLocking.Server.dll healthcheck
}

# install_chart FOLDER TAG
install_chart() {
  helm install locks "$1" --set "image.repository=$image,image.tag=$2" --wait "${waiting[@]}"
  passes_test
  kubectl create --filename tests/System/pods/clients.yaml
  kubectl wait pod/clients --for condition=Ready "${waiting[@]}"
}

uninstall_chart() {
  helm uninstall locks --ignore-not-found --wait
  kubectl delete pods,persistentvolumeclaims,secrets --all
}

# A rollout counts as complete while the old pods still drain.
is_settled() {
  local pods
  pods=$(kubectl get pods --selector 'app.kubernetes.io/component in (server, redis)' --output \
    'jsonpath={range .items[*]}{.metadata.deletionTimestamp}{.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}')
  [ "$(sort -u <<<"$pods")" = True ]
}

settle() {
  kubectl rollout status $servers "${waiting[@]}" >/dev/null
  kubectl rollout status $redis "${waiting[@]}" >/dev/null
  eventually is_settled
}

has_no_restarted_container() {
  local restarts
  restarts=$(field pods '.items[*].status.containerStatuses[*].restartCount')
  [[ ! $restarts =~ [1-9] ]] || { kubectl get pods && return 1; }
}

disturb() {
  "$@"
  settle
}

# With "strict" no request may fail, and with "outage" those may that Redis did not answer: survives strict|outage COMMAND...
survives() {
  beside "kubectl exec --stdin clients -- python locks.py http://locks-redis-locking $1" disturb "${@:2}"
  has_no_restarted_container
}

delete_server() {
  kubectl delete pod "$(kubectl get pods --selector app.kubernetes.io/component=server --output 'jsonpath={.items[0].metadata.name}')"
}

primary() {
  local pod
  for pod in locks-redis-locking-redis-{0,1,2}; do
    if [[ $(kubectl exec "$pod" --container redis -- redis-cli role) == master* ]]; then echo "$pod"; fi
  done
}

delete_primary() {
  local old
  old=$(primary)
  kubectl delete pod "$old"
  settle
  [[ $(primary) == locks-redis-locking-redis-? && $(primary) != "$old" ]]
}

upgrade_chart() { helm upgrade locks "$chart" --reuse-values "$@"; }

install_release() {
  unpack_releases
  build_once "released-$1" "$image:$1" docker build --file "${results:?}/released-source/src/RedisLocking.Server/Dockerfile" --tag "$image:$1" \
    "$results/released-source"
  give_to_node "$image:$1"
  uninstall_chart
  install_chart "$results/$1" "$1"
}

prepare_cluster() {
  prepare "The image of the service is built" build_service
  prepare "The namespace rejects an unrestricted pod" prepare_namespace
}

check_chart() {
  prepare "The chart installs, and passes its test" install_chart "$chart" today
  check "No request fails during a rollout of the service" survives strict kubectl rollout restart $servers
  check "No request fails when a service pod is deleted" survives strict delete_server
  check "The locks survive a deleted Redis" survives outage kubectl delete pod locks-redis-locking-redis-0
  prepare "The locks survive the switch to replication" survives outage upgrade_chart --set redis.replication.enabled=true,redis.replication.topologyKey=
  check "The locks survive a deleted primary" survives outage delete_primary
  check "The locks survive a rolling restart of Redis" survives outage kubectl rollout restart $redis
  check "The replicated Redis passes the chart's test" passes_test
}

# The released servers cut their connections when they stop.
check_upgrade() {
  prepare "The chart and the image of ${releases[-1]} install" install_release "${releases[-1]}"
  check "The locks survive the upgrade" survives outage upgrade_chart --set image.tag=today
  check "The upgraded installation passes the chart's test" passes_test
}
