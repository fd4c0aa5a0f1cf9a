{{- if .Values.metrics.dashboard.enabled -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redis-locking.fullname" . }}-dashboard
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" "server") | nindent 4 }}
    {{- with .Values.metrics.dashboard.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" .Values.metrics.dashboard.annotations) }}
data:
  redis-locking.json: |
    {{- .Files.Get "dashboards/redis-locking.json" | nindent 4 }}
{{- end }}
