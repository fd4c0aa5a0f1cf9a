# shellcheck shell=sh
# What the Redis and the Sentinel of a pod both do first. It sets "members" to the addresses of all three pods, and "self" to one of them.
#
# Each address is that of a Service, so it stays when its pod is replaced. Redis and Sentinel get addresses and no names, because they
# block while they look up a name, and the DNS server may have been on the node that was lost.
set -eu
umask 077
# The first process of a container ignores a signal that it does not handle.
trap 'exit 143' TERM

# shellcheck disable=SC3028 # The container runtime sets it, not the shell.
pod=$HOSTNAME
members='' self=''
while read -r service; do
  until found=$(getent hosts "$service"); do
    echo "Waiting for the address of the Service $service."
    sleep 1
  done
  members="${members:+$members }${found%% *}"
  if [ "${service##*-}" = "${pod##*-}" ]; then self=${found%% *}; fi
done < /etc/redis/members

if [ -z "$self" ]; then
  echo "$pod has no Service. The replicated Redis has exactly three pods: scale its StatefulSet back to 3."
  exit 1
fi

# The password goes through a file, because everybody who may list processes can read a command line.
quoted_password() {
  printf '"%s"' "$(printf '%s' "$REDISCLI_AUTH" | sed 's/[\\"]/\\&/g')"
}
