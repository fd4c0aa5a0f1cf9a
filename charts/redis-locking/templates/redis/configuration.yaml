{{- if eq .Values.store "embedded" -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redis-locking.redis.fullname" . }}
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" "redis") | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
data:
  {{- include "redis-locking.redis.files" . | nindent 2 }}
{{- end }}
