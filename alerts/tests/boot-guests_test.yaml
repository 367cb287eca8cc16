rule_files: [../rules/boot.yaml, ../rules/guests.yaml, ../rules/ha.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-guest-restarts, quorate-ha-guests, quorate-guests, quorate-boot, quorate-guest-failures, quorate-ha, quorate-guest-starts]
tests:
  - name: the kernel has killed a guest
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x40'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x40'}
      - {series: 'pve_onboot_status{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x40'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '-900x40'}
      - {series: 'quorate_guest_oom_kill_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '10x40'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '1x40'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="web",cause="onboot"}', values: '60x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: GuestDown
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, node: pve1, name: web, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:100 (web) does not run (a)'
              description: 'It should run on pve1, and no task has stopped it. The kernel of pve1 killed it for lack of memory.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

  - name: the start after the kill has failed
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x40'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x40'}
      - {series: 'pve_onboot_status{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x40'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '50x40'}
      - {series: 'quorate_guest_oom_kill_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '10x40'}
      - {series: 'quorate_guest_start_failed_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",cause="memory"}', values: '50x40'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '1x40'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="web",cause="onboot"}', values: '60x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: GuestDown
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, node: pve1, name: web, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:100 (web) does not run (a)'
              description: 'It should run on pve1, and no task has stopped it. Its start on pve1 failed, class of the error: memory. `quorate status` shows the error.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

  - name: a kill before the last start is not the reason
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x40'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x40'}
      - {series: 'pve_onboot_status{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x40'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '50x40'}
      - {series: 'quorate_guest_oom_kill_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '10x40'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '1x40'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="web",cause="onboot"}', values: '60x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
    alert_rule_test:
      # Only in the text: the reason.
      - eval_time: 6m
        alertname: GuestDown
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, node: pve1, name: web, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:100 (web) does not run (a)'
              description: 'It should run on pve1, and no task has stopped it. It crashed, was killed for lack of memory, did not start, or was shut down from inside.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

  - name: the failed start of a migration on another node is not the reason
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x40'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x40'}
      - {series: 'pve_onboot_status{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x40'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '-900x40'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '50x40'}
      - {series: 'quorate_guest_start_failed_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/100",cause="storage"}', values: '50x40'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '1x40'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="web",cause="onboot"}', values: '60x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
    alert_rule_test:
      # Only in the text: the reason.
      - eval_time: 6m
        alertname: GuestDown
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, node: pve1, name: web, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:100 (web) does not run (a)'
              description: 'It should run on pve1, and no task has stopped it. It crashed, was killed for lack of memory, did not start, or was shut down from inside.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

  - name: a guest without a name has only its ID
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="VM 100",type="qemu",template="0"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1:9921",condition="error",id="qemu/100",node=""}', values: '0 1x40'}
    alert_rule_test:
      # Only in the text: the name of the guest.
      - eval_time: 2m
        alertname: HAServiceError
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, severity: critical, subject: ha}
            exp_annotations:
              summary: 'HA guest vm:100 on pve2 is in state error (a)'
              description: 'The HA manager could not start, stop or move vm:100, and has given up. It ignores this guest until you disable it and start it again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md

  - name: a container can have the name CT01, which has no VMID
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="lxc/101",node="pve2",name="CT01",type="lxc",template="0"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1:9921",condition="error",id="lxc/101",node=""}', values: '0 1x40'}
    alert_rule_test:
      # Only in the text: the name of the guest.
      - eval_time: 2m
        alertname: HAServiceError
        exp_alerts:
          - exp_labels: {cluster: a, id: lxc/101, severity: critical, subject: ha}
            exp_annotations:
              summary: 'HA guest ct:101 (CT01) on pve2 is in state error (a)'
              description: 'The HA manager could not start, stop or move ct:101, and has given up. It ignores this guest until you disable it and start it again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md

  - name: HA has moved a guest away from its disk, and has given up
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="web",type="qemu",template="0"}', values: '1x40'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '20x40'}
      - {series: 'quorate_guest_start_failed_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",cause="lock"}', values: '20x40'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '50x40'}
      - {series: 'quorate_guest_start_failed_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",id="qemu/100",cause="storage"}', values: '50x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1:9921",condition="error",id="qemu/100",node=""}', values: '0 1x40'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HAServiceError
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, severity: critical, subject: ha}
            exp_annotations:
              summary: 'HA guest vm:100 (web) on pve2 is in state error (a)'
              description: 'The HA manager could not start, stop or move vm:100, and has given up. It ignores this guest until you disable it and start it again. Its start on pve2 failed, class of the error: storage. `quorate status` shows the error.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md

  - name: the kernel kills an HA guest again and again
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",state="started"}', values: '1x40'}
      - {series: 'quorate_guest_restart_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0 50 110 170x9'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0 50 110 170x9'}
      - {series: 'quorate_guest_oom_kill_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '_ 40 100 160x9'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 4m
        alertname: GuestRestartLoop
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, severity: warning, subject: guests}
            exp_annotations:
              summary: 'HA guest vm:100 (web) ends again and again (a)'
              description: 'It has ended at least 3 times in 30 minutes, although no task has stopped it. HA started it again each time. The kernel of pve1 killed it for lack of memory.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestRestartLoop.md

  - name: a start that was refused while the guest ran is not the reason for its later crash
    interval: 1m
    input_series:
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x20'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x7 0x12'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '50x20'}
      - {series: 'quorate_guest_start_failed_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",cause="lock"}', values: '50x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
    promql_expr_test:
      - {eval_time: 1m, expr: 'count(quorate:guest_failure:timestamp_seconds)', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 15m, expr: 'quorate:guest_failure:timestamp_seconds'}

  - name: a guest is killed and runs again; another one has the tag no-alert
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x65'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x65'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x65'}
      - {series: 'quorate_guest_oom_kill_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1"}', values: '_ _ 100x63'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="test",tags="no-alert",type="qemu",template="0"}', values: '1x65'}
      - {series: 'quorate_guest_oom_kill_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1"}', values: '_ _ 100x63'}
    alert_rule_test:
      - {eval_time: 1m, alertname: GuestKilledForMemory}
      - eval_time: 2m
        alertname: GuestKilledForMemory
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, node: pve1, severity: warning, subject: boot}
            exp_annotations:
              summary: 'The kernel of pve1 killed vm:100 (web) for lack of memory (a)'
              description: 'The guest has lost its unsaved data. This can happen again until the node or the container has more free memory.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestKilledForMemory.md
      - {eval_time: 62m, alertname: GuestKilledForMemory}

  - name: the node has rebooted since the kill
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x9'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",type="qemu",template="0"}', values: '1x9'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x9'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="web",cause="oom_kill"}', values: '10x9'}
    alert_rule_test:
      # Only in the text: the reason.
      - eval_time: 6m
        alertname: GuestDown
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, node: pve1, name: web, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:100 (web) does not run (a)'
              description: 'It should run on pve1, and no task has stopped it. The kernel of pve1 killed it for lack of memory.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md
