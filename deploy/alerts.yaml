# Rules for the metrics of `perennial check -o prometheus` and of the renewal timer (docs/guides/monitoring.md). The first two have the names and thresholds of the rules of x509-certificate-exporter.
groups:
  - name: perennial
    rules:
      - alert: CertificateRenewal
        expr: x509_cert_not_after{found_in=""} - time() < 28 * 86400 >= 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Certificate {{ $labels.subject_CN }} on {{ $labels.node }} in cluster {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}"
          description: "Location: {{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}\nTo list the certificates and see how to renew them, run:\nperennial check"
      - alert: CertificateExpiration
        expr: x509_cert_not_after{found_in=""} - time() < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Certificate {{ $labels.subject_CN }} on {{ $labels.node }} in cluster {{ $labels.cluster }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}"
          description: "Location: {{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}\nTo list the certificates and see how to renew them, run:\nperennial check"
      - alert: MspiderHostedKubeAPICertExpiration
        expr: x509_cert_not_after{secret_name=~".+-(kube-certs|etcd-certs|apiserver-admin-kubeconfig)",found_in=""} - time() < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "A certificate in Secret {{ $labels.secret_name }} of hosted mesh {{ $labels.node }} has expired or expires in less than 14 days"
          description: "The mesh stops working when the certificate expires. To renew it, run:\nperennial renew --profile hosted-mesh --set mesh={{ $labels.node }}"
      - alert: PerennialBackendFailing
        expr: max by (cluster, instance, backend) (perennial_caller_failing{effect!~"none|policy-skipped"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Requests fail in cluster {{ $labels.cluster }}, because the API server cannot call the webhook or aggregated API at {{ $labels.backend }}"
          description: "For details and next steps, run:\nperennial verify"
      - alert: PerennialWebhookSkipped
        expr: max by (cluster, instance, backend) (perennial_caller_failing{effect="policy-skipped"}) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The API server of cluster {{ $labels.cluster }} cannot call the webhook at {{ $labels.backend }}, and admits requests without it"
          description: "For details and next steps, run:\nperennial verify"
      - alert: PerennialBackendRenewal
        expr: min by (cluster, instance, backend) (perennial_caller_not_after_timestamp_seconds) - time() < 28 * 86400 >= 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A certificate of the webhook or aggregated API at {{ $labels.backend }} in cluster {{ $labels.cluster }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}"
          description: "For details and next steps, run:\nperennial verify"
      - alert: PerennialBackendExpiration
        expr: min by (cluster, instance, backend) (perennial_caller_not_after_timestamp_seconds) - time() < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "A certificate of the webhook or aggregated API at {{ $labels.backend }} in cluster {{ $labels.cluster }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}"
          description: "For details and next steps, run:\nperennial verify"
      - alert: PerennialInClusterCertificateRenewal
        expr: x509_cert_not_after{found_in!~"|ca-bundle"} - time() < 28 * 86400 >= 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Certificate {{ $labels.subject_CN }} in cluster {{ $labels.cluster }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}"
          description: "Location: {{ if $labels.secret_name }}secret/{{ $labels.secret_namespace }}/{{ $labels.secret_name }}{{ else if $labels.configmap_name }}configmap/{{ $labels.configmap_namespace }}/{{ $labels.configmap_name }}{{ else }}{{ or $labels.filepath $labels.found_in }}{{ end }}\nFor details and next steps, run:\nperennial verify"
      - alert: PerennialInClusterCertificateExpiration
        expr: x509_cert_not_after{found_in!~"|ca-bundle"} - time() < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Certificate {{ $labels.subject_CN }} in cluster {{ $labels.cluster }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}"
          description: "Location: {{ if $labels.secret_name }}secret/{{ $labels.secret_namespace }}/{{ $labels.secret_name }}{{ else if $labels.configmap_name }}configmap/{{ $labels.configmap_namespace }}/{{ $labels.configmap_name }}{{ else }}{{ or $labels.filepath $labels.found_in }}{{ end }}\nFor details and next steps, run:\nperennial verify"
      - alert: PerennialFinding
        expr: perennial_findings{severity="critical"} > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Critical finding {{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} in cluster {{ $labels.cluster }}"
          description: "For details and next steps, run:\nperennial check"
      - alert: PerennialRotationOpen
        expr: max by (cluster, instance) (perennial_findings{code="rotation-open"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A key rotation in cluster {{ $labels.cluster }} is not finished"
          description: "To see its stage and what still depends on the old keys, run:\nperennial rotate status"
      - alert: PerennialCopiesDiffer
        expr: perennial_findings{code=~"replica-differs|outlives-authority",severity!="critical"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Finding {{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} in cluster {{ $labels.cluster }}"
          description: "A copy is out of date, or a certificate expires after its CA.\nFor details and next steps, run:\nperennial check"
      - alert: PerennialCheckStale
        expr: time() - perennial_check_timestamp_seconds > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} has not been checked for two days, so its certificates are not monitored"
          description: "To see the cause, run:\nperennial check"
      - alert: PerennialCheckAbsent
        expr: absent(perennial_check_timestamp_seconds)
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "No certificates are monitored: no check is running, or Prometheus is not receiving the metrics"
          description: "If you use the timer, run:\nsystemctl --no-pager status perennial-check.timer perennial-check\nIf you use the daemon, run:\njournalctl -u perennial -n 50 --no-pager"
      - alert: PerennialClusterUnread
        expr: perennial_cluster_file_up == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Failed to check the cluster in {{ $labels.path }}, so its certificates are not monitored"
          description: "To see the cause, run:\nperennial check -f '{{ reReplaceAll \"'\" \"'\\\\''\" $labels.path }}'"
      - alert: PerennialPartlyChecked
        expr: perennial_coverage_gaps{required="true"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} is only partly checked, so an expired certificate may go unnoticed"
          description: "To see the cause, run:\nperennial check"
      - alert: PerennialTimerFailed
        expr: perennial_timer_exit_code != 0 != 3
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The automatic renewal on {{ $labels.instance }} failed with exit code {{ $value }}"
          description: "To see the cause and the next step, run on that node:\njournalctl -u perennial-renew -n 50 --no-pager"
      - alert: PerennialTimerIncomplete
        expr: perennial_timer_exit_code == 3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The automatic renewal on {{ $labels.instance }} skipped a certificate, a CA or a copy that needs attention"
          description: "To see the cause and the next step, run on that node:\njournalctl -u perennial-renew -n 50 --no-pager"
      - alert: PerennialTimerStalled
        expr: time() - perennial_timer_started_timestamp_seconds > 2 * 86400 or (time() - perennial_timer_started_timestamp_seconds > 3 * 3600 and perennial_timer_running == 1)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The automatic renewal on {{ $labels.instance }} has not started for two days, or has not finished in three hours"
          description: "To see the state of the timer, run on that node:\nsystemctl --no-pager status perennial-renew.timer\nTo see the cause and the next step, run on that node:\njournalctl -u perennial-renew -n 50 --no-pager"
