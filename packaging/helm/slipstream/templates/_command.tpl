{{/* The arguments and variables of the program. */}}

{{- define "slipstream.args" -}}
{{- $hasFlags := include "slipstream.hasFlags" . }}
{{- $isRestore := eq .Values.command "restore" -}}
- {{ .Values.command }}
{{- if not $hasFlags }}
- --config=/etc/slipstream/config/{{ .Values.command }}.properties
{{- else if not .Values.topics }}
{{- fail "topics is missing: with mirror.defaults=slipstream a mirror has no default; write [\".*\"] for all" }}
{{- else }}
- {{ printf "--http=%s:%d" .Values.http.host (int .Values.http.port) | quote }}
{{- end }}
{{- if or $hasFlags $isRestore }}
{{- range $side := splitList " " (include "slipstream.sides" .) | compact }}
- {{ printf "--%s=%s" $side (get $.Values $side).bootstrapServers | quote }}
- --{{ $side }}-config=/etc/slipstream/config/{{ $side }}.properties
{{- end }}
{{- if and $isRestore .Values.restore.at }}
- {{ print "--at=" .Values.restore.at | quote }}
{{- end }}
{{- range .Values.topics }}
- {{ print "--topic=" . | quote }}
{{- end }}
{{- range .Values.excludeTopics }}
- {{ print "--exclude=" . | quote }}
{{- end }}
{{- if or $isRestore .Values.mirror.syncGroupOffsets }}
{{- range .Values.groups }}
- {{ print "--group=" . | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- if not $isRestore }}
- --quiet
{{- if not (regexMatch "(^| )--log-format( |=)" (join " " .Values.extraArgs)) }}
- --log-format={{ .Values.logFormat }}
{{- end }}
{{- end }}
{{- if and (eq .Values.command "mirror") .Values.volume.existingClaim }}
- --uncopied-dir=/data/uncopied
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
{{- if include "slipstream.hasFlags" . }}
{{- $_ := include "slipstream.lines" .Values.settings }}{{/* fails at a secret */}}
{{- range $key, $value := .Values.settings }}
- name: {{ print "SLIPSTREAM_" (upper $key | replace "." "_") | quote }}
  value: {{ kindIs "string" $value | ternary (toString $value) (toJson $value) | quote }}
{{- end }}
{{- end }}
{{- with .Values.env }}{{ toYaml . | nindent 0 }}{{ end }}
{{- end }}
