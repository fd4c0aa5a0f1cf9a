{{/* Rules of network policies that the servers and the replicated Redis share. */}}
{{- define "redis-locking.egress.dns" -}}
- ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
  {{- with .Values.networkPolicy.egress.dns }}
  to:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end -}}

{{- define "redis-locking.egress.ownRedis" -}}
- ports:
    {{- range include "redis-locking.redis.ports" . | fromJsonArray }}
    - port: {{ . }}
    {{- end }}
  to:
    - podSelector:
        matchLabels:
          {{- include "redis-locking.selectorLabels" (dict "root" $ "component" "redis") | nindent 10 }}
{{- end -}}
