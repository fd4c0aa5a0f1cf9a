{{- if .Values.networkPolicy.enabled -}}
{{- $component := dict "root" $ "component" "server" -}}
{{- $peers := .Values.networkPolicy -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "redis-locking.fullname" . }}
  labels:
    {{- include "redis-locking.labels" $component | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
spec:
  podSelector:
    matchLabels:
      {{- include "redis-locking.selectorLabels" $component | nindent 6 }}
  policyTypes: [Ingress, Egress]
  {{- $isTested := include "redis-locking.apiKeys.testable" . }}
  {{- if not (or $peers.clients $isTested (and .Values.metrics.enabled $peers.monitoring)) }}
  ingress: []
  {{- else }}
  ingress:
    {{- /* A rule without a source would allow every source. */}}
    {{- if or $peers.clients $isTested }}
    - ports:
        - port: http
      from:
        {{- with $peers.clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if $isTested }}
        # `helm test`
        - podSelector:
            matchLabels:
              {{- include "redis-locking.selectorLabels" (dict "root" $ "component" "test") | nindent 14 }}
        {{- end }}
    {{- end }}
    {{- if and .Values.metrics.enabled $peers.monitoring }}
    - ports:
        - port: metrics
      from:
        {{- toYaml $peers.monitoring | nindent 8 }}
    {{- end }}
  {{- end }}
  egress:
    {{- /* The check of an upgrade relies on this order: DNS, Redis, the collector. */}}
    {{- include "redis-locking.egress.dns" . | nindent 4 }}
    {{- if eq .Values.store "embedded" }}
    {{- include "redis-locking.egress.ownRedis" . | nindent 4 }}
    {{- else if eq .Values.store "external" }}
    - ports:
        {{- range include "redis-locking.redis.externalPorts" . | fromJsonArray }}
        - port: {{ . }}
        {{- end }}
      {{- with $peers.egress.redis }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if .Values.otlp.endpoint }}
    - ports:
        - port: {{ include "redis-locking.otlp.port" . }}
        {{- range .Values.otlp.ports }}
        - port: {{ . }}
        {{- end }}
      {{- with $peers.egress.otlp }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
