{{- define "redis-locking.name" -}}
{{- .Values.nameOverride | default .Chart.Name | trunc 45 | trimSuffix "-" -}}
{{- end -}}

{{- define "redis-locking.fullname" -}}
{{- $name := printf "%s-%s" .Release.Name (include "redis-locking.name" .) -}}
{{- if .Values.fullnameOverride -}}
{{- $name = .Values.fullnameOverride -}}
{{- else if contains (include "redis-locking.name" .) .Release.Name -}}
{{- $name = .Release.Name -}}
{{- end -}}
{{- include "redis-locking.shortened" (dict "root" . "name" $name) -}}
{{- end -}}

{{/*
At most 45 characters: a StatefulSet's name, with "-redis" behind it, is the value of a label with a hash of 11. What is cut gets a hash of the whole name, so that two
long names stay apart. An installation whose name was cut without one keeps its name, and so its volume and its keys.
*/}}
{{- define "redis-locking.shortened" -}}
{{- $cut := .name | trunc 45 | trimSuffix "-" -}}
{{- if gt (len .name) 45 -}}
{{- $labels := dig "metadata" "labels" dict (lookup "v1" "Service" .root.Release.Namespace $cut) -}}
{{- $isOwn := and (eq (get $labels "app.kubernetes.io/instance") .root.Release.Name) (eq (get $labels "app.kubernetes.io/name") (include "redis-locking.name" .root)) -}}
{{- ternary $cut (printf "%s-%s" (.name | trunc 38 | trimSuffix "-") (.name | sha256sum | trunc 6)) $isOwn -}}
{{- else -}}
{{- $cut -}}
{{- end -}}
{{- end -}}

{{- define "redis-locking.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- .Values.serviceAccount.name | default (include "redis-locking.fullname" .) -}}
{{- else -}}
{{- .Values.serviceAccount.name | default "default" -}}
{{- end -}}
{{- end -}}

{{/* What a pod is found by; it never changes. Called with (dict "root" $ "component" "server"). */}}
{{- define "redis-locking.selectorLabels" -}}
app.kubernetes.io/name: {{ include "redis-locking.name" .root }}
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .component }}
{{- end -}}

{{- define "redis-locking.labels" -}}
{{ include "redis-locking.selectorLabels" . }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .root.Chart.Name .root.Chart.Version | replace "+" "_" }}
{{- with .root.Values.commonLabels }}
{{ toYaml . }}
{{- end }}
{{- end -}}

{{/*
Renders the annotations field of an object's metadata, including its indentation, or nothing if there are no annotations.
Called with (dict "root" $), or (dict "root" $ "specific" MAP). The specific annotations take precedence over commonAnnotations.
*/}}
{{- define "redis-locking.annotations" -}}
{{- $common := deepCopy (.root.Values.commonAnnotations | default dict) -}}
{{- with mergeOverwrite $common (.specific | default dict) }}
  annotations:
    {{- toYaml . | nindent 4 }}
{{- end -}}
{{- end -}}

{{/* Called with a map of repository, tag and digest. The digest takes precedence over the tag. */}}
{{- define "redis-locking.imageReference" -}}
{{- if .digest -}}
{{ .repository }}@{{ .digest }}
{{- else -}}
{{ .repository }}:{{ .tag }}
{{- end -}}
{{- end -}}

{{- define "redis-locking.image" -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion -}}
{{- include "redis-locking.imageReference" (dict "repository" .Values.image.repository "tag" $tag "digest" .Values.image.digest) -}}
{{- end -}}

{{/* Every container of the chart is locked down in the same way. */}}
{{- define "redis-locking.containerSecurityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end -}}

{{/* Drain, then up to 30 s for what is in flight, then 10 s to spare. */}}
{{- define "redis-locking.terminationGracePeriodSeconds" -}}
{{- add .Values.drainDelaySeconds 40 -}}
{{- end -}}

{{/* A budget for one server would either say nothing or keep its node from being drained for ever. */}}
{{- define "redis-locking.hasDisruptionBudget" -}}
{{- $most := ternary .Values.autoscaling.maxReplicas .Values.replicas .Values.autoscaling.enabled -}}
{{- if and .Values.podDisruptionBudget.enabled (gt (int $most) 1) -}}true{{- end -}}
{{- end -}}
