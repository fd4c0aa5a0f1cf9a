{{- if include "redis-locking.redis.isReplicated" . -}}
{{- $component := dict "root" $ "component" "redis" -}}
{{- range $index, $name := include "redis-locking.redis.members" . | fromJsonArray }}
---
# An address that stays when the pod is replaced.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "redis-locking.labels" $component | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
spec:
  type: ClusterIP
  # A pod becomes ready only after it has talked to the others.
  publishNotReadyAddresses: true
  selector:
    {{- include "redis-locking.selectorLabels" $component | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "redis-locking.redis.fullname" $ }}-{{ $index }}
  ports:
    - name: redis
      port: 6379
      targetPort: redis
    - name: sentinel
      port: 26379
      targetPort: sentinel
{{- end }}
{{- end }}
