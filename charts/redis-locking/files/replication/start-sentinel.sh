# shellcheck shell=sh
# Starts the Sentinel of one pod. It keeps its state on the volume, so that it knows the primary and its own votes after a restart.
# Everything else in that file is written anew, because the settings, the password and the addresses may have changed.

# shellcheck source=members.sh
. /etc/redis/members.sh

state=/data/sentinel.conf

# Addresses change if the chart is installed again on its volumes. So the file has a comment with the addresses that it was written for.
position_of_primary() {
  [ -e $state ] || return 0
  awk '/^# members / { for (i = 3; i <= NF; i++) position[$i] = i - 2 } /^sentinel monitor / { primary = $4 } END { print position[primary] }' $state
}

# With fixed ids, every Sentinel knows from its start that there are three.
id_of() {
  echo "$1" | sha1sum | cut -c 1-40
}

position=$(position_of_primary)
primary=$(echo "$members" | cut -d ' ' -f "${position:-1}")
{
  echo "# members $members"
  echo "sentinel monitor locks $primary 6379 2"
  cat /etc/redis/sentinel.conf
  printf 'requirepass %s\nsentinel auth-pass locks %s\n' "$(quoted_password)" "$(quoted_password)"
  echo "sentinel announce-ip $self"
  echo "sentinel myid $(id_of "$self")"
  for member in $members; do
    [ "$member" = "$primary" ] || echo "sentinel known-replica locks $member 6379"
    [ "$member" = "$self" ] || echo "sentinel known-sentinel locks $member 26379 $(id_of "$member")"
  done
  [ -z "$position" ] || sed -En '/^sentinel (current|config|leader)-epoch /p' $state
} > $state.new
sync $state.new
mv $state.new $state

unset REDISCLI_AUTH
exec redis-server $state --sentinel
