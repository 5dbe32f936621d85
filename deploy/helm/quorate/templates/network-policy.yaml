{{- include "quorate.defaults" . -}}
{{- /* Policies add up, so adding this one could open ports that the user's own have closed, and removing it could cut the peers off. */}}
{{- $isUnset := kindIs "invalid" .Values.networkPolicy.enabled }}
{{- $live := and $isUnset .Release.IsUpgrade (lookup "networking.k8s.io/v1" "NetworkPolicy" .Release.Namespace (include "quorate.name" .)) }}
{{- $isInstalled := $live | default dict | dig "metadata" "labels" "helm.sh/chart" "" | regexMatch (printf "^%s-\\d" .Chart.Name) }}
{{- if or .Values.networkPolicy.enabled $isInstalled (and $isUnset (not .Values.networkPolicy.allowClients)) }}
{{- $pods := dict "matchLabels" (include "quorate.selector" . | fromYaml) | toJson }}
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
  podSelector: {{ $pods }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {{ $pods }}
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
