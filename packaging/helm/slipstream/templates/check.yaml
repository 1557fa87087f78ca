{{- /* The scheduled check of a backup is a `restore --check` with the backup's store and service account. */}}
{{- $name := include "slipstream.checkName" . }}
{{- if $name }}
{{- $values := deepCopy .Values }}
{{- $_ := set $values "command" "restore" }}
{{- $_ := set $values "nameOverride" (include "slipstream.chartName" .) }}
{{- $_ := set $values "fullnameOverride" $name }}
{{- $_ := set $values "serviceAccount" (dict "name" (include "slipstream.accountName" .)) }}
{{- $_ := set $values "extraArgs" (prepend .Values.backup.check.extraArgs "--check") }}
{{- if and .Values.backup.check.maxAge (not (include "slipstream.isInExtraArgs" (list $values "max-age"))) }}
  {{- $_ := set $values "extraArgs" (append $values.extraArgs (print "--max-age=" .Values.backup.check.maxAge)) }}
{{- end }}
{{- $daily := `^(@(daily|midnight|hourly)|@every +((1?\d|2[0-4])h|\d{1,3}m)|((CRON_)?TZ=\S+ +)?\S+ +\S+( +[*?](/1)?){3})$` }}
{{- if and (include "slipstream.isInExtraArgs" (list $values "scrub")) (not (regexMatch $daily (trim .Values.backup.check.schedule))) }}
  {{- fail "--scrub reads only today's share of the backup, so backup.check.schedule must be daily; end it with * * *, as in \"0 3 * * *\"" }}
{{- end }}
{{- $_ := set $values.restore "at" "" }}
{{- range list "topics" "excludeTopics" "groups" "sidecars" }}{{ $_ := set $values . list }}{{ end }}
{{- /* `restore` fails for each name that the restore point lacks, and .* keeps the other topics in the check. */}}
{{- $named := include "slipstream.namedTopics" . }}
{{- if and $named (not (include "slipstream.checkHasTopics" .)) }}
  {{- $_ := set $values "topics" (list $named ".*") }}
{{- end }}
{{- $_ := set $values "settings" dict }}
{{- range $key, $value := mergeOverwrite (deepCopy .Values.settings) (include "slipstream.backupArgs" . | fromJson) }}
  {{- if regexMatch "^(s3\\.|key\\.file$|to$)" $key }}{{ $_ := set $values.settings $key $value }}{{ end }}
{{- end }}
{{- if .Values.volume.existingClaim }}
  {{- /* Only pods on the backup's node can mount a ReadWriteOnce claim. */}}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "slipstream.selector" . | fromYaml)) }}
  {{- $near := dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term)) }}
  {{- $_ := set $values "affinity" (merge (default dict $values.affinity) (dict "podAffinity" $near)) }}
{{- end }}
{{- $check := dict "Values" $values "Release" .Release "Chart" .Chart "IsCheck" true }}
{{- include "slipstream.configMap" $check }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "slipstream.metadata" (dict "root" $check) | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.check.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0  # each try downloads the whole restore point
      activeDeadlineSeconds: {{ int .Values.backup.check.activeDeadlineSeconds }}
      template:
        {{- include "slipstream.pod" $check | nindent 8 }}
{{- end }}
