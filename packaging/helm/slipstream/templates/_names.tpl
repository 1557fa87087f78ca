{{/*
The chart's own name. Under a parent chart an alias replaces it, so that the chart can be there twice.
Chart 0.1.0 ignored aliases, and what it has installed keeps its names: a claim or a role may depend on them.
*/}}
{{- define "slipstream.chartName" -}}
{{- $name := default .Chart.Name .Values.nameOverride }}
{{- if and (ne $name "slipstream") (not .Values.nameOverride) }}
  {{- $installed := dig "metadata" dict (lookup "v1" "ConfigMap" .Release.Namespace (.Release.Name | trunc 52 | trimSuffix "-")) }}
  {{- if and (eq (dig "labels" "app.kubernetes.io/name" "" $installed) "slipstream")
             (eq (dig "labels" "app.kubernetes.io/component" "" $installed) .Values.command)
             (eq (dig "annotations" "slipstream/alias" $name $installed) $name) }}
    {{- $name = "slipstream" }}
  {{- end }}
{{- end }}
{{- $name }}
{{- end }}

{{/* A StatefulSet's name has at most 52 characters. The release's name is shortened first, so that two aliases stay apart. */}}
{{- define "slipstream.name" -}}
{{- $chart := include "slipstream.chartName" . }}
{{- $suffix := eq $chart "slipstream" | ternary "" (print "-" (lower $chart | trunc 30)) }}
{{- $name := print (.Release.Name | trunc (int (sub 52 (len $suffix))) | trimSuffix "-") $suffix }}
{{- default $name .Values.fullnameOverride | trunc 52 | trimSuffix "-" }}
{{- end }}

{{- define "slipstream.selector" -}}
app.kubernetes.io/name: {{ print (include "slipstream.chartName" .) (empty .IsCheck | ternary "" "-check") }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "slipstream.labels" -}}
{{- $own := dict "app.kubernetes.io/component" .Values.command "app.kubernetes.io/version" .Chart.AppVersion
                 "app.kubernetes.io/managed-by" .Release.Service }}
{{- merge (include "slipstream.selector" . | fromYaml) $own .Values.commonLabels | toYaml }}
{{- end }}

{{/* An object's metadata. Takes a dict with the `root`, and with a `name`, `labels` and `annotations` if the object has its own. */}}
{{- define "slipstream.metadata" -}}
name: {{ default (include "slipstream.name" .root) .name | quote }}
namespace: {{ .root.Release.Namespace | quote }}
labels:
  {{- merge (dict) (default dict .labels) (include "slipstream.labels" .root | fromYaml) | toYaml | nindent 2 }}
{{- with merge (dict) (default dict .annotations) .root.Values.commonAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "slipstream.accountName" -}}
{{- $account := .Values.serviceAccount }}
{{- default (eq (toString $account.create) "false" | ternary "default" (include "slipstream.name" .)) $account.name }}
{{- end }}

{{/*
What becomes of the service account: "created", "foreign" if the chart would create it but somebody else's exists, or "".
A name without annotations means an existing account, unless `create` is set.
*/}}
{{- define "slipstream.account" -}}
{{- $account := .Values.serviceAccount }}
{{- if kindIs "bool" $account.create | ternary $account.create (or (empty $account.name) (not (empty $account.annotations))) }}
  {{- $existing := and $account.name (lookup "v1" "ServiceAccount" .Release.Namespace $account.name) }}
  {{- if and $existing (ne (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $existing) .Release.Name) }}foreign{{ else }}created{{ end }}
{{- end }}
{{- end }}

{{/* "true" if a mirror is started with flags, and so without the defaults of MirrorMaker's file. */}}
{{- define "slipstream.hasFlags" -}}
{{- if and (eq .Values.command "mirror") (eq .Values.mirror.defaults "slipstream") }}true{{ end }}
{{- end }}

{{/* The clusters that the command connects to, separated by blanks. */}}
{{- define "slipstream.sides" -}}
{{- if not (has "--check" .Values.extraArgs) }}
{{- get (dict "mirror" "source target" "backup" "source" "follow" "source" "restore" "target") .Values.command }}
{{- end }}
{{- end }}
