{{/* Whether this chart writes the file of the API keys. */}}
{{- define "redis-locking.apiKeys.makesSecret" -}}
{{- if not (or .Values.apiKeys.existingSecret .Values.apiKeys.allowAnonymous) -}}true{{- end -}}
{{- end -}}

{{- define "redis-locking.apiKeys.generatesAdmin" -}}
{{- if and (include "redis-locking.apiKeys.makesSecret" .) .Values.apiKeys.generateAdmin -}}true{{- end -}}
{{- end -}}

{{- define "redis-locking.apiKeys.secretName" -}}
{{- .Values.apiKeys.existingSecret | default (printf "%s-api-keys" (include "redis-locking.fullname" .)) -}}
{{- end -}}

{{/* The installed admin key, or a new one. It is remembered in .Release, so that every template gets the same one. */}}
{{- define "redis-locking.apiKeys.adminKey" -}}
{{- if include "redis-locking.apiKeys.generatesAdmin" . -}}
{{- $name := include "redis-locking.apiKeys.secretName" . -}}
{{- if not (hasKey .Release $name) -}}
{{- $installed := dig "data" "admin-key" "" (lookup "v1" "Secret" .Release.Namespace $name) | b64dec -}}
{{- $_ := set .Release $name ($installed | default (printf "rlk_%s" (randAlphaNum 43))) -}}
{{- end -}}
{{- get .Release $name -}}
{{- end -}}
{{- end -}}

{{- define "redis-locking.apiKeys.file" -}}
{{- if .Values.apiKeys.existingSecret -}}{{ .Values.apiKeys.existingSecretKey }}{{- else -}}keys.json{{- end -}}
{{- end -}}

{{/* Whether `helm test` has a key to come with, or needs none. */}}
{{- define "redis-locking.apiKeys.testable" -}}
{{- if or .Values.apiKeys.allowAnonymous .Values.test.existingSecret (include "redis-locking.apiKeys.generatesAdmin" .) -}}true{{- end -}}
{{- end -}}
