{{/* The arguments and variables of the program. */}}

{{- define "slipstream.args" -}}
{{- $hasFlags := include "slipstream.hasFlags" . }}
{{- $isRestore := eq .Values.command "restore" }}
{{- $flags := dict }}{{/* the values of each flag, by its name */}}
{{- if or $hasFlags $isRestore }}
  {{- $flags = dict "topic" .Values.topics "exclude" .Values.excludeTopics }}
  {{- if or $isRestore .Values.mirror.syncGroupOffsets }}{{ $_ := set $flags "group" .Values.groups }}{{ end }}
{{- end }}
{{- if and $isRestore .Values.restore.at }}{{ $_ := set $flags "at" (list .Values.restore.at) }}{{ end }}
{{- if and $hasFlags (not (include "slipstream.isInExtraArgs" (list .Values "http"))) }}
  {{- $_ := set $flags "http" (list (printf "%s:%d" .Values.http.host (int .Values.http.port))) }}
{{- end }}
{{- /* Older images have no `restore --log-format`, so it gets the flag only on request. */}}
{{- if and (or .Values.logFormat (not $isRestore)) (not (include "slipstream.isInExtraArgs" (list .Values "log-format"))) }}
  {{- $_ := set $flags "log-format" (list (default "text" .Values.logFormat)) }}
{{- end }}
{{- if and (eq .Values.command "mirror") .Values.volume.existingClaim }}{{ $_ := set $flags "uncopied-dir" (list "/data/uncopied") }}{{ end }}
{{- if $hasFlags }}
  {{- range $flag, $values := include "slipstream.settingFlags" . | fromJson }}{{ $_ := set $flags $flag $values }}{{ end }}
  {{- if not $flags.topic }}
    {{- fail "topics is missing: with mirror.defaults=slipstream a mirror has no default; write [\".*\"] for all" }}
  {{- end }}
  {{- if and .Values.mirror.syncGroupOffsets (not $flags.group) (not (include "slipstream.isInExtraArgs" (list .Values "group"))) }}
    {{- fail "groups is missing: with mirror.defaults=slipstream a mirror has no default; write [\".*\"] for all, or set mirror.syncGroupOffsets=false" }}
  {{- end }}
  {{- include "slipstream.addGroupId" (list . $flags) }}
{{- end -}}
- {{ .Values.command }}
{{- if not $hasFlags }}
- --config=/etc/slipstream/config/{{ .Values.command }}.properties
{{- end }}
{{- if or $hasFlags $isRestore }}
{{- range $side := splitList " " (include "slipstream.sides" .) | compact }}
- {{ printf "--%s=%s" $side (get $.Values $side).bootstrapServers | quote }}
- --{{ $side }}-config=/etc/slipstream/config/{{ $side }}.properties
{{- end }}
{{- end }}
{{- if not (or $isRestore (hasKey $flags "quiet")) }}
- --quiet
{{- end }}
{{- range $flag, $values := $flags }}
{{- range $values }}
- {{ printf "--%s=%s" $flag . | quote }}
{{- end }}
{{- end }}
{{- range .Values.extraArgs }}
- {{ quote . }}
{{- end }}
{{- end }}

{{- define "slipstream.env" -}}
{{- if hasKey (include "slipstream.secrets" . | fromJson) "store-credentials" }}
- name: AWS_SHARED_CREDENTIALS_FILE
  value: /etc/slipstream/secrets/store-credentials
{{- end }}
{{- with .Values.env }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}
