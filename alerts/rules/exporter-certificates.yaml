# Generated from alerts/source in the repository of Quorate. Do not edit.

# The certificate of each node's web interface and API.
groups:
  - name: quorate-node-certificates
    interval: 1m
    rules:
      - record: quorate:node_certificate_left:seconds
        expr: min by (cluster, node) (quorate_node_certificate_expiry_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}) - time()

      # The fault that NodeCertificateExpires reports.
      - record: quorate:node_certificate_expires:seen
        expr: clamp_min(quorate:node_certificate_left:seconds < 14 * 86400, 1)

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NodeCertificateExpires reads the last value.
      - record: quorate:node_certificate_expires:lasting
        expr: |-
          group without () (quorate:node_certificate_expires:seen and present_over_time(quorate:node_certificate_expires:seen[2m15s])) and quorate:node_certificate_expires:seen offset 7m30s and quorate:node_certificate_expires:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:node_certificate_expires:lasting[2h]) or last_over_time(quorate:node_certificate_expires:lasting:last_1d[2h])) > 0) and quorate:node_certificate_left:seconds
          ) unless (quorate:node_certificate_expires:seen and present_over_time(quorate:node_certificate_expires:seen[2m15s]))

      # The value is the time that is left, and 1 for a certificate that has expired.
      - alert: NodeCertificateExpires
        expr: |-
          quorate:node_certificate_expires:seen and present_over_time(quorate:node_certificate_expires:seen[2m15s])
          or 0 * ((last_over_time(quorate:node_certificate_expires:lasting[2h]) or last_over_time(quorate:node_certificate_expires:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # the exporter reads a renewed certificate within that time
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: '{{ if gt $value 1.0 }}It expires in {{ $value | humanizeDuration }}. {{ end }}Browsers and clients of the API refuse an expired certificate.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCertificateExpires.md
          summary: The certificate of node {{ $labels.node }} {{ if eq $value 1.0 }}has expired{{ else }}expires soon{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-exporter-certificates-last-known
    interval: 4m
    rules:
      - record: quorate:node_certificate_expires:lasting:last_1d
        expr: last_over_time(quorate:node_certificate_expires:lasting[22h])
