# Whose word counts.
#
# Each exporter reports the state of the whole cluster. A node without quorum has old values, and takes all other nodes for offline.
# If an exporter ends, or begins to omit its copies, while Prometheus restarts, its last values stay for 5 minutes. So each such state
# is recorded here once, from the targets that answer and have quorum. All other rules read these records. TestRulesReadOnlyWitnesses
# has the exceptions.
#
# A state is evaluated at the start of its group, whose rules then get it without delay. To conclude that something was removed, a rule
# must take the evidence that the list was read from the same group as the list.
macros:
  # The series of the targets that answer, and export the copies. It also serves the job for Ceph, which can have any name.
  - name: answering
    parameters: [SERIES]
    text: (SERIES unless on (cluster, job, instance) (up{$any_job()} == 0 or quorate_scrape_copies_omitted{$any_job()} == 1))

  # Those of them that have quorum, and can read the API. Empty while no node has quorum.
  - name: witnessed
    parameters: [SERIES]
    text: |
      (SERIES unless on (cluster, job, instance) (
        up == 0 or quorate_scrape_copies_omitted == 1 or quorate_source_up{source="pve"} == 0 or pve_up{id=~"cluster/.+"} == 0
      ))

  # The same for the series of HA, which has its own answer about the quorum.
  - name: witnessed_by_ha
    parameters: [SERIES]
    text: (SERIES unless on (cluster, job, instance) (up == 0 or quorate_scrape_copies_omitted == 1 or pve_ha_quorate == 0))

  # For lists and settings, which cannot change without quorum. If no node has quorum, each target that answers counts.
  - name: listed
    parameters: [SERIES]
    text: |
      (SERIES unless on (cluster, job, instance) (
        up == 0 or (pve_up{id=~"cluster/.+"} == 0 or quorate_scrape_copies_omitted == 1) and on (cluster) pve_up{id=~"cluster/.+"} == 1
      ))

  # The nodes that are missing in a list, and belong to no cluster with quorum. Only their own exporter lists them, so they were not removed.
  - name: unlisted
    parameters: [LIST]
    text: (quorate:instance_node unless on (cluster, node) (LIST) unless on (cluster) quorate:node_up)

  # The values of a metric with the labels of its series _info. After a target has got another label, it has two series for 5 minutes.
  - name: with_info
    parameters: [VALUES, INFO]
    text: max by (cluster, job, instance, id) (VALUES) * on (cluster, job, instance, id) group_right () INFO

  # Adds the label node to series with the label id="node/NAME".
  - name: with_label_node
    parameters: [SERIES]
    text: label_replace(SERIES, "node", "$1", "id", "node/(.+)")

states:
  # 1 if the node is a member of the partition with quorum, 0 if not. Absent while no partition has quorum. If no exporter can read
  # corosync, the value comes from the API of Proxmox VE. A forced quorum beside a real one does not count.
  - group: quorate-quorum
    record: quorate:node_up
    expr: |
      max by (cluster, node) (
        corosync_member_up
        and on (cluster, instance) (corosync_quorate == 1)
        unless on (cluster, instance) (up{job="proxmox"} == 0 or quorate_source_up{source="corosync"} == 0)
        unless on (cluster, instance) (
          corosync_quorum_votes < on (cluster) group_left () max by (cluster) (corosync_quorum_votes and corosync_quorate * up == 1)
        )
      )
      or max by (cluster, node) ($with_label_node(pve_up{id=~"node/.+"}) and on (cluster, instance) pve_up{id=~"cluster/.+"} == 1)
      unless on (cluster) corosync_member_up

  # 1 if pve-cluster does not work on a node, 0 if its own exporter reads it. Only the last scrape of each target counts, because the
  # other nodes export no 0.
  - group: quorate-pmxcfs
    record: quorate:node_pmxcfs_down
    expr: |
      max by (cluster, node) (
        quorate_node_pmxcfs_down
        unless timestamp(quorate_node_pmxcfs_down) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up))
        unless on (cluster, job, instance) up == 0
      )

  # The HA state of each node.
  - group: quorate-quorum
    record: cluster_node_state:pve_ha_state:max
    expr: max by (cluster, node, state) ($with_label_node($witnessed_by_ha(pve_ha_state{id=~"node/.+"} == 1)))

  # The node that is the HA master, or was the last one.
  - group: quorate-quorum
    record: quorate:ha_master
    expr: group by (cluster, node) $witnessed_by_ha(pve_ha_manager_info)

  # 1 while HA is disarmed, else 0. pve_ha_armed is also 0 on a node with a wrong clock, which takes the master for dead.
  - group: quorate-ha
    record: quorate:ha_disarmed
    expr: max by (cluster) $witnessed_by_ha(pve_ha_disarmed)

  # The time since the loss of its node, for each guest that waits for its failover.
  - group: quorate-ha
    record: quorate:ha_failover:seconds
    expr: max by (cluster, id) $witnessed_by_ha(pve_ha_failover_in_progress_seconds)

  # The HA state of each guest, and of each node (id="node/NAME").
  - group: quorate-ha-guests
    record: cluster_id_state:pve_ha_state:max
    expr: max by (cluster, id, state) $witnessed_by_ha(pve_ha_state == 1)

  # The node of each HA guest. While a guest moves, exporters can disagree: then one of the nodes is chosen. After a restart, Prometheus
  # still has the node from before for 5 minutes, beside the new one of the same exporter. Of these, the newer sample counts.
  - group: quorate-ha-guests
    record: cluster_id_node:pve_ha_service_node_info:topk
    expr: |
      group by (cluster, id, node) (
        topk by (cluster, id) (1, $witnessed_by_ha(timestamp(pve_ha_service_node_info)))
      )

  # The requested state of each HA guest.
  - group: quorate-guests
    record: quorate:ha_requested
    expr: group by (cluster, id, state) $witnessed_by_ha(pve_ha_requested_state == 1)

  # Exists if these requests were read. They can be empty.
  - group: quorate-guests
    record: quorate:ha_read
    expr: group by (cluster) $witnessed_by_ha(pve_ha_quorate)

  # 1 if a guest runs, 0 if not. Absent if that is unknown: Proxmox VE repeats the last status of a lost node for 5 minutes.
  # If pvestatd is dead or hangs, the guest's own node reports the process. That counts from its second scrape, because Proxmox VE is
  # also some seconds late at each start and stop.
  - group: quorate-guests
    record: quorate:guest_up
    expr: |
      max by (cluster, id, node, name) (
        quorate_guest_process_up and count_over_time(quorate_guest_process_up[150s]) > 1
        unless on (cluster, job, instance) (up == 0 or pve_up{id=~"cluster/.+"} == 0)
        or on (cluster, id, node)
        $witnessed($with_info(pve_up{id=~"(qemu|lxc)/.+"}, pve_guest_info{template!="1"}))
        unless on (cluster, instance, node) $with_label_node(pve_up{id=~"node/.+"} == 0)
      )
      unless on (cluster, node) quorate:node_up == 0

  # Each guest that exists, without templates.
  - group: quorate-guests
    record: quorate:guest_listed
    expr: group by (cluster, id, node, name, tags) $listed(pve_guest_info{template!="1"})

  # The guests that a backup has locked.
  - group: quorate-guests
    record: quorate:guest_in_backup
    expr: group by (cluster, id) $witnessed(pve_lock_state{state="backup"} == 1)

  # The guests that a migration has locked.
  - group: quorate-guests
    record: quorate:guest_in_migration
    expr: group by (cluster, id) $witnessed(pve_lock_state{state="migrate"} == 1)

  # Absent for a node whose pvestatd reports nothing.
  - group: quorate-guests
    record: quorate:node_uptime:seconds
    expr: max by (cluster, node) ($with_label_node($witnessed(pve_uptime_seconds{id=~"node/.+"})))

  # 1 if Proxmox VE lists a node as online, else 0. Unlike quorate:node_up, it includes nodes that belong to no cluster. It is the last
  # state of its group, so it shows other groups that the guests were read.
  - group: quorate-guests
    record: quorate:node_online
    expr: max by (cluster, node) ($with_label_node($witnessed(pve_up{id=~"node/.+"})))

  # VMs that Proxmox VE lists with the status of an error.
  - group: quorate-migration
    record: quorate:vm_halted:listed
    expr: |
      max by (cluster, vmid, status) (label_replace(
        $witnessed(quorate_guest_status{status=~"guest-panicked|internal-error|io-error|watchdog"})
        unless on (cluster, node) quorate:node_up == 0,
        "vmid", "$1", "id", "qemu/(.+)"
      ))

  # 1 if a storage is available on a node, 0 if not. Absent if the node is offline, or reports nothing.
  - group: quorate-storages
    record: quorate:storage_up
    expr: |
      max by (cluster, node, storage) $witnessed(
        $with_info(pve_up{id=~"storage/.+"}, pve_storage_info)
        unless on (cluster, instance, node) $with_label_node(pve_up{id=~"node/.+"} == 0)
      )

  # Each storage on each node: 1 if it is shared, else 0. Proxmox VE does not list disabled storages.
  - group: quorate-storages
    record: quorate:storage_listed
    expr: |
      max by (cluster, node, storage, plugintype, content) $listed(
        ($with_info(pve_storage_shared, pve_storage_info) or 0 * pve_storage_info)
      )

  # 1 for each guest that is in no backup job. The ID of the cluster has 0, so the series exists if that list was read.
  - group: quorate-backup-ages
    record: quorate:not_backed_up
    expr: max by (cluster, id) $witnessed((pve_not_backed_up_info or 0 * pve_not_backed_up_total))

  - group: quorate-temperatures
    record: quorate:node_cpu:ratio
    expr: max by (cluster, node) ($with_label_node($witnessed(pve_cpu_usage_ratio{id=~"node/.+"})))

  # The label of is a device class, or empty for all.
  - group: quorate-ceph-rebuild
    record: quorate:ceph_no_room_accepted
    expr: group by (cluster, of) $listed(quorate_risk_accepted{risk="CephRebuildImpossible"})
