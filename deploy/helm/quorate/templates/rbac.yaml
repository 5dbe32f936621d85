{{- include "quorate.defaults" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
# A server that stops reads its StatefulSet to recognize a scale-down or a rollout, and the other servers' pods to see which are ready.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets, statefulsets/scale]
    resourceNames: [{{ include "quorate.name" . | quote }}]
    verbs: [get]
  - apiGroups: ['']
    resources: [pods]
    # Up to the maximum of `replicas`, because `kubectl scale` does not update this role.
    resourceNames: [{{ range until 100 }}{{ include "quorate.name" $ }}-{{ . }}, {{ end }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "quorate.metadata" (list . "") | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "quorate.name" . | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "quorate.name" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
