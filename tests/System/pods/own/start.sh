#!/usr/bin/env bash
# start.sh STATE COMMAND...
#
# Runs the command beside a Kubernetes node and a Docker daemon, for a machine that cannot pull images. All of them live in namespaces of
# their own, so the machine's interfaces, firewall and kernel settings stay as they are. The network has no route out. Network policies are
# stored, but not enforced.
set -euo pipefail

state=$1
node_address=10.244.0.1 pod_network=10.244.0.0/24 service_network=10.96.0.0/16

# The files beside this script name this folder.
home=/var/lib/node

# Prints "CONTROLLERS FOLDER CGROUP" for each hierarchy of version 1 that the machine has mounted.
hierarchies() {
  local controllers cgroup folder
  while IFS=: read -r _ controllers cgroup; do
    folder=/sys/fs/cgroup/${controllers#name=}
    if [ -n "$controllers" ] && [ -d "$folder" ]; then echo "${controllers/#name=/none,name=} $folder ${cgroup%/}"; fi
  done </proc/self/cgroup
}

# The new cgroups lie below those of the caller, so its limits still apply.
enter_cgroups() {
  local folder parent own
  while read -r _ folder parent; do
    own=$folder$parent/$(basename "$state")
    echo "$own" >>"$state/cgroups"
    mkdir "$own"
    if [ -e "$own/cpuset.cpus" ]; then cp "$folder$parent"/cpuset.{cpus,mems} "$own"; fi
    # The default is the weight of one process, with which a busy machine would starve the whole node.
    if [ -e "$own/cpu.shares" ]; then echo 16384 >"$own/cpu.shares"; fi
    echo $$ >"$own/cgroup.procs"
  done <<<"$(hierarchies)"
}

make_mounts() {
  local mounted controllers folder setting
  mounted=$(hierarchies)
  # The mounts are private by now. This shares them among the node's own processes, as the kubelet needs.
  mount --make-rshared /
  mount -t sysfs sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r controllers folder _; do
    mkdir "$folder"
    mount -t cgroup -o "$controllers" cgroup "$folder"
  done <<<"$mounted"

  # The daemons write to fixed places below these.
  mkdir "$state"/{lib,log}
  mount --bind "$state/lib" /var/lib
  mount --bind "$state/log" /var/log
  mount -t tmpfs tmpfs /run
  [ ! -d /etc/docker ] || mount -t tmpfs tmpfs /etc/docker

  # The kubelet would change these for the whole machine, so it gets copies to write to.
  for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
    cat "/proc/sys/$setting" >"/run/${setting//\//.}"
    mount --bind "/run/${setting//\//.}" "/proc/sys/$setting"
  done
}

make_network() {
  hostname node
  ip link set lo up
  ip link add cni0 address 02:00:0a:f4:00:01 type bridge
  ip address add $node_address/24 dev cni0
  ip link set cni0 up
  ip route add $service_network dev cni0
  echo 1 | tee /proc/sys/net/{ipv4/ip_forward,bridge/bridge-nf-call-iptables} >/dev/null
}

make_credentials() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >$home/tokens.csv
  openssl genrsa -out $home/accounts.key 2048 2>/dev/null
  kubectl config set-credentials admin --token "$token" >/dev/null
}

start() { (cd $home && exec "$@" >"/var/log/$1.log" 2>&1 &) }

await() {
  local end=$((SECONDS + 180))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || { echo "The node did not start, because this failed: $*" && tail -n 5 /var/log/*.log && exit 1; }
    sleep 0.5
  done
}

start_daemons() {
  start containerd --config containerd.toml
  start etcd --data-dir etcd --unsafe-no-fsync
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $node_address --bind-address $node_address \
    --cert-dir certificates --token-auth-file tokens.csv --authorization-mode RBAC --service-cluster-ip-range $service_network \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
    --service-account-issuer https://kubernetes.default.svc --kubelet-preferred-address-types InternalIP
  await ctr version
  start dockerd --containerd /run/containerd/containerd.sock
  await docker version

  await kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --flex-volume-plugin-dir volume-plugins \
    --service-account-private-key-file accounts.key --root-ca-file certificates/apiserver.crt
  start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip $node_address
  # The zeros leave the settings of connection tracking alone, because some of them are those of the whole machine.
  start kube-proxy --kubeconfig kubeconfig --cluster-cidr $pod_network --oom-score-adj 0 \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
  start coredns -conf Corefile
  await kubectl wait --for condition=Ready node/node
}

make_volumes() {
  local number
  kubectl create --filename $home/storage-class.yaml
  for number in $(seq 8); do
    mkdir -p "$home/volumes/$number"
    sed "s/NUMBER/$number/" $home/volume.yaml && echo ---
  done | kubectl create --filename -
}

if [ $$ -ne 1 ]; then
  enter_cgroups
  # Nothing else of the caller's environment gets inside, so no proxy and no other cluster does.
  exec env -i "PATH=$PATH:/usr/sbin" HOME=$home KUBECONFIG=$home/kubeconfig CONTAINERD_NAMESPACE=k8s.io DOCKER_BUILDKIT=0 COMPOSE_PROJECT_NAME=test \
    unshare --net --mount --pid --cgroup --ipc --uts --mount-proc --kill-child bash "$0" "$@"
fi

# This is process 1 of the node. When it ends, the kernel ends all others, and the mounts and the network go with them.
make_mounts
make_network
cp -r "$(dirname "$0")/settings" $home
make_credentials
start_daemons
make_volumes >/dev/null
"${@:2}"
exit
