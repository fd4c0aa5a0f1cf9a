{{- $component := dict "root" $ "component" "server" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "redis-locking.fullname" . }}
  labels:
    {{- include "redis-locking.labels" $component | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" .Values.service.annotations) }}
spec:
  type: {{ .Values.service.type }}
  {{- if and (eq .Values.service.type "LoadBalancer") .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml .Values.service.loadBalancerSourceRanges | nindent 4 }}
  {{- end }}
  selector:
    {{- include "redis-locking.selectorLabels" $component | nindent 4 }}
  ports:
    - name: http
      port: {{ .Values.service.port }}
      targetPort: http
      appProtocol: http
