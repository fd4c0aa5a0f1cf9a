# shellcheck shell=sh
# Starts the Redis of one pod as the primary or as a replica.
#
# The servers report a grant only when the primary and one replica have it. Two rules ensure that the next primary has it too:
#
#   1. A Redis that starts as a replica cannot be promoted until it has the primary's data. Its own data may be old.
#   2. A Redis starts as the primary only if the Sentinels name it and no other Redis can be promoted. Its own data may lack the last second.
#
# What happens in each order of events:
#
#   The primary restarts before the Sentinels notice, with or without its data.
#       They still name it, but a replica can be promoted. It waits, so they fail over, and it starts as a replica.
#   It returns after a failover.
#       Its own Sentinel is outdated. But any two Sentinels include one that voted, and the highest epoch wins. It starts as a replica.
#   All pods start for the first time.
#       The Sentinels name pod 0. It has no data, so it starts when both others have answered that they have none either.
#   All pods restart.
#       The Sentinels remember the last primary. The others start as replicas that cannot be promoted, so it starts with its data.
#   All pods restart, and the last primary has lost its volume.
#       As the primary it would empty the replicas, and only a person can accept their older data. It waits, and logs what to do.
#   A pod gets a new address.
#       Nothing changes, because the others know only its Service.
#   A rolling update.
#       The next pod stops when the last one has the primary's data again. The primary is replaced as if it had crashed.
#   The primary is cut off.
#       It gets no acknowledgement, so no grant is reported. It refuses renewals before the others fail over, and becomes a replica later.
#   The StatefulSet is scaled.
#       A fourth pod does not start. With one pod, nothing is written and no Sentinel has a majority.
#   A single Redis is switched over.
#       It is pod 0 and keeps running. The new Sentinels name it, and it is replaced when both new pods have its data.

# shellcheck source=members.sh
. /etc/redis/members.sh

# The Sentinels promote no replica that was cut off for long. After this many seconds, the primary stops waiting for them.
failover_patience=60

# The seconds between two checks of hairpin traffic. By the first one, the Service has long known this pod.
hairpin_interval=30

# Redis becomes the first process of the container, and leaves every orphan as a zombie. So each process here waits for its children.
# BusyBox's "timeout" does not: it leaves an orphan for each call.
call_for_two_seconds() {
  redis-cli "$@" &
  call=$! looks=0
  while kill -0 $call && [ $looks -lt 40 ]; do
    sleep 0.05
    looks=$((looks + 1))
  done
  [ $looks -lt 40 ] || kill -KILL $call || true
  wait
}

ask() {
  call_for_two_seconds "$@" 2> /dev/null | tr -d '\r'
}

field() {
  awk -v name="$1" 'NR % 2 == 0 && key == name { print } { key = $0 }'
}

# Sets "primary" and "is_failing_over". Fails unless two Sentinels answer.
ask_sentinels() {
  answers=0 newest=-1 is_failing_over=false
  for member in $members; do
    # The start does not depend on hairpin traffic.
    [ "$member" != "$self" ] || member=127.0.0.1
    answer=$(ask -h "$member" -p 26379 sentinel master locks)
    epoch=$(echo "$answer" | field config-epoch)
    [ -n "$epoch" ] || continue
    answers=$((answers + 1))
    case $(echo "$answer" | field flags) in *failover_in_progress*) is_failing_over=true ;; esac
    if [ "$epoch" -gt "$newest" ]; then
      newest=$epoch
      # The leader of a failover raises its epoch before it changes the address in the answer above.
      primary=$(ask -h "$member" -p 26379 sentinel get-master-addr-by-name locks | head -n 1)
    fi
  done
  [ "$answers" -ge 2 ] && [ -n "$primary" ]
}

# Sets "has_successor" and "are_others_empty".
ask_other_servers() {
  has_successor=false are_others_empty=true
  for member in $members; do
    [ "$member" != "$self" ] || continue
    info=$(ask -h "$member" -p 6379 info)
    if echo "$info" | grep -Eq '^(role:master|slave_priority:[1-9])'; then has_successor=true; fi
    if ! echo "$info" | grep -q '^loading:0' || echo "$info" | grep -q '^db[0-9]'; then are_others_empty=false; fi
  done
}

has_data() {
  [ -e /data/appendonlydir ] || [ -e /data/appendonly.aof ]
}

# Sets "obstacle" to the reason why this Redis must wait, or to nothing.
find_obstacle() {
  obstacle=''
  # The servers are asked first: if none could be promoted then, the Sentinels' answer cannot be outdated by a promotion.
  ask_other_servers
  if ! ask_sentinels; then
    obstacle='Waiting for two Sentinels to answer.'
    return
  fi
  [ "$primary" = "$self" ] || return 0

  if $has_successor; then
    waits_since=${waits_since:-$(date +%s)}
    if $is_failing_over || ! has_data || [ $(($(date +%s) - waits_since)) -lt $failover_patience ]; then
      obstacle='This Redis was the primary. Waiting for the Sentinels to promote a replica.'
    fi
  elif $is_failing_over; then
    obstacle='This Redis was the primary. Waiting for the Sentinels to end their failover.'
  elif ! has_data && ! $are_others_empty; then
    obstacle='The Sentinels name this Redis as the primary, but it has no data. Waiting for both others to answer that they have none either.
If they have data, it may lack the last grants. Wait for the longest TTL, and run this in the pod whose data you want to keep:
  redis-cli config set replica-priority 100'
  fi
}

allow_promotion_when_synchronized() {
  while sleep 1 && kill -0 $$; do
    if ask -h 127.0.0.1 -p 6379 info replication | grep -q '^master_link_status:up' &&
      ask -h 127.0.0.1 -p 6379 config set replica-priority 100 | grep -q '^OK'; then return; fi
  done
}

# The Sentinel of this pod reaches this Redis through its Service. This runs as long as Redis does, because its end would leave a zombie.
warn_without_hairpin() {
  while sleep $hairpin_interval && kill -0 $$; do
    if [ -z "$(ask -h "$self" -p 6379 ping)" ] && [ -n "$(ask -h 127.0.0.1 -p 6379 ping)" ]; then
      echo "WARNING: This pod does not reach its own Service at $self, so its Sentinel does not see this Redis. A failover can fail or lose grants.
Switch on hairpin traffic: hairpinMode in the kubelet or in the network plugin."
    fi
  done
}

logged=''
while find_obstacle; [ -n "$obstacle" ]; do
  [ "$obstacle" = "$logged" ] || echo "$obstacle"
  logged=$obstacle
  sleep 1
done

cat > /run/redis/redis.conf << END
include /etc/redis/redis.conf
requirepass $(quoted_password)
masterauth $(quoted_password)
replica-announce-ip $self
END
if [ "$primary" != "$self" ]; then
  printf 'replicaof %s 6379\nreplica-priority 0\n' "$primary" >> /run/redis/redis.conf
fi
{
  [ "$primary" = "$self" ] || allow_promotion_when_synchronized
  warn_without_hairpin
} &
unset REDISCLI_AUTH
exec redis-server /run/redis/redis.conf
