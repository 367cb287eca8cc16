# The certificate of each node's web interface and API.
groups:
  - name: quorate-node-certificates
    interval: 1m
    rules:
      - record: quorate:node_certificate_left:seconds
        expr: min by (cluster, node) (quorate_node_certificate_expiry_timestamp_seconds) - time()

      # The value is the time that is left, and 1 for a certificate that has expired.
      - alert: NodeCertificateExpires
        fault: clamp_min(quorate:node_certificate_left:seconds < $threshold(NodeCertificateExpires, quorate:node_certificate_left:seconds) * 86400, 1)
        recorded_as: quorate:node_certificate_expires:seen
        healthy: $held() and quorate:node_certificate_left:seconds
        hold: 1d
        for: 15m # the exporter reads a renewed certificate within that time
        threshold: {min: 1, max: 90, meaning: 'time that is left, in days'}
        severity: warning
        about: [node]
        short: A certificate expires soon
        title: 'The certificate of node {{ $labels.node }} {{ if eq $value 1.0 }}has expired{{ else }}expires soon{{ end }}'
        end: the certificate of node {{ $labels.node }} no longer expires soon
        description: >-
          {{ if gt $value 1.0 }}It expires in {{ $value | humanizeDuration }}. {{ end }}Browsers and clients of the API refuse an expired
          certificate.
