{{/*
What is installed, as JSON. Each of these is an empty map if there is no such object, or if the renderer cannot see the cluster, as with
`helm template`.
*/}}

{{/* A lookup that asks the cluster only once, and remembers the answer in .Release. Called with (list $ apiVersion kind name). */}}
{{- define "redis-locking.lookup" -}}
{{- $release := (first .).Release -}}
{{- $key := rest . | join "/" -}}
{{- if not (hasKey $release $key) -}}
{{- $_ := set $release $key (lookup (index . 1) (index . 2) $release.Namespace (index . 3) | toJson) -}}
{{- end -}}
{{- get $release $key -}}
{{- end -}}

{{- define "redis-locking.seesCluster" -}}
{{- if include "redis-locking.lookup" (list . "v1" "Service" "") | fromJson -}}true{{- end -}}
{{- end -}}

{{/* The Deployment. If the upgrade renames it, it is found by its labels; an alias of the chart has a chart label of its own. */}}
{{- define "redis-locking.installed.server" -}}
{{- $found := dict -}}
{{- if .Release.IsUpgrade -}}
{{- $found = include "redis-locking.lookup" (list . "apps/v1" "Deployment" (include "redis-locking.fullname" .)) | fromJson -}}
{{- if not $found -}}
{{- range (include "redis-locking.lookup" (list . "apps/v1" "Deployment" "") | fromJson).items -}}
{{- $labels := .metadata.labels | default dict -}}
{{- $isOfChart := regexMatch (printf "^%s-[0-9]+\\." (regexQuoteMeta $.Chart.Name)) (get $labels "helm.sh/chart") -}}
{{- if and $isOfChart (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) -}}
{{- $found = . -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $found -}}
{{- end -}}

{{- define "redis-locking.installed.redis" -}}
{{- include "redis-locking.lookup" (list . "apps/v1" "StatefulSet" (include "redis-locking.redis.fullname" .)) -}}
{{- end -}}

{{/*
With OrderedReady, Kubernetes replaces no pod that is not ready, so a rollback does not cure a wrong image. The policy of an existing
StatefulSet cannot change. Empty: leave it as it is.
*/}}
{{- define "redis-locking.redis.podManagementPolicy" -}}
{{- $installed := include "redis-locking.installed.redis" . | fromJson -}}
{{- $isNew := and (not $installed) (include "redis-locking.seesCluster" .) -}}
{{- if or (include "redis-locking.redis.isReplicated" .) $isNew (eq (dig "spec" "podManagementPolicy" "" $installed) "Parallel") -}}Parallel{{- end -}}
{{- end -}}

{{/*
The number of servers that an installation keeps when it switches autoscaling on. Without it, Helm would remove the field, and the
Deployment would drop to 1. Later upgrades must repeat the current number, until server-side apply has given the field to the autoscaler.
*/}}
{{- define "redis-locking.server.keptReplicas" -}}
{{- $installed := include "redis-locking.installed.server" . | fromJson -}}
{{- if and .Values.autoscaling.enabled $installed -}}
{{- if not (lookup "autoscaling/v2" "HorizontalPodAutoscaler" .Release.Namespace $installed.metadata.name) -}}
{{- max $installed.spec.replicas .Values.autoscaling.minReplicas -}}
{{- else if dig "metadata" "annotations" "redis-locking/keeps-replicas" "" $installed -}}
{{- $isApplied := false -}}
{{- $isScaled := false -}}
{{- range $installed.metadata.managedFields -}}
{{- $isApplied = or $isApplied (eq .operation "Apply") -}}
{{- $isScaled = or $isScaled (eq (get . "subresource") "scale") -}}
{{- end -}}
{{- if not (and $isApplied $isScaled) -}}{{ int $installed.spec.replicas }}{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
