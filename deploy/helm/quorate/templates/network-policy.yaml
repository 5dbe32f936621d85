{{- include "quorate.defaults" . -}}
{{- $isEnabled := .Values.networkPolicy.enabled }}
{{- /* Policies add up, so adding this one could open ports that the user's own have closed. */}}
{{- if kindIs "invalid" $isEnabled }}
  {{- $isEnabled = or .Release.IsInstall (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace (include "quorate.name" .)) }}
{{- end }}
{{- if $isEnabled }}
{{- $peerPorts := list (int .Values.ports.quorum) (int .Values.ports.election) }}
{{- range $key := list "observerMasterPort" "zookeeper.observerMasterPort" }}
  {{- with get $.Values.config $key | int }}{{ $peerPorts = append $peerPorts . }}{{ end }}
{{- end }}
{{- /* Helm sorts only strings, so the numbers get the same length. */}}
{{- $ends := list "65536" }}
{{- range $peerPorts }}{{ $ends = append $ends (printf "%05d" .) }}{{ end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "quorate.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "quorate.selector" . | nindent 14 }}
    {{- if .Values.networkPolicy.allowClients }}
    # The known ports are also listed singly, for network plugins that ignore endPort.
    - ports:
        {{- range include "quorate.clientPorts" . | fromYaml }}
        - port: {{ . }}
        {{- end }}
        - port: {{ .Values.ports.admin }}
        {{- $first := 1 }}
        {{- range sortAlpha $ends }}
        {{- if lt $first (atoi .) }}
        - { port: {{ $first }}, endPort: {{ sub (atoi .) 1 }} }
        {{- end }}
        {{- $first = add1 (atoi .) }}
        {{- end }}
    {{- end }}
{{- end }}
