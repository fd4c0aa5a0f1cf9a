{{/* With --reuse-values, a release of an earlier chart has none of the newer values. So these are read with dig. */}}
{{- define "redis-locking.redis.isReplicated" -}}
{{- if and (eq .Values.store "embedded") (dig "replication" "enabled" false .Values.redis) -}}true{{- end -}}
{{- end -}}

{{/* The Service of each pod of the replicated Redis, as a JSON list. A pod's own name would lead to the pod's address inside that pod. */}}
{{- define "redis-locking.redis.members" -}}
{{- $name := include "redis-locking.redis.fullname" . -}}
{{- list (printf "%s-node-0" $name) (printf "%s-node-1" $name) (printf "%s-node-2" $name) | toJson -}}
{{- end -}}

{{- define "redis-locking.redis.ports" -}}
{{- ternary (list 6379 26379) (list 6379) (not (empty (include "redis-locking.redis.isReplicated" .))) | toJson -}}
{{- end -}}

{{/* What is granted is written, and no lock is ever evicted. */}}
{{- define "redis-locking.redis.configuration" -}}
port 6379
dir /data
save ""
appendonly {{ ternary "yes" "no" .Values.redis.persistence.enabled }}
appendfsync {{ .Values.redis.appendFsync }}
maxmemory {{ .Values.redis.maxMemory }}
maxmemory-policy noeviction
{{- end -}}

{{/* The content of the ConfigMap. */}}
{{- define "redis-locking.redis.files" -}}
redis.conf: |
  {{- include "redis-locking.redis.configuration" . | nindent 2 }}
  # Redis cannot refuse a read, so a huge answer would exceed the memory limit.
  client-output-buffer-limit normal 64mb 0 0
{{- if include "redis-locking.redis.isReplicated" . }}
  client-output-buffer-limit replica 128mb 0 0
  # A primary that is cut off refuses renewals before the Sentinels replace it.
  min-replicas-to-write 1
  min-replicas-max-lag 3
  repl-diskless-sync-delay 0
  # locks.restartHoldOff needs a primary that remembers its promotion.
  repl-backlog-ttl 0
sentinel.conf: |
  port 26379
  # Sentinel chooses by reports that are up to 5 s old. With a shorter time, it could promote the replica that lacks a grant.
  sentinel down-after-milliseconds locks 5000
  # A failed election is repeated after twice this time.
  sentinel failover-timeout locks 4000
members: |
  {{- include "redis-locking.redis.members" . | fromJsonArray | join "\n" | nindent 2 }}
members.sh: |
  {{- .Files.Get "files/check-password.sh" | nindent 2 }}
  {{- .Files.Get "files/replication/members.sh" | trim | nindent 2 }}
start.sh: |
  {{- .Files.Get "files/replication/start-redis.sh" | trim | nindent 2 }}
start-sentinel.sh: |
  {{- .Files.Get "files/replication/start-sentinel.sh" | trim | nindent 2 }}
{{- else }}
start.sh: |
  {{- .Files.Get "files/check-password.sh" | nindent 2 }}
  {{- .Files.Get "files/refuse-replica-data.sh" | nindent 2 }}
  {{- .Files.Get "files/start-redis.sh" | trim | nindent 2 }}
{{- end }}
{{- end -}}

{{/* The pods restart when this changes. The single Redis does not restart for the safeguards above, because it may have no volume. */}}
{{- define "redis-locking.redis.checksum" -}}
{{- if include "redis-locking.redis.isReplicated" . -}}
{{- include "redis-locking.redis.files" . | sha256sum -}}
{{- else -}}
{{- printf "%s\n%s" (include "redis-locking.redis.configuration" .) (.Files.Get "files/start-redis.sh") | sha256sum -}}
{{- end -}}
{{- end -}}

{{/* The default limit was 256Mi in earlier charts. A Redis without a volume keeps it until its settings change, because a restart would empty it. */}}
{{- define "redis-locking.redis.resources" -}}
{{- $resources := deepCopy (.Values.redis.resources | default dict) -}}
{{- if and (not .Values.redis.persistence.enabled) (eq (dig "limits" "memory" "" $resources | toString) "384Mi") -}}
{{- with (include "redis-locking.installed.redis" . | fromJson).spec -}}
{{- $isUnchanged := eq (get .template.metadata.annotations "checksum/configuration") (include "redis-locking.redis.checksum" $) -}}
{{- if and $isUnchanged (eq (dig "resources" "limits" "memory" "" (first .template.spec.containers)) "256Mi") -}}
{{- $_ := set $resources.limits "memory" "256Mi" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end -}}

{{/* The memory limit less maxmemory, in bytes. Empty without a limit. */}}
{{- define "redis-locking.redis.headroom" -}}
{{- with dig "limits" "memory" "" (include "redis-locking.redis.resources" . | fromYaml) -}}
{{- sub (include "redis-locking.bytes" .) (include "redis-locking.bytes" $.Values.redis.maxMemory) -}}
{{- end -}}
{{- end -}}

{{/* The user's affinity, and for the replicated Redis the rule that no two of its pods share a node. */}}
{{- define "redis-locking.redis.affinity" -}}
{{- $affinity := deepCopy (.Values.redis.affinity | default dict) -}}
{{- $key := dig "replication" "topologyKey" "kubernetes.io/hostname" .Values.redis -}}
{{- if and (include "redis-locking.redis.isReplicated" .) $key -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $own := dict "matchLabels" (include "redis-locking.selectorLabels" (dict "root" $ "component" "redis") | fromYaml) -}}
{{- $apart := $affinity.podAntiAffinity | default dict -}}
{{- $rules := append (get $apart $required | default list) (dict "topologyKey" $key "labelSelector" $own) -}}
{{- $_ := set $affinity "podAntiAffinity" (set $apart $required $rules) -}}
{{- end -}}
{{- with $affinity }}{{ toYaml . }}{{ end -}}
{{- end -}}
