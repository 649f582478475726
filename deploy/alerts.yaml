# Rules for the metrics of `perennial check -o prometheus` (docs/guides/monitoring.md). The first two have the names and thresholds of the rules of x509-certificate-exporter.
groups:
  - name: perennial
    rules:
      - alert: CertificateRenewal
        expr: x509_cert_not_after - time() < 28 * 86400 >= 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Certificate {{ $labels.subject_CN }} on {{ $labels.node }} in cluster {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}"
          description: "Location: {{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}\nTo list the certificates and see how to renew them, run:\nperennial check"
      - alert: CertificateExpiration
        expr: x509_cert_not_after - time() < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Certificate {{ $labels.subject_CN }} on {{ $labels.node }} in cluster {{ $labels.cluster }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}"
          description: "Location: {{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}\nTo list the certificates and see how to renew them, run:\nperennial check"
      - alert: MspiderHostedKubeAPICertExpiration
        expr: x509_cert_not_after{secret_name=~".+-(kube-certs|etcd-certs|apiserver-admin-kubeconfig)"} - time() < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "A certificate in Secret {{ $labels.secret_name }} of hosted mesh {{ $labels.node }} has expired or expires in less than 14 days"
          description: "The mesh stops working when the certificate expires. To renew it, run:\nperennial renew --profile hosted-mesh --set mesh={{ $labels.node }}"
      - alert: PerennialFinding
        expr: perennial_findings{severity="critical"} > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Critical finding {{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} in cluster {{ $labels.cluster }}"
          description: "For details and next steps, run:\nperennial check"
      - alert: PerennialCopiesDiffer
        expr: perennial_findings{code=~"replica-differs|outlives-authority",severity!="critical"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Finding {{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} in cluster {{ $labels.cluster }}"
          description: "A copy is out of date, or a certificate expires after its CA.\nFor details and next steps, run:\nperennial check"
      - alert: PerennialCheckStale
        expr: time() - max by (cluster, instance) (perennial_check_timestamp_seconds) > 2 * 86400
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
