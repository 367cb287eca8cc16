# Copies of three exporters, of one, and of two clusters must all give one alert a fault.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-away, ceph-context, ceph-recording, ceph-mon, ceph-health]
tests:
  - name: 'no exporter reaches monitors with quorum, in one of two clusters'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{cluster="east",job="proxmox",instance="pve1:9221",source="ceph"}', values: '1x5 0x20'}
      - {series: 'quorate_source_up{cluster="west",job="proxmox",instance="pve1:9221",source="ceph"}', values: '1x25'}
      - {series: 'quorate_source_up{cluster="east",job="proxmox",instance="pve2:9221",source="ceph"}', values: '1x5 0x20'}
      - {series: 'quorate_source_up{cluster="west",job="proxmox",instance="pve2:9221",source="ceph"}', values: '1x25'}
      - {series: 'quorate_source_up{cluster="east",job="proxmox",instance="pve3:9221",source="ceph"}', values: '1x5 0x20'}
      - {series: 'quorate_source_up{cluster="west",job="proxmox",instance="pve3:9221",source="ceph"}', values: '1x25'}
    alert_rule_test:
      - eval_time: 6m
        alertname: CephMonitorsUnreachable
        exp_alerts: []
      # Only in the text: no cause is named.
      - eval_time: 8m
        alertname: CephMonitorsUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph, cluster: east}
            exp_annotations:
              summary: 'Ceph monitors do not answer or have no quorum (east)'
              description: 'No node can reach Ceph monitors that have quorum. No guest can start or migrate. Running guests hang if an OSD is lost, and Ceph cannot report that now. The values in Ceph''s own dashboard are old.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md
  - name: 'the monitors refuse the key, and later they fail'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '0x20'}
      - {series: 'quorate_source_login_failed{job="proxmox",instance="pve1:9221",source="ceph"}', values: '1x20'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph"}', values: '0x20'}
      - {series: 'quorate_source_login_failed{job="proxmox",instance="pve2:9221",source="ceph"}', values: '0 1x8 0x10'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephMonitorsUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'The exporters cannot log in to Ceph'
              description: 'On most nodes, the exporter has no working Ceph key, ceph.conf or librados. Ceph itself may work. Run quorate check --all.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md
    promql_expr_test:
      - {expr: 'quorate:ceph_no_login', eval_time: 10m, exp_samples: []}
  - name: 'two of three exporters do not reach the monitors'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '0x20'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph"}', values: '0x20'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephMonitorsUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Ceph monitors do not answer or have no quorum'
              description: 'Only 33.33% of the nodes can reach Ceph monitors that have quorum. No guest can start or migrate. Running guests hang if an OSD is lost, and Ceph cannot report that now. The values in Ceph''s own dashboard are old.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md
  - name: 'the only exporter there is does not reach the monitors'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '0x20'}
    promql_expr_test:
      - eval_time: 5m
        expr: 'ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing", severity="critical", subject="ceph"}', value: 1}
  - name: 'one exporter of three reaches no monitor, which is its own trouble'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '0x20'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph"}', values: '1x20'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CephMonitorsUnreachable
        exp_alerts: []
  - name: 'an election costs a scrape'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '1 1 1 0 1x20'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph"}', values: '1 1 1 0 1x20'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph"}', values: '1 1 1 0 1x20'}
    alert_rule_test:
      - eval_time: 3m
        alertname: CephMonitorsUnreachable
        exp_alerts: []
      - eval_time: 5m
        alertname: CephMonitorsUnreachable
        exp_alerts: []
  - name: 'one of three monitors is down'
    interval: 1m
    input_series:
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve2"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve2"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x85'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x85'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x85'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x90'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x90'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x90'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CephMonDown
        exp_alerts: []
      - eval_time: 12m
        alertname: CephMonDown
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, ceph_daemon: 'mon.pve3', node: pve3}
            exp_annotations:
              summary: 'Ceph monitor mon.pve3 is not in quorum'
              description: 'mon.pve3 on pve3 is in the monitor map, but not in quorum. The other monitors have quorum, so guests are not affected.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDown.md
      - eval_time: 19m
        alertname: CephMonQuorumAtRisk
        exp_alerts: []
      - eval_time: 22m
        alertname: CephMonQuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Ceph loses quorum if one more monitor fails'
              description: 'Only 2 monitors are in quorum. If one more fails, no guest can start or migrate, and running guests hang as soon as an OSD fails.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonQuorumAtRisk.md
  - name: 'one of five monitors is down, another may follow'
    interval: 1m
    input_series:
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve2"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve2"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x85'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x85'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x85'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve4"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve4"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve4"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve4",hostname="pve4.lan",public_addr="10.0.0.4",rank="3",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve4",hostname="pve4.lan",public_addr="10.0.0.4",rank="3",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve4",hostname="pve4.lan",public_addr="10.0.0.4",rank="3",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve5"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve5"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve5"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve5",hostname="pve5.lan",public_addr="10.0.0.5",rank="4",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve5",hostname="pve5.lan",public_addr="10.0.0.5",rank="4",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mon.pve5",hostname="pve5.lan",public_addr="10.0.0.5",rank="4",ceph_version="ceph version 18.2.7"}', values: '1x90'}
    alert_rule_test:
      - eval_time: 60m
        alertname: CephMonQuorumAtRisk
        exp_alerts: []
    promql_expr_test:
      - eval_time: 60m
        expr: 'ALERTS{alertname="CephMonDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephMonDown", alertstate="firing", severity="warning", subject="ceph", ceph_daemon="mon.pve3", node="pve3"}', value: 1}
  - name: 'two of five monitors are down, in one of two clusters with one exporter each'
    interval: 1m
    input_series:
      - {series: 'ceph_mon_quorum_status{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3"}', values: '1x5 0x85'}
      - {series: 'ceph_mon_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve4"}', values: '1x5 0x85'}
      - {series: 'ceph_mon_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve4",hostname="pve4.lan",public_addr="10.0.0.4",rank="3",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve5"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{cluster="east",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve5",hostname="pve5.lan",public_addr="10.0.0.5",rank="4",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{cluster="west",job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
    promql_expr_test:
      - eval_time: 60m
        expr: 'ALERTS{alertname="CephMonQuorumAtRisk", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephMonQuorumAtRisk", alertstate="firing", severity="critical", subject="ceph", cluster="east"}', value: 1}
      - {eval_time: 60m, expr: 'max(quorate:ceph_mons_at_risk{cluster="east"})', exp_samples: [{labels: '{}', value: 3}]}
      - eval_time: 60m
        expr: 'ALERTS{alertname="CephMonDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephMonDown", alertstate="firing", severity="warning", subject="ceph", cluster="east", ceph_daemon="mon.pve3", node="pve3"}', value: 1}
          - {labels: 'ALERTS{alertname="CephMonDown", alertstate="firing", severity="warning", subject="ceph", cluster="east", ceph_daemon="mon.pve4", node="pve4"}', value: 1}
  - name: 'a monitor is restarted'
    interval: 1m
    input_series:
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2"}', values: '1x5 0x3 1x80'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve2",hostname="pve2.lan",public_addr="10.0.0.2",rank="1",ceph_version="ceph version 18.2.7"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3",hostname="pve3.lan",public_addr="10.0.0.3",rank="2",ceph_version="ceph version 18.2.7"}', values: '1x90'}
    alert_rule_test:
      - eval_time: 9m
        alertname: CephMonDown
        exp_alerts: []
      - eval_time: 9m
        alertname: CephMonQuorumAtRisk
        exp_alerts: []
      - eval_time: 30m
        alertname: CephMonDown
        exp_alerts: []
      - eval_time: 30m
        alertname: CephMonQuorumAtRisk
        exp_alerts: []
  - name: 'a single monitor has no other to lose'
    interval: 1m
    input_series:
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1"}', values: '1x90'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve1",hostname="pve1.lan",public_addr="10.0.0.1",rank="0",ceph_version="ceph version 18.2.7"}', values: '1x90'}
    alert_rule_test:
      - eval_time: 60m
        alertname: CephMonQuorumAtRisk
        exp_alerts: []
  - name: 'clocks of monitors differ'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MON_CLOCK_SKEW",severity="HEALTH_WARN"}', values: '1x30'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MON_CLOCK_SKEW",severity="HEALTH_WARN"}', values: '1x30'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="MON_CLOCK_SKEW",severity="HEALTH_WARN"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 12m
        alertname: CephMonClockSkew
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'The clocks of the Ceph monitors differ'
              description: 'The clock of at least one monitor differs by more than 50 ms (mon_clock_drift_allowed). If the difference grows, the monitors lose quorum.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonClockSkew.md
      - eval_time: 9m
        alertname: CephMonClockSkew
        exp_alerts: []
      - eval_time: 30m
        alertname: CephHealthWarning
        exp_alerts: []
  - name: 'a clock was set and agrees again'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MON_CLOCK_SKEW",severity="HEALTH_WARN"}', values: '1x5 0x30'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephMonClockSkew
        exp_alerts: []
      - eval_time: 30m
        alertname: CephMonClockSkew
        exp_alerts: []
  - name: 'a monitor has little disk space'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MON_DISK_LOW",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MON_DISK_LOW",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="MON_DISK_LOW",severity="HEALTH_WARN"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 14m, alertname: CephMonDiskLow}
      - eval_time: 20m
        alertname: CephMonDiskLow
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, name: MON_DISK_LOW}
            exp_annotations:
              summary: 'A Ceph monitor is running out of disk space'
              description: 'The file system of a monitor has less than 30% free space. A monitor stops when less than 5% is free.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDiskLow.md
      - eval_time: 20m
        alertname: CephMonDiskCritical
        exp_alerts: []
      - eval_time: 20m
        alertname: CephHealthWarning
        exp_alerts: []
  - name: 'a monitor has next to no disk space'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MON_DISK_CRIT",severity="HEALTH_ERR"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MON_DISK_CRIT",severity="HEALTH_ERR"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="MON_DISK_CRIT",severity="HEALTH_ERR"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MON_DISK_LOW",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MON_DISK_LOW",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="MON_DISK_LOW",severity="HEALTH_WARN"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 2m
        alertname: CephMonDiskCritical
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'A Ceph monitor is about to stop because its disk is almost full'
              description: 'The file system of a monitor has less than 5% free space. The monitor stops itself to protect its database. If the disks of other nodes fill up too, Ceph loses quorum.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDiskCritical.md
      - eval_time: 20m
        alertname: CephHealthError
        exp_alerts: []
  - name: 'no manager answers'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '1x60'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph_mgr"}', values: '1x5 0x55'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph"}', values: '1x60'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph_mgr"}', values: '1x5 0x55'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph"}', values: '1x60'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph_mgr"}', values: '1x5 0x55'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CephNoActiveMgr
        exp_alerts: []
      - eval_time: 12m
        alertname: CephNoActiveMgr
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'No Ceph manager answers'
              description: 'This does not stop guests. But Ceph no longer updates its numbers about data and space, so alerts about lost data and full pools cannot fire.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNoActiveMgr.md
      - eval_time: 30m
        alertname: CephMonitorsUnreachable
        exp_alerts: []
  - name: 'without monitors there is no manager either, and one page'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '1x5 0x55'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph_mgr"}', values: '1x5 0x55'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph"}', values: '1x5 0x55'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph_mgr"}', values: '1x5 0x55'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph"}', values: '1x5 0x55'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph_mgr"}', values: '1x5 0x55'}
    alert_rule_test:
      - eval_time: 30m
        alertname: CephNoActiveMgr
        exp_alerts: []
    promql_expr_test:
      - eval_time: 30m
        expr: 'ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing", severity="critical", subject="ceph"}', value: 1}
  - name: 'a standby takes over and stays alone'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '1x140'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph_mgr"}', values: '1x70 0 0 1x65'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph"}', values: '1x140'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve2:9221",source="ceph_mgr"}', values: '1x70 0 0 1x65'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph"}', values: '1x140'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve3:9221",source="ceph_mgr"}', values: '1x70 0 0 1x65'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mgr.pve1",hostname="pve1",ceph_version="ceph version 18.2.7"}', values: '1x70 _x60'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mgr.pve1",hostname="pve1",ceph_version="ceph version 18.2.7"}', values: '1x70 _x60'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mgr.pve1",hostname="pve1",ceph_version="ceph version 18.2.7"}', values: '1x70 _x60'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mgr.pve2",hostname="pve2",ceph_version="ceph version 18.2.7"}', values: '1x140'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mgr.pve2",hostname="pve2",ceph_version="ceph version 18.2.7"}', values: '1x140'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve3:9221",ceph_daemon="mgr.pve2",hostname="pve2",ceph_version="ceph version 18.2.7"}', values: '1x140'}
    alert_rule_test:
      - eval_time: 72m
        alertname: CephNoActiveMgr
        exp_alerts: []
      - eval_time: 84m
        alertname: CephMgrStandbyLost
        exp_alerts: []
      - eval_time: 105m
        alertname: CephMgrStandbyLost
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'A Ceph manager is missing'
              description: 'The manager on pve1 is missing. If the last manager fails, Ceph no longer updates its numbers about data and space.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMgrStandbyLost.md
  - name: 'there never was more than one manager'
    interval: 1m
    input_series:
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mgr.pve1",hostname="pve1",ceph_version="ceph version 18.2.7"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 60m
        alertname: CephMgrStandbyLost
        exp_alerts: []
  - name: 'a module of the manager fails'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MGR_MODULE_ERROR",severity="HEALTH_ERR"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MGR_MODULE_ERROR",severity="HEALTH_ERR"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="MGR_MODULE_ERROR",severity="HEALTH_ERR"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CephMgrModuleFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, name: MGR_MODULE_ERROR}
            exp_annotations:
              summary: 'A module of the Ceph manager has failed'
              description: 'Health check MGR_MODULE_ERROR: a manager module does not work. Its task is not done, for example balancing, autoscaling, crash reports or scheduled snapshots.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMgrModuleFailed.md
      - eval_time: 20m
        alertname: CephHealthError
        exp_alerts: []
  - name: 'a module failed while managers changed over'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MGR_MODULE_ERROR",severity="HEALTH_ERR"}', values: '1x5 0x40'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephMgrModuleFailed
        exp_alerts: []
      - eval_time: 40m
        alertname: CephMgrModuleFailed
        exp_alerts: []
  - name: 'an error and a warning that no other alert knows, in a cluster with a name'
    interval: 1m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve1:9221",name="MDS_ALL_DOWN",severity="HEALTH_ERR"}', values: '1x40'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve2:9221",name="MDS_ALL_DOWN",severity="HEALTH_ERR"}', values: '1x40'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve3:9221",name="MDS_ALL_DOWN",severity="HEALTH_ERR"}', values: '1x40'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve1:9221",name="BLUEFS_SPILLOVER",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve2:9221",name="BLUEFS_SPILLOVER",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_detail{cluster="east",job="proxmox",instance="pve3:9221",name="BLUEFS_SPILLOVER",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_status{cluster="east",job="proxmox",instance="pve1:9221"}', values: '2x40'}
      - {series: 'ceph_health_status{cluster="east",job="proxmox",instance="pve2:9221"}', values: '2x40'}
      - {series: 'ceph_health_status{cluster="east",job="proxmox",instance="pve3:9221"}', values: '2x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: CephHealthError
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph, cluster: east, name: MDS_ALL_DOWN}
            exp_annotations:
              summary: 'Ceph reports an error: MDS_ALL_DOWN (east)'
              description: 'Health check MDS_ALL_DOWN has the status HEALTH_ERR. No other alert covers this check.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthError.md
      - eval_time: 20m
        alertname: CephHealthWarning
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, cluster: east, name: BLUEFS_SPILLOVER}
            exp_annotations:
              summary: 'Ceph reports a warning: BLUEFS_SPILLOVER (east)'
              description: 'Health check BLUEFS_SPILLOVER has the status HEALTH_WARN. No other alert covers this check.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthWarning.md
      - eval_time: 4m
        alertname: CephHealthError
        exp_alerts: []
      - eval_time: 14m
        alertname: CephHealthWarning
        exp_alerts: []
  - name: 'checks that are told by their own alerts are not told twice'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_FULL",severity="HEALTH_ERR"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_SCRUB_ERRORS",severity="HEALTH_ERR"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="PG_AVAILABILITY",severity="HEALTH_WARN"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="PG_DEGRADED",severity="HEALTH_WARN"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_DOWN",severity="HEALTH_WARN"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_HOST_DOWN",severity="HEALTH_WARN"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="POOL_FULL",severity="HEALTH_WARN"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="SLOW_OPS",severity="HEALTH_WARN"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '1x60'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="RECENT_CRASH",severity="HEALTH_WARN"}', values: '1x60'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '2x60'}
    alert_rule_test:
      - eval_time: 60m
        alertname: CephHealthError
        exp_alerts: []
      - eval_time: 60m
        alertname: CephHealthWarning
        exp_alerts: []
  - name: 'a muted check gives no warning, whatever the health is'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="POOL_NO_REDUNDANCY",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="POOL_NO_REDUNDANCY",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="POOL_NO_REDUNDANCY"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="POOL_NO_REDUNDANCY"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MON_CLOCK_SKEW",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MON_CLOCK_SKEW",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="MON_CLOCK_SKEW"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="MON_CLOCK_SKEW"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MON_DISK_LOW",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MON_DISK_LOW",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="MON_DISK_LOW"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="MON_DISK_LOW"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="RECENT_CRASH",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="RECENT_CRASH",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="RECENT_CRASH"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="RECENT_CRASH"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MGR_MODULE_ERROR",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MGR_MODULE_ERROR",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="MGR_MODULE_ERROR"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="MGR_MODULE_ERROR"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="OSDMAP_FLAGS"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="OSDMAP_FLAGS"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MON_DOWN",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MON_DOWN",severity="HEALTH_WARN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="MON_DOWN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="MON_DOWN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="MDS_ALL_DOWN",severity="HEALTH_ERR"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="MDS_ALL_DOWN",severity="HEALTH_ERR"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="MDS_ALL_DOWN"}', values: '1x300'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="MDS_ALL_DOWN"}', values: '1x300'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="BLUEFS_SPILLOVER",severity="HEALTH_WARN"}', values: '0x99 1x200'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="BLUEFS_SPILLOVER",severity="HEALTH_WARN"}', values: '0x99 1x200'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '0x99 1x200'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve2:9221"}', values: '0x99 1x200'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '1x300'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '1x300'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3"}', values: '0x300'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve3"}', values: '0x300'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="mon.pve3",hostname="pve3"}', values: '1x300'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve2:9221",ceph_daemon="mon.pve3",hostname="pve3"}', values: '1x300'}
    promql_expr_test:
      - {expr: 'group by (alertname, name) (ALERTS{alertstate="firing", severity!="info"})', eval_time: 90m, exp_samples: []}
      - expr: 'group by (alertname, name) (ALERTS{alertstate="firing", severity!="info"})'
        eval_time: 290m
        exp_samples: [{labels: '{alertname="CephHealthWarning", name="BLUEFS_SPILLOVER"}', value: 1}]
  - name: 'a check is muted'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="BLUEFS_SPILLOVER",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="BLUEFS_SPILLOVER",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve1:9221",name="BLUEFS_SPILLOVER"}', values: '1x20 _x20'}
      - {series: 'quorate_ceph_health_muted{job="proxmox",instance="pve2:9221",name="BLUEFS_SPILLOVER"}', values: '1x20 _x20'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '0x20 1x20'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve2:9221"}', values: '0x20 1x20'}
    alert_rule_test:
      - eval_time: 6m
        alertname: CephHealthMuted
        exp_alerts:
          - exp_labels: {severity: info, subject: ceph, name: BLUEFS_SPILLOVER}
            exp_annotations:
              summary: 'Ceph health check BLUEFS_SPILLOVER is muted'
              description: 'Health check BLUEFS_SPILLOVER reports a problem, but it is muted. So the health of Ceph looks better than it is, and no message about this check is sent.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthMuted.md
      - eval_time: 40m
        alertname: CephHealthMuted
        exp_alerts: []
  - name: "a check is muted, as Ceph's own module exports it"
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9283"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="ceph",instance="pve1:9283",name="BLUEFS_SPILLOVER",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_health_status{job="ceph",instance="pve1:9283"}', values: '0x40'}
    alert_rule_test:
      - eval_time: 40m
        alertname: CephHealthWarning
        exp_alerts: []
  - name: 'a daemon crashed'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="RECENT_CRASH",severity="HEALTH_WARN"}', values: '0 0 1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="RECENT_CRASH",severity="HEALTH_WARN"}', values: '0 0 1x40'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="RECENT_CRASH",severity="HEALTH_WARN"}', values: '0 0 1x40'}
    alert_rule_test:
      - eval_time: 2m
        alertname: CephDaemonCrash
        exp_alerts: []
      - eval_time: 4m
        alertname: CephDaemonCrash
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'A Ceph daemon has crashed'
              description: 'A Ceph daemon crashed in the last two weeks, and its crash report is not archived yet.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonCrash.md
  - name: 'the flag pause is set'
    interval: 1m
    input_series:
      - {series: 'quorate_ceph_paused{job="proxmox",instance="pve1:9221"}', values: '0x10 1x30'}
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '0x10 1x30'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '0x10 1x30'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '0x10 1x30'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x40'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x40'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x40'}
    alert_rule_test:
      - eval_time: 11m
        alertname: CephIOPaused
        exp_alerts: []
      - eval_time: 15m
        alertname: CephIOPaused
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Reads and writes in Ceph are paused'
              description: 'The OSD flag "pause" is set. All guests with disks in Ceph hang.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephIOPaused.md
  - name: 'another flag is set'
    interval: 1m
    input_series:
      - {series: 'quorate_ceph_paused{job="proxmox",instance="pve1:9221"}', values: '0x40'}
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSDMAP_FLAGS",severity="HEALTH_WARN"}', values: '1x40'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 40m
        alertname: CephIOPaused
        exp_alerts: []
