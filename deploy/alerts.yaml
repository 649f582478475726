# Rules for the metrics of `perennial check -o prometheus` (docs/guides/monitoring.md). The first two are those of x509-certificate-exporter.
groups:
  - name: perennial
    rules:
      - alert: CertificateRenewal
        expr: (x509_cert_not_after - time()) < 28 * 86400 and (x509_cert_not_after - time()) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.subject_CN }} on {{ $labels.node }} ends in {{ $value | humanizeDuration }}"
          description: "{{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}. How it is renewed: perennial check"
      - alert: CertificateExpiration
        expr: (x509_cert_not_after - time()) < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.subject_CN }} on {{ $labels.node }} ends in less than 14 days, or has ended"
          description: "{{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}. Renew it: perennial renew. For a CA, and for what others renew: perennial check"
      - alert: MspiderHostedKubeAPICertExpiration
        expr: (x509_cert_not_after{secret_name=~".+-(kube-certs|etcd-certs|apiserver-admin-kubeconfig)"} - time()) < 14 * 86400
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "the hosted mesh {{ $labels.node }} stops with {{ $labels.secret_name }}"
          description: "perennial renew --profile hosted-mesh --set mesh={{ $labels.node }}"
      - alert: PerennialFinding
        expr: perennial_findings{severity="critical"} > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} of {{ $labels.cluster }}"
          description: "perennial check says where and what to do"
      - alert: PerennialCheckStale
        expr: time() - perennial_check_timestamp_seconds > 2 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "no check of {{ $labels.cluster }} for two days: its dates are not watched"
          description: "what is in its way is said by perennial check"
      - alert: PerennialCheckAbsent
        expr: absent(perennial_check_timestamp_seconds)
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "no certificate is watched: nothing looks at them, or Prometheus does not get the metrics"
          description: "where perennial check has a timer: systemctl --no-pager status perennial-check.timer perennial-check; where the daemon runs: journalctl -u perennial -n 50 --no-pager"
      - alert: PerennialClusterUnread
        expr: perennial_cluster_file_up == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.path }} gave no answer: the dates of its cluster are not watched"
          description: "perennial check -f {{ $labels.path }} says why"
      - alert: PerennialCopiesDiffer
        expr: perennial_findings{code=~"replica-differs|outlives-authority"} > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.code }} on {{ $labels.node }} of {{ $labels.cluster }}"
          description: "A copy was missed, or a certificate ends after its CA. perennial check says where and what to do"
