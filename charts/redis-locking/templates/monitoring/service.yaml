{{- if .Values.metrics.enabled -}}
{{- $component := dict "root" $ "component" "server" -}}
# Beside the service's own, which may be published.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "redis-locking.fullname" . }}-metrics
  labels:
    {{- include "redis-locking.labels" (dict "root" $ "component" "metrics") | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
spec:
  type: ClusterIP
  clusterIP: None
  selector:
    {{- include "redis-locking.selectorLabels" $component | nindent 4 }}
  ports:
    - name: metrics
      port: {{ .Values.metrics.port }}
      targetPort: metrics
{{- end }}
