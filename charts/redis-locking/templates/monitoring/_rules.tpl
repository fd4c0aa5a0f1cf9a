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
    summary: Leases were lost ({{ "{{ $labels.redislocking_reason }}" }}). Find the locks and owners in the service log (event ID 30), and verify their work.
    description: >-
      Two lock holders might have run concurrently.
      If the reason is "expired", a client crashed, was paused, or could not renew in time. Fix the client or increase the TTL.
      A client that intentionally lets leases expire can set minHold and release them instead.
      If the reason is "forced", an administrator force-released the lock.
      If the reason is "refused", the lease was missing from Redis before its TTL expired. Check for a flush, an eviction, or a failover.

- alert: RedisLockingRedisAway
  expr: min(redislocking_service_redis_up{ {{- .selector -}} }) == 0
  for: 1m
  labels:
    severity: critical
  annotations:
    summary: Redis is not responding to the lock service. Check the Redis pods, the network policy, and the password.
    description: >-
      At least one service instance cannot acquire or renew locks. Holders that cannot renew lose their locks when the TTL expires.
      See the service log for the error.

- alert: RedisLockingRequestsFail
  expr: |-
    sum(
      {{- include "redis-locking.alerts.recent" (printf "redislocking_service_unavailable_total{%s}" .selector | dict "selector" .selector "counter") | nindent 6 }}
    ) > {{ .thresholds.unavailableRequests | int }}
  labels:
    severity: warning
  annotations:
    summary: Requests failed with 503 because Redis was unavailable. See the service log for the cause (event IDs 5 and 19).
    description: Redis restarted, failed over, timed out, ran out of memory, or rejected a command. Clients that retry can tolerate a short outage.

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
    summary: Redis uses {{ `{{ $value | printf "%.0f" }}` }}% of its maxmemory. Allocate more memory to Redis, or find out what is using it.
    description: The service rejects new values at Store:MemoryLimit, which defaults to 75% for the embedded Redis. At 100%, Redis also rejects new locks.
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
    summary: Many requests are waiting for locks. Find the locks and their holders in the service dashboard or with `redislock list`.
    description: >-
      A lock holder might be stuck, or too many clients are contending for one lock.
      A service instance returns 429 if the number of waiting requests would exceed limits.maxWaiting. Election candidates count as waiting requests.

- alert: RedisLockingKeysFileWrong
  expr: max(redislocking_service_keys_file_wrong{ {{- .selector -}} }) == 1
  for: 1m
  labels:
    severity: warning
  annotations:
    summary: The API keys file is invalid. See the service log for the error (event ID 4), and correct the Secret before a pod restarts.
    description: The service still accepts the previous keys, including any that you intended to remove. New pods fail to start until the file is corrected.

- alert: RedisLockingServiceDown
  # A shorter time would fire in a rolling restart, when the old servers are gone before the new ones were scraped.
  expr: |-
    absent(redislocking_service_waiting{ {{- .selector -}} })
    and on () count(count_over_time(redislocking_service_waiting{ {{- .selector -}} }[60m]))
  for: 1m
  labels:
    severity: critical
  annotations:
    summary: All lock service instances have stopped reporting metrics. Check the service pods and their logs.
    description: >-
      While the service is down, holders cannot renew their leases, and they lose their locks when the TTL expires.
      Instances that start later do not include these losses in their metrics.

- alert: RedisLockingNotScraped
  expr: absent(redislocking_service_waiting{ {{- .selector -}} })
  for: 5m
  labels:
    severity: critical
  annotations:
    summary: Prometheus is not receiving metrics from the lock service. Check the service pods, networkPolicy.monitoring, and metrics.alerts.selector.
    description: Either no service instance is running, or Prometheus is not scraping any of them. Without metrics, none of the other alerts can fire.
{{- end -}}
