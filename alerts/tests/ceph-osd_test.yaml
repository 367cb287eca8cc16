# Copies of three exporters, of one, and of two clusters must all give one alert a fault.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-osd.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-recording, ceph-osd, ceph-space, ceph-growth]
tests:
  - name: 'an OSD is down and stays a worry when it is marked out'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_in{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x15 0x45'}
      - {series: 'ceph_osd_in{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1x15 0x45'}
      - {series: 'ceph_osd_in{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1x15 0x45'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CephOSDDown
        exp_alerts: []
      - eval_time: 12m
        alertname: CephOSDDown
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, ceph_daemon: 'osd.0', node: pve1}
            exp_annotations:
              summary: 'osd.0 is down'
              description: 'osd.0 on pve1 is down. Other OSDs of this node are up.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDown.md
      - eval_time: 60m
        alertname: CephOSDHostDown
        exp_alerts: []
      - eval_time: 60m
        alertname: CephOSDFlapping
        exp_alerts: []
    promql_expr_test:
      - eval_time: 60m
        expr: 'ALERTS{alertname="CephOSDDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephOSDDown", alertstate="firing", severity="warning", subject="ceph", ceph_daemon="osd.0", node="pve1"}', value: 1}
  - name: 'a host is down with both of its OSDs, in one of two clusters'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.4"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.4"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.5"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_up{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.5"}', values: '1x5 0x55'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CephOSDHostDown
        exp_alerts: []
      - eval_time: 12m
        alertname: CephOSDHostDown
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, cluster: east, node: pve3}
            exp_annotations:
              summary: 'All OSDs of pve3 are down (east)'
              description: 'All OSDs of pve3 are down (number: 2). The data on them has one copy less.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDHostDown.md
      - eval_time: 60m
        alertname: CephOSDDown
        exp_alerts: []
  - name: 'an OSD is down on one host and another host is down, told by one exporter'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '0x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '0x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '0x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
    promql_expr_test:
      - eval_time: 30m
        expr: 'ALERTS{alertname="CephOSDDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephOSDDown", alertstate="firing", severity="warning", subject="ceph", ceph_daemon="osd.0", node="pve1"}', value: 1}
      - eval_time: 30m
        expr: 'ALERTS{alertname="CephOSDHostDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephOSDHostDown", alertstate="firing", severity="warning", subject="ceph", node="pve3"}', value: 1}
      - {eval_time: 30m, expr: 'max(quorate:osd_host_down:seen{node="pve3"})', exp_samples: [{labels: '{}', value: 2}]}
  - name: 'OSDs are restarted host by host for an update'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x5 0x2 1x55'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x5 0x2 1x55'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x15 0x2 1x45'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x15 0x2 1x45'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x25 0x2 1x35'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x25 0x2 1x35'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 7m
        alertname: CephOSDDown
        exp_alerts: []
      - eval_time: 7m
        alertname: CephOSDHostDown
        exp_alerts: []
      - eval_time: 7m
        alertname: CephOSDFlapping
        exp_alerts: []
      - eval_time: 17m
        alertname: CephOSDDown
        exp_alerts: []
      - eval_time: 17m
        alertname: CephOSDHostDown
        exp_alerts: []
      - eval_time: 17m
        alertname: CephOSDFlapping
        exp_alerts: []
      - eval_time: 27m
        alertname: CephOSDDown
        exp_alerts: []
      - eval_time: 27m
        alertname: CephOSDHostDown
        exp_alerts: []
      - eval_time: 27m
        alertname: CephOSDFlapping
        exp_alerts: []
      - eval_time: 50m
        alertname: CephOSDDown
        exp_alerts: []
      - eval_time: 50m
        alertname: CephOSDHostDown
        exp_alerts: []
      - eval_time: 50m
        alertname: CephOSDFlapping
        exp_alerts: []
  - name: 'an OSD that never started has no host'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '0x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.5"}', values: '0x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.5"}', values: '0x60'}
    alert_rule_test:
      # Only in the text: no host is named.
      - eval_time: 30m
        alertname: CephOSDDown
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, ceph_daemon: 'osd.5'}
            exp_annotations:
              summary: 'osd.5 is down'
              description: 'osd.5 is down.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDown.md
      - eval_time: 30m
        alertname: CephOSDHostDown
        exp_alerts: []
  - name: 'an OSD flaps'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x5 0 1 1 0 1 1 0 1 1x50'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1x5 0 1 1 0 1 1 0 1 1x50'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1x5 0 1 1 0 1 1 0 1 1x50'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CephOSDFlapping
        exp_alerts: []
      - eval_time: 16m
        alertname: CephOSDFlapping
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, ceph_daemon: 'osd.2', node: pve2}
            exp_annotations:
              summary: 'osd.2 repeatedly goes down and comes back'
              description: 'osd.2 on pve2 changed between up and down 6 times in 30 minutes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFlapping.md
      - eval_time: 14m
        alertname: CephOSDDown
        exp_alerts: []
      - eval_time: 50m
        alertname: CephOSDFlapping
        exp_alerts: []
  - name: 'an OSD is updated and its host rebooted'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x5 0 1x5 0 0 0 1x50'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CephOSDFlapping
        exp_alerts: []
      - eval_time: 40m
        alertname: CephOSDFlapping
        exp_alerts: []
  - name: 'a disk is slow'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '2x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '2x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '2x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '4x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '4x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '4x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '180x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.3"}', values: '180x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.3"}', values: '180x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.4"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.4"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.5"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.5"}', values: '3x60'}
    alert_rule_test:
      - eval_time: 14m
        alertname: CephOSDSlow
        exp_alerts: []
      - eval_time: 17m
        alertname: CephOSDSlow
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, ceph_daemon: 'osd.3', node: pve2, device_class: ssd}
            exp_annotations:
              summary: 'osd.3 is much slower than other OSDs'
              description: 'osd.3 on pve2 needs 180 ms for a write, more than five times as long as other OSDs of class ssd. It slows down guests.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDSlow.md
  - name: 'all disks are equally slow, as HDDs are'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="hdd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="hdd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="hdd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="hdd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="hdd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="hdd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '45x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '60x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '44x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '80x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '50x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '48x60'}
    alert_rule_test:
      - eval_time: 60m
        alertname: CephOSDSlow
        exp_alerts: []
  - name: 'a disk is slow for the minutes of a deep scrub'
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.1",public_addr="10.0.0.1",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3",hostname="pve2",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.2",public_addr="10.0.0.2",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5",hostname="pve3",device_class="ssd",back_iface="",front_iface="",cluster_addr="10.0.1.3",public_addr="10.0.0.3",objectstore="bluestore",ceph_version="ceph version 18.2.7"}', values: '1x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '2x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '4x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.3"}', values: '3x10 80x6 3x44'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.4"}', values: '3x60'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.5"}', values: '3x60'}
    alert_rule_test:
      - eval_time: 16m
        alertname: CephOSDSlow
        exp_alerts: []
      - eval_time: 20m
        alertname: CephOSDSlow
        exp_alerts: []
      - eval_time: 30m
        alertname: CephOSDSlow
        exp_alerts: []
  - name: 'an OSD is full and so are its pools, in one of two clusters'
    interval: 1m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{cluster="east",job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '9.6e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '9.6e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '9.6e11x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="east",job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_pool_metadata{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_stored{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_quota_bytes{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_objects{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_quota_objects{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_percent_used{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1x100'}
      - {series: 'ceph_pool_percent_used{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1x100'}
      - {series: 'ceph_pool_percent_used{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1e11x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1e11x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{cluster="west",job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1e11x100'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve1:9221",name="OSD_FULL",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve2:9221",name="OSD_FULL",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve3:9221",name="OSD_FULL",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve1:9221",name="POOL_FULL",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve2:9221",name="POOL_FULL",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve3:9221",name="POOL_FULL",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve1:9221",name="OSD_BACKFILLFULL",severity="HEALTH_WARN"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve2:9221",name="OSD_BACKFILLFULL",severity="HEALTH_WARN"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve3:9221",name="OSD_BACKFILLFULL",severity="HEALTH_WARN"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve1:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve2:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve3:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '0x5 1x95'}
    alert_rule_test:
      - eval_time: 4m
        alertname: CephOSDFull
        exp_alerts: []
      - eval_time: 6m
        alertname: CephOSDFull
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph, cluster: east}
            exp_annotations:
              summary: 'Guests hang because an OSD is full (east)'
              description: 'The fullest OSD is at least 96% full. Guests with data on a full OSD hang at their next write.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFull.md
      - eval_time: 90m
        alertname: CephPoolFull
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPoolNearFull
        exp_alerts: []
  - name: 'an OSD is full and there is no manager to say how full'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_FULL",severity="HEALTH_ERR"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="OSD_FULL",severity="HEALTH_ERR"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="OSD_FULL",severity="HEALTH_ERR"}', values: '1x100'}
      - {series: 'ceph_osd_full_ratio{job="proxmox",instance="pve1:9221"}', values: '0.95x100'}
      - {series: 'ceph_osd_full_ratio{job="proxmox",instance="pve2:9221"}', values: '0.95x100'}
      - {series: 'ceph_osd_full_ratio{job="proxmox",instance="pve3:9221"}', values: '0.95x100'}
    alert_rule_test:
      # Only in the text: the usage comes from the limit.
      - eval_time: 5m
        alertname: CephOSDFull
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Guests hang because an OSD is full'
              description: 'The fullest OSD is at least 95% full. Guests with data on a full OSD hang at their next write.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFull.md
  - name: 'an OSD is backfillfull'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '9.2e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '9.2e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '9.2e11x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_BACKFILLFULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="OSD_BACKFILLFULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="OSD_BACKFILLFULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CephOSDBackfillFull
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'An OSD is too full for recovery'
              description: 'The fullest OSD is at least 92% full. Ceph moves no more data to it. If a host fails now, there may be no space for its data. At 95% Ceph refuses writes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDBackfillFull.md
      - eval_time: 60m
        alertname: CephOSDFull
        exp_alerts: []
  - name: 'an OSD is nearfull'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '8.7e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '8.7e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '8.7e11x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 25m
        alertname: CephOSDNearFull
        exp_alerts: []
      - eval_time: 35m
        alertname: CephOSDNearFull
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'An OSD is nearly full'
              description: 'The fullest OSD is at least 87% full. At 95% Ceph refuses writes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDNearFull.md
      - eval_time: 60m
        alertname: CephOSDBackfillFull
        exp_alerts: []
      - eval_time: 60m
        alertname: CephOSDFull
        exp_alerts: []
  - name: 'backfill makes an OSD nearfull and then backfillfull for minutes'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '8.7e11x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '8e11x100'}
      - {series: 'ceph_osd_stat_bytes{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1e12x100'}
      - {series: 'ceph_osd_stat_bytes_used{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '8e11x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_NEARFULL",severity="HEALTH_WARN"}', values: '1x15 0x85'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_BACKFILLFULL",severity="HEALTH_WARN"}', values: '0x5 1x3 0x90'}
    alert_rule_test:
      - eval_time: 8m
        alertname: CephOSDNearFull
        exp_alerts: []
      - eval_time: 8m
        alertname: CephOSDBackfillFull
        exp_alerts: []
      - eval_time: 15m
        alertname: CephOSDNearFull
        exp_alerts: []
      - eval_time: 15m
        alertname: CephOSDBackfillFull
        exp_alerts: []
      - eval_time: 60m
        alertname: CephOSDNearFull
        exp_alerts: []
      - eval_time: 60m
        alertname: CephOSDBackfillFull
        exp_alerts: []
  - name: 'a pool is over its quota of objects'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="7",name="iso",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve2:9221",pool_id="7",name="iso",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve3:9221",pool_id="7",name="iso",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '1e9x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '0x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '1000x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '900x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '900x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '900x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '0.1x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '0.1x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '0.1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve2:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve3:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.1x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0.1x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0.1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="POOL_FULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="POOL_FULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="POOL_FULL",severity="HEALTH_WARN"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephPoolFull
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph, pool_id: 7, pool: iso}
            exp_annotations:
              summary: 'Guests hang when they write to the full Ceph pool iso'
              description: 'Pool iso has reached its quota. Guests with disks in this pool cannot write.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolFull.md
      - eval_time: 60m
        alertname: CephPoolNearFull
        exp_alerts: []
  - name: 'a pool is full and there is no manager to say which'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="POOL_FULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="POOL_FULL",severity="HEALTH_WARN"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="POOL_FULL",severity="HEALTH_WARN"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephPoolFull
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Guests hang when they write to a full Ceph pool'
              description: 'Ceph raises the health check POOL_FULL. Guests with disks in this pool cannot write.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolFull.md
  - name: 'pools near their quota, and near the end of their OSDs'
    interval: 1m
    input_series:
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="7",name="iso",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve2:9221",pool_id="7",name="iso",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve3:9221",pool_id="7",name="iso",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '9e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '9e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '9e9x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '1e10x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '1e10x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '1e10x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '1000x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '0x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="7"}', values: '0.1x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve2:9221",pool_id="7"}', values: '0.1x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve3:9221",pool_id="7"}', values: '0.1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve2:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve3:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.9x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0.9x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0.9x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="2",name="cold",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve2:9221",pool_id="2",name="cold",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve3:9221",pool_id="2",name="cold",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve2:9221",pool_id="2"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve3:9221",pool_id="2"}', values: '1e9x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve2:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve3:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve2:9221",pool_id="2"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve3:9221",pool_id="2"}', values: '1000x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve2:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve3:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0.6x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve2:9221",pool_id="2"}', values: '0.6x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve3:9221",pool_id="2"}', values: '0.6x100'}
    alert_rule_test:
      - eval_time: 60m
        alertname: CephPoolFull
        exp_alerts: []
      - eval_time: 25m
        alertname: CephPoolNearFull
        exp_alerts: []
      - eval_time: 35m
        alertname: CephPoolNearFull
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, pool_id: 7, pool: iso}
            exp_annotations:
              summary: 'Ceph pool iso is nearly full'
              description: 'Pool iso is 90% full. Either its quota or the space on its OSDs is almost used up.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolNearFull.md
          - exp_labels: {severity: warning, subject: ceph, pool_id: 1, pool: rbd}
            exp_annotations:
              summary: 'Ceph pool rbd is nearly full'
              description: 'Pool rbd is 90% full. Either its quota or the space on its OSDs is almost used up.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolNearFull.md
