{{/* Rules of network policies that the servers and the replicated Redis share. */}}
{{- define "redis-locking.egress.dns" -}}
- ports:
    {{- /* A policy sees the port of the pod, not that of its Service. With --reuse-values, a release of an earlier chart lacks the value. */}}
    {{- range .Values.networkPolicy.egress.dnsPorts | default (list 53 5353) }}
    - port: {{ . }}
      protocol: UDP
    - port: {{ . }}
      protocol: TCP
    {{- end }}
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
