# Ceph's own module has no series for the flag pause.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-recording, ceph-health]
tests:
  - name: a flag is set and writes stop
    interval: 1m
    input_series:
      - {series: 'up{job="ceph",instance="pve1:9283"}', values: '1x25'}
      - {series: 'ceph_health_status{job="ceph",instance="pve1:9283"}', values: '0x4 1x14 0x5'}
      - {series: 'ceph_health_detail{job="ceph",instance="pve1:9283",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '0x4 1x14 0x5'}
      - {series: 'ceph_osd_flag_noout{job="ceph",instance="pve1:9283"}', values: '0x25'}
      - {series: 'ceph_pool_wr{job="ceph",instance="pve1:9283",pool_id="1"}', values: '0+100x5 500x20'}
    promql_expr_test:
      - eval_time: 12m
        expr: 'count(ALERTS{alertname="CephIOPaused", alertstate="firing"})'
        exp_samples: [{value: 1}]
      - eval_time: 21m
        expr: 'count(ALERTS{alertname="CephIOPaused", alertstate="firing"})'
        exp_samples: []

  - name: noout is set in a quiet cluster
    interval: 1m
    input_series:
      - {series: 'up{job="ceph",instance="pve1:9283"}', values: '1x25'}
      - {series: 'ceph_health_status{job="ceph",instance="pve1:9283"}', values: '0x4 1x14 0x5'}
      - {series: 'ceph_health_detail{job="ceph",instance="pve1:9283",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '0x4 1x14 0x5'}
      - {series: 'ceph_osd_flag_noout{job="ceph",instance="pve1:9283"}', values: '1x25'}
      - {series: 'ceph_pool_wr{job="ceph",instance="pve1:9283",pool_id="1"}', values: '0+100x5 500x20'}
    promql_expr_test:
      - eval_time: 12m
        expr: 'count(ALERTS{alertname="CephIOPaused", alertstate="firing"})'
        exp_samples: []

  - name: writes stop because an OSD is full
    interval: 1m
    input_series:
      - {series: 'up{job="ceph",instance="pve1:9283"}', values: '1x25'}
      - {series: 'ceph_health_status{job="ceph",instance="pve1:9283"}', values: '0x4 1x14 0x5'}
      - {series: 'ceph_health_detail{job="ceph",instance="pve1:9283",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '0x4 1x14 0x5'}
      - {series: 'ceph_osd_flag_noout{job="ceph",instance="pve1:9283"}', values: '0x25'}
      - {series: 'ceph_pool_wr{job="ceph",instance="pve1:9283",pool_id="1"}', values: '0+100x5 500x20'}
      - {series: 'ceph_health_detail{job="ceph",instance="pve1:9283",name="OSD_FULL",severity="HEALTH_ERR"}', values: '1x25'}
    promql_expr_test:
      - eval_time: 12m
        expr: 'count(ALERTS{alertname="CephIOPaused", alertstate="firing"})'
        exp_samples: []

  - name: an exporter knows that it is another flag
    interval: 1m
    input_series:
      - {series: 'up{job="ceph",instance="pve1:9283"}', values: '1x25'}
      - {series: 'ceph_health_status{job="ceph",instance="pve1:9283"}', values: '0x4 1x14 0x5'}
      - {series: 'ceph_health_detail{job="ceph",instance="pve1:9283",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '0x4 1x14 0x5'}
      - {series: 'ceph_osd_flag_noout{job="ceph",instance="pve1:9283"}', values: '0x25'}
      - {series: 'ceph_pool_wr{job="ceph",instance="pve1:9283",pool_id="1"}', values: '0+100x5 500x20'}
      - {series: 'quorate_ceph_paused{job="proxmox",instance="pve1:9921"}', values: '0x25'}
    promql_expr_test:
      - eval_time: 12m
        expr: 'count(ALERTS{alertname="CephIOPaused", alertstate="firing"})'
        exp_samples: []
