{{- if eq .Values.store "embedded" -}}
{{- $component := dict "root" $ "component" "redis" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "redis-locking.redis.fullname" . }}
  labels:
    {{- include "redis-locking.labels" $component | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
spec:
  type: ClusterIP
  selector:
    {{- include "redis-locking.selectorLabels" $component | nindent 4 }}
  ports:
    - name: redis
      port: 6379
      targetPort: redis
{{- end }}
