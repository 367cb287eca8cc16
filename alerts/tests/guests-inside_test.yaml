# promtool test rules guests-inside_test.yaml
rule_files: [../rules/guests.yaml, ../rules/guests-containers.yaml, ../rules/guests-inside.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-guests, quorate-containers, quorate-guests-inside, quorate-guests-inside-last-known]
tests:
  - name: a full file system in a VM is reported until it has had space for a while
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="pve"}', values: '1x60'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '2x60'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '9000+60x60'}
      - {series: 'quorate_vm_disk_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="db",mountpoint="/data"}', values: '0.99x19 stale'}
      - {series: 'quorate_vm_disk_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="db",mountpoint="/"}', values: '0.89x60'}
    alert_rule_test:
      - {eval_time: 14m, alertname: VMDiskNearFull}
      - eval_time: 16m
        alertname: VMDiskNearFull
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, id: qemu/100, name: db, mountpoint: /data, severity: warning, subject: guests}
            exp_annotations:
              summary: 'File system /data in vm:100 (db) on pve1 is nearly full (a)'
              description: '99% of the space is used. The programs of the VM fail when no space is left.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMDiskNearFull.md
      - eval_time: 2m
        alertname: VMDiskFull
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, id: qemu/100, name: db, mountpoint: /data, severity: critical, subject: guests}
            exp_annotations:
              summary: 'File system /data in vm:100 (db) on pve1 is full (a)'
              description: '99% of the space is used. The programs of the VM can fail, and lose data.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMDiskFull.md
      - {eval_time: 27m, alertname: VMDiskFull}
      - {eval_time: 55m, alertname: VMDiskNearFull}

  - name: a guest that is stuck is reported with its reason
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="pve"}', values: '1x60'}
      - {series: 'quorate_guests_running{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '2x60'}
      - {series: 'pve_uptime_seconds{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '9000+60x60'}
      - {series: 'quorate_guest_stuck_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="db",reason="hang"}', values: '300+60x9 stale'}
      - {series: 'quorate_guest_stuck_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/101",name="db",reason="frozen"}', values: '300+60x9 stale'}
      - {series: 'quorate_guest_stuck_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/102",name="db",reason="lock"}', values: '300+60x9 stale'}
      - {series: 'quorate_guest_stuck_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/103",name="db",reason="asleep"}', values: '300+60x9 stale'}
    alert_rule_test:
      - eval_time: 2m
        alertname: GuestStuck
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, id: qemu/100, name: db, reason: hang, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:100 (db) on pve1 is stuck (a)'
              description: 'It neither uses its disks nor sends, and its agent no longer answers.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStuck.md
          - exp_labels: {cluster: a, node: pve1, id: qemu/101, name: db, reason: frozen, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:101 (db) on pve1 is stuck (a)'
              description: 'Its file systems were frozen and not thawed.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStuck.md
          - exp_labels: {cluster: a, node: pve1, id: qemu/102, name: db, reason: lock, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:102 (db) on pve1 is stuck (a)'
              description: 'It has a lock, and has not worked for far longer than usual.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStuck.md
          - exp_labels: {cluster: a, node: pve1, id: qemu/103, name: db, reason: asleep, severity: critical, subject: guests}
            exp_annotations:
              summary: 'Guest vm:103 (db) on pve1 is stuck (a)'
              description: 'It should run, and has gone to sleep.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStuck.md
      - {eval_time: 17m, alertname: GuestStuck}
