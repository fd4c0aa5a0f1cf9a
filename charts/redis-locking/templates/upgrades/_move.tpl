{{/* Where a list of environment variables puts the locks and the values, as JSON. Passwords and TLS are no part of that. */}}
{{- define "redis-locking.place" -}}
{{- $settings := dict -}}
{{- range . -}}
{{- $source := (.valueFrom).secretKeyRef | default (.valueFrom).configMapKeyRef -}}
{{- $_ := set $settings (lower .name) (ternary (printf "%v/%v" ($source).name ($source).key) (.value | default "") (not (empty $source))) -}}
{{- end -}}
{{- $hosts := list -}}
{{- $names := list -}}
{{- range splitList "," ($settings.redis__connectionstring | default $settings.connectionstrings__redis | default "memory") -}}
{{- if regexMatch "(?i)^ *(serviceName|defaultDatabase)=" . -}}
{{- $names = append $names (trim .) -}}
{{- else if not (contains "=" .) -}}
{{- $hosts = append $hosts (regexReplaceAll "^.*@" (trim .) "") -}}
{{- end -}}
{{- end -}}
{{- $keys := printf "the key prefixes %q and %q" ($settings.redis__keyprefix | default "locks") ($settings.store__keyprefix | default "store") -}}
{{- with $settings.store__partition -}}
{{- $keys = printf "%s, and the partition %q" $keys . -}}
{{- end -}}
{{- dict "hosts" $hosts "names" (sortAlpha $names) "keys" $keys | toJson -}}
{{- end -}}

{{- define "redis-locking.installed.place" -}}
{{- $place := dict -}}
{{- range dig "spec" "template" "spec" "containers" list (include "redis-locking.installed.server" . | fromJson) -}}
{{- if eq .name "server" -}}
{{- $place = include "redis-locking.place" .env | fromJson -}}
{{- end -}}
{{- end -}}
{{- toJson $place -}}
{{- end -}}

{{/* Whether this upgrade turns the chart's single Redis into the replicated one, which takes over its data. */}}
{{- define "redis-locking.startsReplication" -}}
{{- if include "redis-locking.redis.isReplicated" . -}}
{{- $hosts := (include "redis-locking.installed.place" . | fromJson).hosts | default list -}}
{{- if has (printf "%s:6379" (include "redis-locking.redis.fullname" .)) $hosts -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{/* "from … to …" if this upgrade moves the locks, so that old and new servers would not see each other's. Adding a Sentinel or a node is no move. */}}
{{- define "redis-locking.move" -}}
{{- with $old := include "redis-locking.installed.place" . | fromJson -}}
{{- $new := include "redis-locking.place" (include "redis-locking.server.environment" $ | fromYamlArray) | fromJson -}}
{{- $sharesHost := false -}}
{{- range $old.hosts -}}
{{- $sharesHost = or $sharesHost (has . $new.hosts) -}}
{{- end -}}
{{- $isSameRedis := or (and $sharesHost (deepEqual $old.names $new.names)) (include "redis-locking.startsReplication" $) -}}
{{- if not $isSameRedis -}}
from {{ concat $old.hosts $old.names | join "," }} to {{ concat $new.hosts $new.names | join "," }}
{{- else if and (ne $old.keys $new.keys) (not (has "memory" $new.hosts)) -}}
from {{ $old.keys }} to {{ $new.keys }}
{{- end -}}
{{- end -}}
{{- end -}}
