{{/*
Gives the default to each value that must have one. Every template includes this first.

Helm removes a key that is null, and `--reuse-values` omits the keys that an earlier chart lacked. Templates cannot read values.yaml,
so the defaults are repeated here. A value that is not listed, such as `resources`, is turned off by null.
*/}}
{{- define "quorate.defaults" -}}
{{- if and (kindIs "invalid" .Values.clusterDomain) (.Values.global).clusterDomain -}}
  {{- $_ := set .Values "clusterDomain" (include "quorate.liveClusterDomain" . | default .Values.global.clusterDomain) -}}
{{- end -}}
{{- include "quorate.fill" (list .Values (include "quorate.requiredValues" . | fromYaml)) -}}
{{- range $map := list .Values.podLabels .Values.podAnnotations .Values.nodeSelector .Values.service.annotations .Values.serviceAccount.annotations .Values.serviceMonitor.labels -}}
  {{- range $key, $value := $map -}}
    {{- if kindIs "invalid" $value }}{{ $_ := unset $map $key }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "quorate.requiredValues" -}}
replicas: 3
voters: 3
consensus: zab
updateStrategy: RollingUpdate
storage: { mode: memory, cacheMb: 256 }
image: { repository: quorate }
config: {}
joinSecret: { key: join-secret }
administrator: { key: password }
backup: { interval: 6h, retainCount: 12, size: 20Gi, alerts: true }
restore: {}
tls:
  client: { keyStoreKey: tls-combined.pem, trustStoreKey: ca.crt, clientAuth: need }
  quorum: { keyStoreKey: tls-combined.pem, trustStoreKey: ca.crt }
persistence: { size: 8Gi }
observers:
  autoscaling: { minReplicas: 1, maxReplicas: 5, metric: cpu, targetCPUUtilizationPercentage: 70, scaleDownStabilizationSeconds: 300 }
ports: { client: 2181, secureClient: 2281, quorum: 2888, election: 3888, admin: 8080 }
service: { type: ClusterIP, annotations: {} }
serviceAccount: { annotations: {} }
serviceMonitor: { labels: {} }
networkPolicy: { allowClients: true }
nodeSelector: {}
podAnnotations: {}
podLabels: {}
terminationGracePeriodSeconds: 3600
clusterDomain: cluster.local
{{- end -}}

{{/* Takes a list of a map and its defaults. Unlike `merge`, it keeps 0 and false. */}}
{{- define "quorate.fill" -}}
{{- $values := first . -}}
{{- range $key, $default := last . -}}
  {{- if kindIs "invalid" (index $values $key) -}}
    {{- $_ := set $values $key $default -}}
  {{- else if kindIs "map" $default -}}
    {{- include "quorate.fill" (list (index $values $key) $default) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
