{{/* What Redis and Sentinel share. Called with (dict "root" $ "name" … "script" … "port" … "ping" … "ready" …); the last two are the commands of the probes. */}}
{{- define "redis-locking.redis.container" -}}
{{- $redis := .root.Values.redis -}}
name: {{ .name }}
image: {{ include "redis-locking.imageReference" $redis.image }}
imagePullPolicy: {{ $redis.image.pullPolicy }}
command: [sh, /etc/redis/{{ .script }}]
securityContext:
  {{- include "redis-locking.containerSecurityContext" .root | nindent 2 }}
env:
  # The name under which redis-cli looks for the password.
  - name: REDISCLI_AUTH
    valueFrom:
      secretKeyRef:
        name: {{ include "redis-locking.redis.secretName" .root }}
        key: {{ $redis.auth.passwordKey }}
ports:
  - name: {{ .name }}
    containerPort: {{ .port }}
# Redis may read a large file for minutes before its first answer.
startupProbe:
  exec:
    command: [sh, -c, {{ quote .ping }}]
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 300
livenessProbe:
  exec:
    command: [sh, -c, {{ quote .ping }}]
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  exec:
    command: [sh, -c, {{ quote .ready }}]
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 2
volumeMounts:
  - name: data
    mountPath: /data
  - name: configuration
    mountPath: /etc/redis
    readOnly: true
  - name: run
    mountPath: /run/redis
{{- end -}}

{{- define "redis-locking.redis.containers" -}}
{{- $isReplicated := include "redis-locking.redis.isReplicated" . -}}
{{- $ping := "redis-cli ping | grep -q PONG" -}}
{{- $ready := $ping -}}
{{- if $isReplicated -}}
{{- /* A rolling update and a drain go on only when a replica has the primary's data. */ -}}
{{- $ready = printf "%s && redis-cli info replication | grep -Eq '^(role:master|master_link_status:up)'" $ping -}}
{{- end -}}
- {{ include "redis-locking.redis.container" (dict "root" . "name" "redis" "script" "start.sh" "port" 6379 "ping" $ping "ready" $ready) | indent 2 | trim }}
  resources:
    {{- include "redis-locking.redis.resources" . | nindent 4 }}
{{- if $isReplicated }}
{{- $ping = "redis-cli -p 26379 ping | grep -q PONG" }}
- {{ include "redis-locking.redis.container" (dict "root" . "name" "sentinel" "script" "start-sentinel.sh" "port" 26379 "ping" $ping "ready" $ping) | indent 2 | trim }}
  resources:
    {{- $default := dict "requests" (dict "cpu" "50m" "memory" "64Mi") "limits" (dict "memory" "64Mi") }}
    {{- dig "replication" "sentinelResources" $default .Values.redis | toYaml | nindent 4 }}
{{- end }}
{{- end -}}
