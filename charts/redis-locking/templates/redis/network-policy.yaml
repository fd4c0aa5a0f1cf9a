{{- if and (eq .Values.store "embedded") .Values.networkPolicy.enabled -}}
{{- $component := dict "root" $ "component" "redis" -}}
{{- $isReplicated := include "redis-locking.redis.isReplicated" . -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "redis-locking.redis.fullname" . }}
  labels:
    {{- include "redis-locking.labels" $component | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "redis-locking.selectorLabels" $component | nindent 6 }}
  # The single Redis answers the service and opens no connection.
  policyTypes: [Ingress, Egress]
  ingress:
    - ports:
        - port: redis
        {{- if $isReplicated }}
        - port: sentinel
        {{- end }}
      from:
        - podSelector:
            matchLabels:
              {{- include "redis-locking.selectorLabels" (dict "root" $ "component" "server") | nindent 14 }}
        {{- if $isReplicated }}
        - podSelector:
            matchLabels:
              {{- include "redis-locking.selectorLabels" $component | nindent 14 }}
        {{- end }}
  {{- if $isReplicated }}
  egress:
    {{- include "redis-locking.egress.dns" . | nindent 4 }}
    {{- include "redis-locking.egress.ownRedis" . | nindent 4 }}
  {{- end }}
{{- end }}
