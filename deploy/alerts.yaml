# Rules for the metrics of `perennial check -o prometheus` (docs/guides/monitoring.md). The first two match the rules of x509-certificate-exporter.
groups:
  - name: perennial
    rules:
      - alert: CertificateRenewal
        expr: (x509_cert_not_after - time()) < 28 * 86400 and (x509_cert_not_after - time()) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.subject_CN }} on {{ $labels.node }} expires in {{ $value | humanizeDuration }}"
          description: "{{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}. To see how to renew it, run: perennial check"
      - alert: CertificateExpiration
        expr: (x509_cert_not_after - time()) < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.subject_CN }} on {{ $labels.node }} has expired or expires in less than 14 days"
          description: "{{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}. To renew it, run: perennial renew. For a CA or an externally managed certificate, run: perennial check"
      - alert: MspiderHostedKubeAPICertExpiration
        expr: (x509_cert_not_after{secret_name=~".+-(kube-certs|etcd-certs|apiserver-admin-kubeconfig)"} - time()) < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Secret {{ $labels.secret_name }} of hosted mesh {{ $labels.node }} has a certificate that has expired or expires in less than 14 days"
          description: "The mesh stops working when the certificate expires. To renew it, run: perennial renew --profile hosted-mesh --set mesh={{ $labels.node }}"
      - alert: PerennialFinding
        expr: perennial_findings{severity="critical"} > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "Critical finding {{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} in cluster {{ $labels.cluster }}"
          description: "For details and next steps, run: perennial check"
      - alert: PerennialCheckStale
        expr: time() - perennial_check_timestamp_seconds > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Cluster {{ $labels.cluster }} has not been checked for two days, so its certificates are not monitored"
          description: "To see the cause, run: perennial check"
      - alert: PerennialCheckAbsent
        expr: absent(perennial_check_timestamp_seconds)
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "No certificates are monitored: no check is running, or Prometheus is not receiving the metrics"
          description: "If you use the timer, run: systemctl --no-pager status perennial-check.timer perennial-check. If you use the daemon, run: journalctl -u perennial -n 50 --no-pager"
      - alert: PerennialClusterUnread
        expr: perennial_cluster_file_up == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Failed to check the cluster in {{ $labels.path }}, so its certificates are not monitored"
          description: "To see the cause, run: perennial check -f {{ $labels.path }}"
      - alert: PerennialCopiesDiffer
        expr: perennial_findings{code=~"replica-differs|outlives-authority"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "Finding {{ $labels.code }} on {{ $labels.node }} in cluster {{ $labels.cluster }}"
          description: "A copy is out of date, or a certificate expires after its CA. For details and next steps, run: perennial check"
