{{- /*
A rollback renders no template, so no check can refuse it. But it must not bring back a replaced admin key, or move the locks back.

Each revision therefore has a barrier's name, and a rollback to the revision first creates a ConfigMap of that name. An upgrade that must not
be undone leaves an immutable ConfigMap under the old name, and chooses a new name. A rollback across it then fails before it changes anything.
*/ -}}
{{- if include "redis-locking.seesCluster" . -}}
{{- $labels := include "redis-locking.labels" (dict "root" $ "component" "server") -}}
{{- $name := include "redis-locking.fullname" . -}}
{{- $installedName := dig "metadata" "name" $name (include "redis-locking.installed.server" . | fromJson) -}}
{{- $installed := (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-rollbacks" $installedName)).data | default dict -}}

{{- /* A key that is no longer generated may live on in an existingSecret, so its fingerprint stays. */ -}}
{{- $key := $installed.adminKeyFingerprint | default "" -}}
{{- $reason := "" -}}
{{- with include "redis-locking.apiKeys.adminKey" . -}}
{{- $current := sha256sum . | trunc 12 -}}
{{- if and $key (ne $key $current) -}}
{{- $reason = "replaced the admin key" -}}
{{- end -}}
{{- $key = $current -}}
{{- end -}}
{{- with include "redis-locking.move" . -}}
{{- $reason = printf "moved the locks %s" . -}}
{{- end -}}
{{- if include "redis-locking.startsReplication" . -}}
{{- $reason = "switched replication on" -}}
{{- end -}}

{{- $barrier := $installed.barrier -}}
{{- if or $reason (not $barrier) -}}
{{- $barrier = printf "%s-no-rollback-across-a-move-or-a-new-admin-key-%s" $name (randAlphaNum 6 | lower) -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-rollbacks
  labels:
    {{- $labels | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $) }}
data:
  barrier: {{ $barrier }}
  adminKeyFingerprint: {{ quote $key }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $barrier }}
  labels:
    {{- $labels | nindent 4 }}
  {{- $hook := dict "helm.sh/hook" "pre-rollback" "helm.sh/hook-delete-policy" "hook-succeeded" }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" $hook) }}
data:
  reason: none
{{- if and $reason $installed.barrier }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $installed.barrier }}
  labels:
    {{- $labels | nindent 4 }}
  {{- include "redis-locking.annotations" (dict "root" $ "specific" (dict "helm.sh/hook" "post-upgrade")) }}
immutable: true
data:
  reason: {{ printf "Revision %d %s. Delete this ConfigMap to allow a rollback to the revisions before it." .Release.Revision $reason | quote }}
{{- end }}
{{- end }}
