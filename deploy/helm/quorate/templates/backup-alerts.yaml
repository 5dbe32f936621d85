{{- include "quorate.defaults" . -}}
{{- if and .Values.serviceMonitor.enabled .Values.backup.enabled .Values.backup.alerts }}
{{- $metadata := include "quorate.metadata" (list . "-backup") | fromYaml }}
{{- $_ := mergeOverwrite $metadata.labels .Values.serviceMonitor.labels }}
{{- $own := printf "{namespace=%q,job=\"%s-headless\"}" .Release.Namespace (include "quorate.name" .) }}
{{- $ensemble := "{{ with $labels.namespace }}{{ . }}/{{ end }}{{ $labels.job }}" }}
# The backup alerts of deploy/prometheus/alerts.yml, for this release only.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  groups:
    - name: quorate-backup
      rules:
        - alert: QuorateBackupFailing
          expr: max by (namespace, job) (quorate_backup_failing{{ $own }} unless on (namespace, job, instance) quorate_has_quorum{{ $own }} == 0) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: '{{ $ensemble }} cannot take, extend or remove backups. Look for BACKUP_FAILED in the logs of its servers.'
        - alert: QuorateBackupOverdue
          expr: min by (namespace, job) (quorate_backup_age_seconds{{ $own }}) > 2 * max by (namespace, job) (quorate_backup_interval_seconds{{ $own }}) + 600
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: '{{ $ensemble }} has missed two backups. Look for BACKUP_FAILED in the logs of its servers.'
        - alert: QuorateBackupLogsStale
          expr: min by (namespace, job) (quorate_backup_log_age_seconds{{ $own }}) > 600
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: 'A restore of {{ $ensemble }} would lose over 10 minutes of writes. Look for BACKUP_FAILED in the logs of its servers.'
{{- end }}
