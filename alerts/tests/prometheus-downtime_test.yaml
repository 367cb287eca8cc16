# Prometheus was off for a long time, and has only old values at first.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-osd.yaml, ../rules/ha.yaml, ../rules/quorum.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-outage, quorate-quorum, quorate-ha-guests, ceph-osd, quorate-ha, quorate-pause, quorate-targets, ceph-recording,
  ceph-space, ceph-growth]
tests:
  - name: old faults are not reported before the exporters can answer
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x3 stale _x20 0x4'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9921"}', values: '1x3 stale'}
      - {series: 'quorate_ha_condition_seconds{job="proxmox",instance="pve1:9921",node="pve1",condition="error",id="qemu/100"}', values: '100x3 stale'}
      - {series: 'quorate_ha_condition_seconds{job="proxmox",instance="pve1:9921",node="pve1",condition="disarmed",id="qemu/101"}', values: '100x3 stale'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9921"}', values: '2x3 stale'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9921",name="OSD_FULL",severity="HEALTH_ERR"}', values: '1x3 stale'}
    promql_expr_test:
      - eval_time: 0m
        expr: 'count(ALERTS{alertname=~"HAServiceError|HAFailoverDisarmed|CephOSDFull", alertstate="firing"})'
        exp_samples: [{value: 3}]
      - eval_time: 25m
        expr: 'count(ALERTS{alertname=~"HAServiceError|HAFailoverDisarmed|CephOSDFull", alertstate="firing"})'
        exp_samples: []
      - eval_time: 26m
        expr: 'count(ALERTS{alertname=~"HAServiceError|HAFailoverDisarmed|CephOSDFull", alertstate="firing"})'
        exp_samples: []
      - eval_time: 28m
        expr: 'count(ALERTS{alertname=~"HAServiceError|HAFailoverDisarmed|CephOSDFull", alertstate="firing"})'
        exp_samples: [{value: 3}]

  - name: a node in maintenance was removed in the meantime
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x3 stale _x20 1x4'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9921"}', values: '1x3 stale _x20 1x4'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9921",id="node/pve4",state="maintenance"}', values: '1x3 stale'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9921",id="node/pve1",state="online"}', values: '1x3 stale _x20 1x4'}
    promql_expr_test:
      - eval_time: 3m
        expr: 'count(ALERTS{alertname="HAMaintenanceLeftOn"})'
        exp_samples: [{value: 1}]
      - eval_time: 27m
        expr: 'count(ALERTS{alertname="HAMaintenanceLeftOn"})'
        exp_samples: []
