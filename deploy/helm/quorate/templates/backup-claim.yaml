{{- include "quorate.defaults" . -}}
{{- if and (include "quorate.hasBackupVolume" .) (not .Values.backup.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "quorate.metadata" (list . "-backup") | nindent 2 }}
  annotations:
    # The backups must outlive the release.
    helm.sh/resource-policy: keep
spec:
  # Any pod may be the one that takes the backups.
  accessModes: [ReadWriteMany]
  {{- with .Values.backup.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests:
      storage: {{ quote .Values.backup.size }}
{{- end }}
