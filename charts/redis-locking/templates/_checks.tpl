{{/* Rules across values, which values.schema.json cannot say. All that is wrong is told at once. */}}
{{- define "redis-locking.check" -}}
{{- $wrong := concat
      (include "redis-locking.check.store" . | fromJsonArray)
      (include "redis-locking.check.durations" . | fromJsonArray)
      (include "redis-locking.check.redis" . | fromJsonArray)
      (include "redis-locking.check.externalRedis" . | fromJsonArray)
      (include "redis-locking.check.apiKeys" . | fromJsonArray)
      (include "redis-locking.check.availability" . | fromJsonArray)
      (include "redis-locking.check.monitoring" . | fromJsonArray) -}}
{{- if $wrong -}}
{{- fail (printf "\n\nThe following values are invalid or conflict with each other:\n  - %s\n" (join "\n  - " $wrong)) -}}
{{- end -}}
{{- end -}}

{{- define "redis-locking.check.store" -}}
{{- $wrong := list -}}
{{- if eq .Values.store "memory" -}}
{{- if .Values.autoscaling.enabled -}}
{{- $wrong = append $wrong "store=memory stores the locks in one service instance, but autoscaling.enabled=true starts multiple instances that do not share locks. Set autoscaling.enabled=false, or store=embedded." -}}
{{- else if gt (int .Values.replicas) 1 -}}
{{- $wrong = append $wrong (printf "store=memory stores the locks in one service instance, but replicas=%d starts multiple instances that do not share locks. Set replicas=1, or store=embedded." (int .Values.replicas)) -}}
{{- end -}}
{{- end -}}
{{- if and (eq .Values.store "memory") (or .Values.locks.replicaAcks .Values.locks.restartHoldOff) -}}
{{- $wrong = append $wrong "locks.replicaAcks and locks.restartHoldOff require Redis, which store=memory does not use." -}}
{{- end -}}
{{- /* The check for moved locks compares only Redis__KeyPrefix, which takes precedence over this variable. */ -}}
{{- range .Values.extraEnv -}}
{{- if and (eq (lower .name) "redislocking__keyprefix") (not $.Values.locks.keyPrefix) -}}
{{- $wrong = append $wrong (printf "extraEnv sets %s. Set locks.keyPrefix instead." .name) -}}
{{- end -}}
{{- end -}}
{{- if and (eq .Values.store "memory") .Values.limits.valuesMemory -}}
{{- $wrong = append $wrong "limits.valuesMemory requires Redis, which store=memory does not use." -}}
{{- end -}}
{{- if and (ne .Values.store "embedded") (.Values.redis.replication).enabled -}}
{{- $wrong = append $wrong (printf "redis.replication.enabled=true applies to the embedded Redis, which store=%s does not use. Set store=embedded." .Values.store) -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}

{{/* The service fails to start with a duration outside of these ranges. Its default TTL is 30s. */}}
{{- define "redis-locking.check.durations" -}}
{{- $wrong := list -}}
{{- $milliseconds := dict -}}
{{- $durations := merge (pick .Values.locks "operationDeadline" "restartHoldOff") (dict "ttl" (.Values.locks.ttl | default "30s")) -}}
{{- range $name, $limits := dict "ttl" (list "100ms" "24h") "operationDeadline" (list "10ms" "1m") "restartHoldOff" (list "1s" "24h") -}}
{{- with get $durations $name -}}
{{- $value := include "redis-locking.milliseconds" . | float64 -}}
{{- $min := include "redis-locking.milliseconds" (first $limits) | float64 -}}
{{- $max := include "redis-locking.milliseconds" (last $limits) | float64 -}}
{{- if or (lt $value $min) (gt $value $max) -}}
{{- $wrong = append $wrong (printf "locks.%s is %s. Set it to a duration from %s to %s." $name . (first $limits) (last $limits)) -}}
{{- else -}}
{{- $_ := set $milliseconds $name $value -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and $milliseconds.ttl $milliseconds.restartHoldOff -}}
{{- if gt $milliseconds.ttl $milliseconds.restartHoldOff -}}
{{- $wrong = append $wrong (printf "locks.ttl is %s, which is longer than locks.restartHoldOff. Set locks.restartHoldOff to the longest TTL in use." $durations.ttl) -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}

{{- define "redis-locking.check.redis" -}}
{{- $wrong := list -}}
{{- if eq .Values.store "embedded" -}}
{{- if include "redis-locking.redis.isReplicated" . -}}
{{- if gt (int .Values.locks.replicaAcks) 2 -}}
{{- $wrong = append $wrong "locks.replicaAcks is at most 2, because the replicated Redis has two replicas." -}}
{{- end -}}
{{- if not .Values.redis.persistence.enabled -}}
{{- $wrong = append $wrong "redis.replication.enabled=true requires redis.persistence.enabled=true, because the Sentinels must remember the primary." -}}
{{- end -}}
{{- else if .Values.locks.replicaAcks -}}
{{- $wrong = append $wrong "locks.replicaAcks waits for replicas, but the embedded Redis has none, so no lock could be acquired. Set redis.replication.enabled=true." -}}
{{- end -}}
{{- $headroom := include "redis-locking.redis.headroom" . -}}
{{- if and $headroom (le (int64 $headroom) 0) -}}
{{- $needed := add (div (include "redis-locking.bytes" .Values.redis.maxMemory) 1048576) 128 -}}
{{- $wrong = append $wrong (printf "redis.maxMemory=%s does not fit in the Redis memory limit, so Kubernetes would kill Redis before it is full. Set redis.resources.limits.memory to %dMi or more." .Values.redis.maxMemory $needed) -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}

{{- define "redis-locking.check.externalRedis" -}}
{{- $wrong := list -}}
{{- $given := .Values.externalRedis -}}
{{- if and $given.auth.passwordAsFile (not $given.auth.existingSecret) -}}
{{- $wrong = append $wrong "externalRedis.auth.passwordAsFile mounts a key from a Secret. Set externalRedis.auth.existingSecret." -}}
{{- end -}}
{{- if ne .Values.store "external" -}}
{{- if or $given.hosts $given.auth.existingSecret $given.tls.enabled -}}
{{- $wrong = append $wrong (printf "externalRedis is set, but store=%s does not use it. Set store=external." .Values.store) -}}
{{- end -}}
{{- else if $given.auth.connectionStringKey -}}
{{- if not $given.auth.existingSecret -}}
{{- $wrong = append $wrong "externalRedis.auth.connectionStringKey refers to a key in a Secret. Set externalRedis.auth.existingSecret." -}}
{{- end -}}
{{- if or $given.hosts $given.sentinel.masterName $given.tls.enabled (ne $given.topology "standalone") -}}
{{- $wrong = append $wrong "externalRedis.auth.connectionStringKey provides the complete connection string. Omit externalRedis.hosts, topology, sentinel and tls.enabled." -}}
{{- end -}}
{{- if and .Values.networkPolicy.enabled (not $given.ports) -}}
{{- $wrong = append $wrong "externalRedis.auth.connectionStringKey prevents networkPolicy from determining the Redis ports. Specify them in externalRedis.ports." -}}
{{- end -}}
{{- else -}}
{{- if not $given.hosts -}}
{{- $wrong = append $wrong "store=external requires externalRedis.hosts (host:port), or a Secret with a connection string (externalRedis.auth.existingSecret and connectionStringKey)." -}}
{{- end -}}
{{- if and (eq $given.topology "standalone") (gt (len $given.hosts) 1) -}}
{{- $wrong = append $wrong "externalRedis.topology=standalone requires a single server, but externalRedis.hosts lists multiple servers. Set topology to sentinel or cluster." -}}
{{- end -}}
{{- if and (eq $given.topology "sentinel") (not $given.sentinel.masterName) -}}
{{- $wrong = append $wrong "externalRedis.topology=sentinel requires externalRedis.sentinel.masterName, the name that the Sentinels use for the primary." -}}
{{- end -}}
{{- if and (ne $given.topology "sentinel") $given.sentinel.masterName -}}
{{- $wrong = append $wrong "externalRedis.sentinel.masterName requires externalRedis.topology=sentinel." -}}
{{- end -}}
{{- if and (not $given.tls.enabled) (or $given.tls.serverName $given.tls.caSecret) -}}
{{- $wrong = append $wrong "externalRedis.tls.serverName and caSecret require externalRedis.tls.enabled=true." -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}

{{- define "redis-locking.check.apiKeys" -}}
{{- $wrong := list -}}
{{- with .Values.apiKeys -}}
{{- if and .existingSecret .keys -}}
{{- $wrong = append $wrong "apiKeys.existingSecret contains the complete key file, so it cannot be combined with apiKeys.keys. Set only one of them." -}}
{{- end -}}
{{- if and .allowAnonymous (or .existingSecret .keys) -}}
{{- $wrong = append $wrong "apiKeys.allowAnonymous=true disables authentication, so it cannot be combined with apiKeys.existingSecret or apiKeys.keys." -}}
{{- end -}}
{{- if not (or .allowAnonymous .existingSecret .keys .generateAdmin) -}}
{{- $wrong = append $wrong "No client could access the service. Set apiKeys.generateAdmin=true, apiKeys.keys, apiKeys.existingSecret or apiKeys.allowAnonymous=true." -}}
{{- end -}}
{{- $names := list -}}
{{- if and .generateAdmin (not .existingSecret) -}}
{{- $names = append $names "admin" -}}
{{- end -}}
{{- range .keys -}}
{{- if has .name $names -}}
{{- $wrong = append $wrong (printf "apiKeys.keys: two keys have the name %q (the generated one is \"admin\")." .name) -}}
{{- end -}}
{{- $names = append $names .name -}}
{{- if and (hasKey . "prefixes") (not .prefixes) -}}
{{- $wrong = append $wrong (printf "apiKeys.keys: the key %q has an empty list of prefixes, which would allow all names. To allow all names, omit prefixes. Otherwise, specify a prefix or remove the key." .name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}

{{- define "redis-locking.check.availability" -}}
{{- $wrong := list -}}
{{- $least := int .Values.replicas -}}
{{- if .Values.autoscaling.enabled -}}
{{- $least = int .Values.autoscaling.minReplicas -}}
{{- if gt $least (int .Values.autoscaling.maxReplicas) -}}
{{- $wrong = append $wrong "autoscaling.minReplicas is greater than autoscaling.maxReplicas." -}}
{{- end -}}
{{- end -}}
{{- with .Values.podDisruptionBudget -}}
{{- if and (include "redis-locking.hasDisruptionBudget" $) (not (kindIs "invalid" .minAvailable)) -}}
{{- if not (kindIs "invalid" .maxUnavailable) -}}
{{- $wrong = append $wrong "podDisruptionBudget.minAvailable and maxUnavailable are mutually exclusive. Set one of them to null." -}}
{{- end -}}
{{- if and (not (kindIs "string" .minAvailable)) (ge (int .minAvailable) $least) -}}
{{- $wrong = append $wrong (printf "podDisruptionBudget.minAvailable=%d with %d service instances would prevent node drains." (int .minAvailable) $least) -}}
{{- end -}}
{{- else if and (include "redis-locking.hasDisruptionBudget" $) (kindIs "invalid" .maxUnavailable) -}}
{{- $wrong = append $wrong "podDisruptionBudget requires maxUnavailable or minAvailable." -}}
{{- end -}}
{{- end -}}
{{- if and .Values.ingress.enabled (not .Values.ingress.hosts) -}}
{{- $wrong = append $wrong "ingress.enabled=true requires ingress.hosts." -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}

{{- define "redis-locking.check.monitoring" -}}
{{- $wrong := list -}}
{{- with .Values.metrics -}}
{{- if and (not .enabled) .serviceMonitor.enabled -}}
{{- $wrong = append $wrong "metrics.serviceMonitor.enabled=true requires metrics.enabled=true." -}}
{{- end -}}
{{- if and .enabled (eq (int .port) 8080) -}}
{{- $wrong = append $wrong "metrics.port=8080 is already used by the service. Choose a different port." -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}
