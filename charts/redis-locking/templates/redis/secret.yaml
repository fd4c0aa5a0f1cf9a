{{- if include "redis-locking.redis.makesSecret" . -}}
{{- $name := include "redis-locking.redis.fullname" . -}}
{{- $installed := dig "data" dict (lookup "v1" "Secret" .Release.Namespace $name) -}}
{{- /* The password also stays if its key gets another name. */ -}}
{{- $kept := get $installed .Values.redis.auth.passwordKey | default (values $installed | sortAlpha | first) -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" "redis") | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" (include "redis-locking.keptSecretAnnotations" $ | fromYaml)) }}
type: Opaque
data:
  # An upgrade keeps the password: the servers and the Redis that run would not hear of another one.
  {{ .Values.redis.auth.passwordKey }}: {{ $kept | default (randAlphaNum 40 | b64enc) }}
{{- end }}
