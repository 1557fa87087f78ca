{{/* A StatefulSet's name has at most 52 characters. */}}
{{- define "slipstream.name" -}}
{{ .Release.Name | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "slipstream.selector" -}}
app.kubernetes.io/name: slipstream
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "slipstream.labels" -}}
{{ include "slipstream.selector" . }}
app.kubernetes.io/component: {{ .Values.command }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "slipstream.metadata" -}}
name: {{ include "slipstream.name" . | quote }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "slipstream.labels" . | nindent 2 }}
{{- end }}

{{/* The clusters that the command connects to, separated by blanks. */}}
{{- define "slipstream.sides" -}}
{{ get (dict "mirror" "source target" "backup" "source" "follow" "source" "restore" "target") .Values.command }}
{{- end }}
