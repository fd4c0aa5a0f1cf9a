{{/* Compares the values with what is installed. It fails before Helm changes anything; Kubernetes would refuse only one object of many. */}}
{{- define "redis-locking.checkUpgrade" -}}
{{- with concat (include "redis-locking.checkUpgrade.names" . | fromJsonArray) (include "redis-locking.checkUpgrade.redis" . | fromJsonArray) -}}
{{- fail (printf "\n\nThis upgrade is not possible. Nothing was changed.\n  - %s\n" (join "\n  - " .)) -}}
{{- end -}}
{{- with $risks := concat (include "redis-locking.checkUpgrade.move" . | fromJsonArray) (include "redis-locking.checkUpgrade.emptiedLists" . | fromJsonArray) -}}
{{- /* The code is valid for these risks alone, so it does no harm if it stays in a file of values. */ -}}
{{- $code := printf "accept-%s" (toJson $risks | sha256sum | trunc 6) -}}
{{- if ne $code ($.Values.confirmUpgrade | default "") -}}
{{- $parent := ternary (printf "%s." $.Chart.Name) "" (contains "/charts/" $.Template.BasePath) -}}
{{- fail (printf "\n\nThis upgrade is unsafe and requires confirmation. Nothing was changed.\n  - %s\nTo proceed, upgrade again with --set %sconfirmUpgrade=%s\n" (join "\n  - " $risks) $parent $code) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "redis-locking.checkUpgrade.names" -}}
{{- $wrong := list -}}
{{- with include "redis-locking.installed.server" . | fromJson -}}
{{- $name := get .spec.selector.matchLabels "app.kubernetes.io/name" -}}
{{- if and (eq .metadata.name (include "redis-locking.fullname" $)) (ne $name (include "redis-locking.name" $)) -}}
{{- $wrong = append $wrong (printf "nameOverride is part of the selectors, which cannot change. Set it to %q." $name) -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}

{{- define "redis-locking.checkUpgrade.redis" -}}
{{- $wrong := list -}}
{{- $name := include "redis-locking.redis.fullname" . -}}
{{- $installed := include "redis-locking.installed.redis" . | fromJson -}}
{{- $orphan := printf "kubectl delete statefulset %s --namespace %s --cascade=orphan" $name .Release.Namespace -}}
{{- if and (eq .Values.store "embedded") $installed -}}
{{- with include "redis-locking.checkUpgrade.volume" (dict "claims" $installed.spec.volumeClaimTemplates "wanted" .Values.redis.persistence) -}}
{{- $wrong = append $wrong (printf "%s differs from the installed volume, and a StatefulSet cannot change that. For a larger volume, enlarge its PersistentVolumeClaims, run `%s`, and upgrade again." . $orphan) -}}
{{- end -}}
{{- if and (include "redis-locking.redis.isReplicated" .) (ne $installed.spec.podManagementPolicy "Parallel") -}}
{{- $wrong = append $wrong (printf "redis.replication.enabled=true requires a StatefulSet whose pods start in parallel. Run `%s`, and upgrade again. Redis keeps running, with its locks and values." $orphan) -}}
{{- end -}}
{{- end -}}
{{- if include "redis-locking.startsReplication" . -}}
{{- range list (printf "data-%s-1" $name) (printf "data-%s-2" $name) -}}
{{- if lookup "v1" "PersistentVolumeClaim" $.Release.Namespace . -}}
{{- $wrong = append $wrong (printf "The PersistentVolumeClaim %s remains from a previous replicated Redis, and its old data could replace the current data. Delete it." .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end -}}

{{/* The first value of redis.persistence that differs from the installed claims. */}}
{{- define "redis-locking.checkUpgrade.volume" -}}
{{- $claim := .claims | default list | first -}}
{{- if ne (empty $claim) (not .wanted.enabled) -}}
redis.persistence.enabled
{{- else if not $claim -}}
{{- else if ne (include "redis-locking.bytes" $claim.spec.resources.requests.storage) (include "redis-locking.bytes" .wanted.size) -}}
redis.persistence.size
{{- else if ne ($claim.spec.storageClassName | default "") (.wanted.storageClass | default "") -}}
redis.persistence.storageClass
{{- else if ne (toJson $claim.spec.accessModes) (toJson .wanted.accessModes) -}}
redis.persistence.accessModes
{{- else if ne (toJson ($claim.metadata.annotations | default dict)) (toJson (.wanted.annotations | default dict)) -}}
redis.persistence.annotations
{{- end -}}
{{- end -}}

{{- define "redis-locking.checkUpgrade.move" -}}
{{- $risks := list -}}
{{- with include "redis-locking.move" . -}}
{{- $risks = append $risks (printf "It moves the locks %s. A lock that is held now can then get a second holder, and the values are not copied. Stop the clients, and wait until no lock is held." .) -}}
{{- end -}}
{{- toJson $risks -}}
{{- end -}}

{{/* For Kubernetes, these lists mean "no limit" when they are empty. */}}
{{- define "redis-locking.checkUpgrade.emptiedLists" -}}
{{- $risks := list -}}
{{- with $server := (include "redis-locking.installed.server" . | fromJson).metadata -}}
{{- if $.Values.networkPolicy.enabled -}}
{{- $isUsed := dict "dns" true "redis" (eq $.Values.store "external") "otlp" (not (empty $.Values.otlp.endpoint)) -}}
{{- $hadRedis := not (has "memory" (include "redis-locking.installed.place" $ | fromJson).hosts) -}}
{{- $purposes := ternary (list "dns" "redis" "otlp") (list "dns" "otlp") $hadRedis -}}
{{- range $index, $rule := dig "spec" "egress" list (lookup "networking.k8s.io/v1" "NetworkPolicy" $.Release.Namespace $server.name) -}}
{{- $purpose := index $purposes (min $index (sub (len $purposes) 1)) -}}
{{- $isOwnRedis := contains (printf "\"app.kubernetes.io/instance\":%q" $.Release.Name) (toJson $rule.to) -}}
{{- if and $rule.to (not $isOwnRedis) (get $isUsed $purpose) (not (get $.Values.networkPolicy.egress $purpose)) -}}
{{- $risks = append $risks (printf "networkPolicy.egress.%s becomes empty, which allows every destination." $purpose) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and $.Values.ingress.enabled (not $.Values.ingress.tls) (dig "spec" "tls" list (lookup "networking.k8s.io/v1" "Ingress" $.Release.Namespace $server.name)) -}}
{{- $risks = append $risks "ingress.tls becomes empty, which lets API keys travel without TLS." -}}
{{- end -}}
{{- end -}}
{{- toJson $risks -}}
{{- end -}}
