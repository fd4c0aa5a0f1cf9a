# shellcheck shell=bash
# A Kubernetes control plane on free ports of 127.0.0.1, with the namespace "locks", which enforces Pod Security "restricted".

cluster=${results:?}/cluster
cluster_processes=()

start_process() {
  "$@" >"$cluster/$1.log" 2>&1 &
  cluster_processes+=($!)
}

stop_cluster() {
  local process
  for process in ${cluster_processes[@]+"${cluster_processes[@]}"}; do { kill -KILL "$process" && wait "$process"; } 2>/dev/null; done
  cluster_processes=()
}

# No setting of the caller may lead to another cluster.
write_kubeconfig() {
  unset "${!HELM_@}" "${!KUBERNETES_@}" "${!ETCD_@}"
  export KUBECONFIG=$cluster/kubeconfig KUBECACHEDIR=$cluster/cache NO_PROXY=127.0.0.1 no_proxy=127.0.0.1
  export HELM_CACHE_HOME=$cluster/helm HELM_CONFIG_HOME=$cluster/helm HELM_DATA_HOME=$cluster/helm
  (umask 077 && cat >"$KUBECONFIG") <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://127.0.0.1:$1", certificate-authority: "$cluster/apiserver.crt"}}]
users: [{name: test, user: {token: "$2"}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: locks}}]
current-context: test
END
}

start_cluster() {
  local client peer api token
  mkdir "$cluster"
  read -r client peer api < <(python3 -c 'import socket; print(*[s.getsockname()[1] for s in [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]])')
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >"$cluster/tokens.csv"
  openssl genrsa -out "$cluster/accounts.key" 2048 2>/dev/null
  write_kubeconfig "$api" "$token"

  start_process etcd --data-dir "$cluster/etcd" --unsafe-no-fsync \
    --listen-client-urls "http://127.0.0.1:$client" --advertise-client-urls "http://127.0.0.1:$client" \
    --listen-peer-urls "http://127.0.0.1:$peer" --initial-advertise-peer-urls "http://127.0.0.1:$peer" --initial-cluster "default=http://127.0.0.1:$peer"
  start_process kube-apiserver --etcd-servers "http://127.0.0.1:$client" --cert-dir "$cluster" \
    --bind-address 127.0.0.1 --secure-port "$api" --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
    --token-auth-file "$cluster/tokens.csv" --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/16 \
    --disable-admission-plugins TaintNodesByCondition --service-account-issuer "https://127.0.0.1:$api" \
    --service-account-key-file "$cluster/accounts.key" --service-account-signing-key-file "$cluster/accounts.key"
  eventually kubectl get --raw /readyz >/dev/null || stop "The API server did not start: $(tail -n 5 "$cluster"/*.log)"

  # Pod Security refuses only pods. Without the controllers that create them, a wrong chart would install with a warning.
  start_process kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false --kube-api-qps 200 \
    --controllers deployment,replicaset,statefulset,serviceaccount,garbagecollector,disruption,persistentvolume-binder
  start_process kube-scheduler --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false
  create_restricted_namespace >/dev/null
}
