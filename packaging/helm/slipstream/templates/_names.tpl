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
  {{- if not (or $isTaken (eq (dig "labels" "app.kubernetes.io/name" "" $own) (include "slipstream.shortened" (list $name 63)))) }}
    {{- $isAlone := and (eq (len $charts) 1) (not (hasKey .Values "enabled")) (not .Values.fullnameOverride) }}
    {{- if or $isAlone (eq (include "slipstream.installedAlias" .) $name) }}{{ $name = "slipstream" }}{{ end }}
  {{- end }}
{{- end }}
{{- $name }}
{{- end }}

{{/* Takes a list of a name and its greatest length. A longer name is truncated, and ends with a hash of 6 digits. */}}
{{- define "slipstream.shortened" -}}
{{- $name := first . }}
{{- if gt (len $name) (last .) }}{{ trunc (int (sub (last .) 7)) $name }}-{{ sha256sum $name | trunc 6 }}{{ else }}{{ $name }}{{ end }}
{{- end }}

{{/*
Takes a list of the release and the chart's name. A StatefulSet's name has at most 52 characters.
A name that is too long or has illegal characters gets a hash. The release's name alone gets none, as in the chart's first release.
*/}}
{{- define "slipstream.nameOf" -}}
{{- $release := (first .).Name }}
{{- $whole := print $release "-" (lower (last .)) }}
{{- $legal := regexReplaceAll "[^a-z0-9-]" (lower (last .)) "-" | trimAll "-" }}
{{- if eq (last .) "slipstream" }}
  {{- $release | trunc 52 | trimSuffix "-" }}
{{- else if and (le (len $whole) 52) (eq $legal (lower (last .))) }}
  {{- $whole }}
{{- else }}
  {{- $suffix := print "-" (trunc 30 $legal | trimSuffix "-") "-" (sha256sum $whole | trunc 6) }}
  {{- print ($release | trunc (int (sub 52 (len $suffix))) | trimSuffix "-") $suffix }}
{{- end }}
{{- end }}

{{- define "slipstream.name" -}}
{{- $name := include "slipstream.nameOf" (list .Release (include "slipstream.chartName" .)) }}
{{- include "slipstream.shortened" (list (default $name .Values.fullnameOverride) 52) | trimSuffix "-" }}
{{- end }}

{{/* The name of the CronJob that checks a backup, or "" if the release has none. */}}
{{- define "slipstream.checkName" -}}
{{- if and (eq .Values.command "backup") .Values.backup.check.schedule }}
  {{- include "slipstream.shortened" (list (include "slipstream.name" .) 46) }}-check
{{- end }}
{{- end }}

{{- define "slipstream.selector" -}}
app.kubernetes.io/name: {{ include "slipstream.shortened" (list (print (include "slipstream.chartName" .) (empty .IsCheck | ternary "" "-check")) 63) }}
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
