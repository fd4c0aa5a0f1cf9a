{{- $alerts := .Values.metrics.alerts | default dict -}}
{{- if $alerts.enabled -}}
{{- if not (or .Values.metrics.enabled $alerts.selector) -}}
{{- fail "metrics.alerts.enabled=true requires metrics.enabled=true. If the metrics reach Prometheus by OTLP, set metrics.alerts.selector." -}}
{{- end -}}
{{- $isFile := eq ($alerts.kind | default "") "ConfigMap" -}}
apiVersion: {{ ternary "v1" "monitoring.coreos.com/v1" $isFile }}
kind: {{ ternary "ConfigMap" "PrometheusRule" $isFile }}
metadata:
  name: {{ include "redis-locking.fullname" . }}-alerts
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" "server") | nindent 4 }}
    {{- with $alerts.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
{{- if $isFile }}
data:
  redis-locking.rules.yaml: |
    {{- include "redis-locking.alerts.groups" . | nindent 4 }}
{{- else }}
spec:
  {{- include "redis-locking.alerts.groups" . | nindent 2 }}
{{- end }}
{{- end }}
