# shellcheck shell=bash
# tests/run.sh pods [STAGE]...
#
# Builds the images from their Dockerfiles, and runs clients that hold and contend for locks while pods and containers are replaced.
#
# STAGE chart     the installation and "helm test". Then a rollout, a deleted server, a deleted Redis, the switch to replication,
#                 a deleted primary and a rolling restart of Redis. "tests/run.sh full" runs this stage
#       upgrade   from the chart and the image of the last release, which needs its commit in the clone
#       compose   docker-compose.yml, with duplicate registrations through nginx
#
# The default is all three. The command starts its own cluster, and never reads your kubeconfig. PODS_NODE specifies the node type:
#
#   kind   kind, with the real base images. This is the default if a Docker daemon is running
#   own    one node in namespaces without external network access, with substitutes for the base images. It needs root and cgroup v1

pods=tests/System/pods

for part in "$@"; do
  is_among "$part" chart upgrade compose || usage "'$part' is not a stage."
done
[ $# -gt 0 ] || set -- chart upgrade compose
node=$(pods_node)
is_among "$node" kind own || usage "PODS_NODE is '$node', but must be kind or own."
require pods

if is_among upgrade "$@"; then
  . tests/System/kubernetes/checks.sh
  mkdir "${results:?}/released-source"
  git archive "${releases[-1]}" | tar --extract --directory "$results/released-source" ||
    stop "The clone does not contain commit ${releases[-1]}. Run: git fetch --unshallow"
fi
printf '\n== Pods and containers, with PODS_NODE=%s. Starting the node and building each image can take several minutes\n' "$node"
if [ "$node" = own ]; then . tests/System/pods/own/prepare.sh; fi
for need in $(all_needs pods); do
  if conda_source "$need" >/dev/null; then PATH=$(conda_bin "$need"):$PATH; fi
done

# In a session of its own, the supervisor outlives a signal to this process group, and can remove the node.
setsid bash $pods/supervise.sh "$node" $$ bash $pods/run.sh "${results:?}" "$node" "$@" </dev/null &
supervisor=$!
trap 'kill "$supervisor"; wait "$supervisor"; exit 130' HUP INT TERM
wait "$supervisor"
