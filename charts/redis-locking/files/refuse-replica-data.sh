# shellcheck shell=sh
# Runs before a single Redis starts. A volume of the replicated Redis may be that of a replica, which lacks grants and values.
if [ -e /data/sentinel.conf ]; then
  echo 'This volume belongs to a replicated Redis, and its data may be old. Set redis.replication.enabled=true again.
To go on with this data alone, delete the volumes of the other two pods, and then the file /data/sentinel.conf in this pod.'
  trap 'exit 143' TERM
  while [ -e /data/sentinel.conf ]; do sleep 1; done
fi
