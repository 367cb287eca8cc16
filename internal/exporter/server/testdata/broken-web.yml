tls_server_config:
  cert_fil: nothing.pem
