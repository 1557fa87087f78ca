{{/* The metadata of an installed ConfigMap; empty for `helm template`. Takes a list of the release and the name. */}}
{{- define "slipstream.installed" -}}
{{- dig "metadata" dict (lookup "v1" "ConfigMap" (first .).Namespace (last .)) | toJson }}
{{- end }}

{{/*
The alias whose installed objects have only the release's name, or "".
The first release of the chart did not store the alias, so only the command tells which one it was.
*/}}
{{- define "slipstream.installedAlias" -}}
{{- $installed := include "slipstream.installed" (list .Release (include "slipstream.nameOf" (list .Release "slipstream"))) | fromJson }}
{{- if eq (dig "labels" "app.kubernetes.io/name" "" $installed) "slipstream" }}
  {{- $aliases := list }}
  {{- range .Release.SlipstreamCharts }}
    {{- if and (not .nameOverride) (eq (dig "labels" "app.kubernetes.io/component" "" $installed) .command)
               (eq (dig "annotations" "slipstream/alias" .alias $installed) .alias) }}
      {{- $aliases = append $aliases .alias }}
    {{- end }}
  {{- end }}
  {{- if gt (len $aliases) 1 }}
    {{- fail (printf "the installed %s may be %s; set nameOverride=slipstream for the alias that it is" .Release.Name (sortAlpha $aliases | join " or ")) }}
  {{- end }}
  {{- join "" $aliases }}
{{- end }}
{{- end }}

{{/*
The chart's own name. An alias replaces it if the parent has the chart several times, or can switch it with `enabled`.
Otherwise the names are those of the chart's first release, which ignored aliases. Installed objects keep their names in both
cases, because a claim or a role may depend on them.
*/}}
{{- define "slipstream.chartName" -}}
{{- $name := default .Chart.Name .Values.nameOverride }}
{{- if and (ne $name "slipstream") (not .Values.nameOverride) }}
  {{- $charts := default list .Release.SlipstreamCharts }}
  {{- $isTaken := false }}
  {{- range $charts }}{{ if eq (default .alias .nameOverride) "slipstream" }}{{ $isTaken = true }}{{ end }}{{ end }}
  {{- $own := include "slipstream.installed" (list .Release (include "slipstream.nameOf" (list .Release $name))) | fromJson }}
  {{- if not (or $isTaken (eq (dig "labels" "app.kubernetes.io/name" "" $own) $name)) }}
    {{- $isAlone := and (eq (len $charts) 1) (not (hasKey .Values "enabled")) (not .Values.fullnameOverride) }}
    {{- if or $isAlone (eq (include "slipstream.installedAlias" .) $name) }}{{ $name = "slipstream" }}{{ end }}
  {{- end }}
{{- end }}
{{- $name }}
{{- end }}

{{/*
Takes a list of the release and the chart's name.
A StatefulSet's name has at most 52 characters. The release's name is shortened first, so that two aliases stay apart.
*/}}
{{- define "slipstream.nameOf" -}}
{{- $suffix := eq (last .) "slipstream" | ternary "" (print "-" (lower (last .) | trunc 30)) }}
{{- print ((first .).Name | trunc (int (sub 52 (len $suffix))) | trimSuffix "-") $suffix | trimSuffix "-" }}
{{- end }}

{{- define "slipstream.name" -}}
{{- $name := include "slipstream.nameOf" (list .Release (include "slipstream.chartName" .)) }}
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
