{{/*
Renders the user's affinity. Unless the user specifies where the pods run relative to other pods, it adds a preference for separate nodes.
The default topology spread constraints aren't enough, because the scheduler ignores all of them for a node that has no zone label.
*/}}
{{- define "redis-locking.server.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) -}}
{{- $hasCustomPlacement := or .Values.topologySpreadConstraints $affinity.podAffinity $affinity.podAntiAffinity -}}
{{- if not $hasCustomPlacement -}}
{{- $_ := set $affinity "podAntiAffinity" (include "redis-locking.server.defaultAntiAffinity" . | fromYaml) -}}
{{- end -}}
{{- with $affinity }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- define "redis-locking.server.defaultAntiAffinity" -}}
preferredDuringSchedulingIgnoredDuringExecution:
  - weight: 100
    podAffinityTerm:
      topologyKey: kubernetes.io/hostname
      labelSelector:
        matchLabels:
          {{- include "redis-locking.selectorLabels" (dict "root" $ "component" "server") | nindent 10 }}
      {{- /* Ignores the pods that a rollout replaces. Kubernetes enables this field by default from version 1.31. */}}
      {{- if semverCompare ">=1.31.0-0" .Capabilities.KubeVersion.Version }}
      matchLabelKeys: [pod-template-hash]
      {{- end }}
{{- end -}}
