{{/* The alerts, for .selector and .thresholds. "tests/run.sh alerts" shortens the durations, so write each as 10m or, in seconds, as 10 * 60. */}}
{{- define "redis-locking.alerts.rules" -}}
- alert: RedisLockingLeasesLost
  # A server that stops loses only leases that it has not yet given to a client.
  expr: |-
    sum by (redislocking_reason) (
      {{- include "redis-locking.alerts.recent" (printf "redislocking_leases_lost_total{%s, redislocking_reason!=\"shutdown\"}" .selector | dict "selector" .selector "counter") | nindent 6 }}
    ) > {{ .thresholds.lostLeases | int }}
  labels:
    severity: warning
  annotations:
    summary: Leases were lost ({{ "{{ $labels.redislocking_reason }}" }}). Find their locks and owners in the log of the service (event 30), and check their work.
    description: >-
      Two holders may have worked at once.
      expired: a client crashed, paused or could not renew in time; fix it, or choose a longer TTL. A client that lets leases expire on purpose can release them with minHold.
      forced: an administrator took the lock away.
      refused: the lease was gone early; look for a flush, an eviction or a failover of Redis.

- alert: RedisLockingRedisAway
  expr: min(redislocking_service_redis_up{ {{- .selector -}} }) == 0
  for: 1m
  labels:
    severity: critical
  annotations:
    summary: Redis does not answer the lock service. Check its pods, the network policy and the password.
    description: At least one server can neither grant nor renew, so holders lose their locks when their TTL ends. The log of the service has the error.

- alert: RedisLockingRequestsFail
  expr: |-
    sum(
      {{- include "redis-locking.alerts.recent" (printf "redislocking_service_unavailable_total{%s}" .selector | dict "selector" .selector "counter") | nindent 6 }}
    ) > {{ .thresholds.unavailableRequests | int }}
  labels:
    severity: warning
  annotations:
    summary: Requests got a 503 because of Redis. Read the cause in the log of the service (events 5 and 19).
    description: Redis restarted, failed over, was too slow or full, or refused a command. Clients that repeat their requests outlast a short outage.

{{- range $name, $level := dict "RedisLockingRedisNearlyFull" (list "warning" .thresholds.memoryPercent "5m") "RedisLockingRedisFull" (list "critical" .thresholds.criticalMemoryPercent "1m") }}

- alert: {{ $name }}
  expr: |-
    max(
      100 * redislocking_service_redis_memory_used_bytes{ {{- $.selector -}} }
      / redislocking_service_redis_memory_max_bytes{ {{- $.selector -}} }
    ) > {{ index $level 1 | int }}
  for: {{ index $level 2 }}
  labels:
    severity: {{ index $level 0 }}
  annotations:
    summary: Redis uses {{ `{{ $value | printf "%.0f" }}` }}% of its maxmemory. Give Redis more memory, or find out what fills it.
    description: The service refuses new values at Store:MemoryLimit, which is 75% for the Redis of the chart. At 100%, Redis refuses new locks too.
{{- end }}

- alert: RedisLockingLongQueues
  # The second part is for servers whose limit of waiting requests is below the threshold.
  expr: |-
    sum(redislocking_service_waiting{ {{- .selector -}} }) > {{ .thresholds.waitingRequests | int }}
    or sum(increase(redislocking_service_waiting_refused_total{ {{- .selector -}} }[5m])) > 0
  for: 10m
  labels:
    severity: warning
  annotations:
    summary: Many requests keep waiting for locks. Find the locks and their holders in the dashboard of the service, or with `redislock list`.
    description: A holder may be stuck, or too many clients share one lock. Above limits.maxWaiting, a server answers 429. Candidates of elections count as waiting.

- alert: RedisLockingKeysFileWrong
  expr: max(redislocking_service_keys_file_wrong{ {{- .selector -}} }) == 1
  for: 1m
  labels:
    severity: warning
  annotations:
    summary: The file of API keys has a mistake. Read it in the log of the service (event 4), and correct the Secret before a pod restarts.
    description: The previous keys stay accepted, also those that you meant to remove. A new pod does not start with this file.

- alert: RedisLockingServiceDown
  # A shorter time would fire in a rolling restart, when the old servers are gone before the new ones were scraped.
  expr: |-
    absent(redislocking_service_waiting{ {{- .selector -}} })
    and on () count(count_over_time(redislocking_service_waiting{ {{- .selector -}} }[60m]))
  for: 1m
  labels:
    severity: critical
  annotations:
    summary: All servers of the lock service are gone. Check their pods and their log.
    description: No holder can renew, so each loses its lock when its TTL ends. Servers that start later do not count these losses.

- alert: RedisLockingNotScraped
  expr: absent(redislocking_service_waiting{ {{- .selector -}} })
  for: 5m
  labels:
    severity: critical
  annotations:
    summary: Prometheus gets no metrics from the lock service. Check its pods, networkPolicy.monitoring and metrics.alerts.selector.
    description: Either no server runs, or none is scraped. Without metrics, none of the other alerts can fire.
{{- end -}}
