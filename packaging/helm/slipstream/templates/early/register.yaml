{{- /*
Renders nothing. Adds this chart to a list of all its aliases under one parent, which slipstream.chartName reads.
All charts of a release share .Release, and Helm renders deeper folders first, so the list is complete before any name is needed.
*/}}
{{- $own := dict "alias" .Chart.Name "command" .Values.command "nameOverride" .Values.nameOverride }}
{{- $_ := set .Release "SlipstreamCharts" (append (default list .Release.SlipstreamCharts) $own) }}
