{{- $isReplicated := not (empty (include "redis-locking.redis.isReplicated" .)) -}}
{{- $isWanted := (.Values.redis.podDisruptionBudget).enabled -}}
{{- if and (eq .Values.store "embedded") (or $isWanted (and $isReplicated (kindIs "invalid" $isWanted))) -}}
{{- $component := dict "root" $ "component" "redis" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "redis-locking.redis.fullname" . }}
  labels:
    {{- include "redis-locking.labels" $component | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
spec:
  {{- if $isReplicated }}
  minAvailable: 2
  # During a failover no replica is ready, and one of them may have the only copy of a grant.
  unhealthyPodEvictionPolicy: IfHealthyBudget
  {{- else }}
  minAvailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels:
      {{- include "redis-locking.selectorLabels" $component | nindent 6 }}
{{- end }}
