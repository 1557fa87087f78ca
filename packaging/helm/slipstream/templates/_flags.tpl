{{/*
The flags of a mirror with mirror.defaults=slipstream. It has no file, so each of `settings` becomes its flag, or is refused.
Variables would not do: the program ignores those that can cost data.
*/}}

{{- define "slipstream.flagOfSetting" -}}
topics: topic
topics.exclude: exclude
topics.blacklist: exclude
groups: group
topic.prefix: topic-prefix
topics.rename: rename
sync.topic.acls.enabled: acls
replication.factor: replication-factor
topic.configs: topic-config
mirror.group.id: group-id
source.registry: source-registry
target.registry: target-registry
gap.policy: on-gap
follow.deletes: follow-deletes
accept.keys: accept-keys
repair.keys: repair-keys
confirm.direction: confirm-direction
start.at: start-at
uncopied.dir: uncopied-dir
throttle: throttle
copy.memory: memory
copy.threads: threads
until: until
timeout: timeout
dry.run: dry-run
http: http
format: format
log.format: log-format
log.level: log-level
quiet: quiet
{{- end }}

{{/* Says what to write instead of a setting that has no flag. */}}
{{- define "slipstream.remedy" -}}
{{- if eq . "sync.group.offsets.enabled" }}use groups and mirror.syncGroupOffsets
{{- else if hasPrefix "replication.policy." . }}use settings.topic.prefix, or mirror.defaults=mirrormaker
{{- else if hasSuffix "auto.offset.reset" . }}use settings.start.at
{{- else if hasSuffix "max.request.size" . }}put max.request.size into target.settings
{{- else if regexMatch "^((source|target)\\.)?(ssl|sasl|https|security|client|request|socket|reconnect|bootstrap)\\." . -}}
  put {{ regexReplaceAll "^(source|target)\\." . "" }} into source.settings or target.settings
{{- else }}check its name, or use mirror.defaults=mirrormaker
{{- end }}
{{- end }}

{{/* "true" if extraArgs has the flag. Takes a list of the values and the flag's name. */}}
{{- define "slipstream.isInExtraArgs" -}}
{{- if regexMatch (printf "(^| )--%s( |=|$)" (last .)) (join " " (first .).extraArgs) }}true{{ end }}
{{- end }}

{{/* The last value of a flag in extraArgs, or "". Takes a list of the values and the flag's name. */}}
{{- define "slipstream.valueInExtraArgs" -}}
{{- $flag := print "--" (last .) }}
{{- $value := "" }}
{{- $previous := "" }}
{{- range (first .).extraArgs }}
  {{- if eq $previous $flag }}{{ $value = . }}{{ else if hasPrefix (print $flag "=") . }}{{ $value = trimPrefix (print $flag "=") . }}{{ end }}
  {{- $previous = . }}
{{- end }}
{{- $value }}
{{- end }}

{{/*
Adds --group-id unless the user has chosen one. Takes a list of the root and the flags.
One replica needs it too: `kubectl scale`, an eviction, a node that is cut off and a renamed Deployment all give it a second pod.
Members of a group split the partitions even if their sources or prefixes differ. So the id has both, for releases of one name
in several Kubernetes clusters. The prefix is not hashed, because Kubernetes may have to replace a $(NAME) in it.
*/}}
{{- define "slipstream.addGroupId" -}}
{{- $root := first . }}
{{- $flags := last . }}
{{- $values := $root.Values }}
{{- $isInEnv := false }}
{{- range $values.env }}{{ if and (eq .name "SLIPSTREAM_MIRROR_GROUP_ID") (or .value .valueFrom) }}{{ $isInEnv = true }}{{ end }}{{ end }}
{{- if or (hasKey $flags "group-id") (include "slipstream.isInExtraArgs" (list $values "group-id")) }}
  {{- if and (gt (int $values.mirror.replicas) 1) (not (or (get $flags "group-id") (include "slipstream.valueInExtraArgs" (list $values "group-id")))) }}
    {{- fail "with an empty mirror.group.id or --group-id each replica would copy every partition; remove it, or run one replica" }}
  {{- end }}
{{- else if not $isInEnv }}
  {{- $placeInParent := splitList "/" $root.Template.BasePath | rest | join "/" }}
  {{- $hash := print $placeInParent " " $values.source.bootstrapServers | sha256sum | trunc 8 }}
  {{- $prefix := default (include "slipstream.valueInExtraArgs" (list $values "topic-prefix")) (get $flags "topic-prefix" | join "") }}
  {{- $id := list "slipstream-mirror-helm" $root.Release.Namespace $root.Release.Name $hash $prefix | compact | join "." }}
  {{- $_ := set $flags "group-id" (list $id) }}
{{- end }}
{{- end }}

{{/* The values of the flags that `settings` stands for, by the flag's name. */}}
{{- define "slipstream.settingFlags" -}}
{{- $flagOf := include "slipstream.flagOfSetting" . | fromYaml }}
{{- $flags := dict }}
{{- range $key, $value := .Values.settings }}
  {{- $flag := get $flagOf $key }}
  {{- $text := kindIs "string" $value | ternary (toString $value) (toJson $value) | trim }}
  {{- if not $flag }}
    {{- fail (printf "settings.%s has no effect with mirror.defaults=slipstream; %s" $key (include "slipstream.remedy" $key)) }}
  {{- else if or (hasKey $flags $flag) (include "slipstream.isInExtraArgs" (list $.Values $flag)) }}
    {{- fail (printf "settings.%s sets --%s, which extraArgs or another setting has too; keep one of them" $key $flag) }}
  {{- else if regexMatch "\\$\\{(env|file|dir):" $text }}
    {{- fail (printf "settings.%s becomes a flag, which takes no ${...}; write $(NAME) for a variable of env" $key) }}
  {{- else if and (has $flag (list "acls" "dry-run" "quiet")) (not (has (lower $text) (list "true" "false"))) }}
    {{- fail (printf "settings.%s must be true or false" $key) }}
  {{- end }}
  {{- $_ := set $flags $flag (list $text | compact) }}
{{- end }}
{{- toJson $flags }}
{{- end }}
