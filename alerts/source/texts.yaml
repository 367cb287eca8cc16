# Parts of the texts of alerts that several subjects need. They become templates of Prometheus.
macros:
  # vm:100 for qemu/100, and ct:101 for lxc/101.
  - name: id
    parameters: [ID]
    text: '{{ ID | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}'

  # vm:100 (mail), from labels with an ID and a name. Proxmox VE reports VM 100 or CT101 for a guest without a name.
  - name: guest
    parameters: [LABELS]
    text: '$id(LABELS.id){{ with LABELS.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}'

  # The name in brackets, for an alert that has only the ID.
  - name: name_of
    parameters: [ID]
    text: >-
      {{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+'}" (or $labels.cluster "") ID | query }}
      ({{ . | first | label "name" }}){{ end }}

  # A list has at most five items, so that a message fits a phone at any size of the cluster. The text between $first_five() and $rest() is
  # repeated for the first series in the dot. FORMAT gets the number of the other series, if there are any.
  - name: first_five
    text: '{{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}'

  - name: rest
    parameters: [FORMAT]
    text: '{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf FORMAT }}{{ end }}{{ end }}'

  # The series in the dot as "a, b, c, d, e and 7 more". ITEM is the text for one of them.
  - name: list
    parameters: [ITEM]
    text: '$first_five(){{ if $i }}, {{ end }}ITEM$rest(" and %d more")'

  # The number of series in the dot, with the words for one or for several.
  - name: counted
    parameters: [ONE, SEVERAL]
    text: '{{ len . }} {{ if eq (len .) 1 }}ONE{{ else }}SEVERAL{{ end }}'

  # The list of the guests in the dot.
  - name: guests
    text: $list($guest($g.Labels))

  # The same for nodes.
  - name: nodes
    text: $list({{ .Labels.node }})

  # A sentence about why the guest of the alert has failed, if that is known. The caller adds {{ else }} or {{ end }}.
  - name: with_guest_failure
    text: >-
      {{ with printf "quorate:guest_failure:timestamp_seconds{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }}
      {{ if eq .Labels.cause "oom_kill" }}The kernel of {{ .Labels.node }} killed it for lack of memory.
      {{- else }}Its start on {{ .Labels.node }} failed{{ if ne .Labels.cause "other" }}, class of the error: {{ .Labels.cause }}{{ end }}.
      `quorate status` shows the error.{{ end }}{{ end }}

  # For end_if: the series of the alert's subject is 1.
  - name: shows
    parameters: [SERIES, LABEL]
    text: 'SERIES{cluster={{ printf "%q" $labels.cluster }}, LABEL={{ printf "%q" $labels.LABEL }}} == 1'

  # A sentence with the guests that the exporters report as affected, after a space. EFFECT is a value of the label effect. A series that
  # has ended while Prometheus was off stays for 5 minutes, so only those of the last scrape count.
  - name: affected_guests
    parameters: [EFFECT, HEAD]
    text: >-
      {{ $affected := printf "quorate_guest_affected_info{cluster=%q, effect='EFFECT'}" (or $labels.cluster "") -}}
      {{ with printf "group by (id, name) (%s unless timestamp(%[1]s) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up)))" $affected | query | sortByLabel "id" }}
      HEAD: $guests().{{ end }}

  - name: storage_guests
    text: $affected_guests(storage, Storage does not work for $counted(guest, guests))

  # A sentence with the other things that are down, from the dashboard's list of problems. An Alertmanager without the relay has no other
  # way to name a second fault, whose own message can be minutes away. OWN is the name of the alert.
  - name: other_alerts
    parameters: [OWN]
    text: >-
      {{ with printf "quorate:problem{cluster=%q, alertname=~'.+Down|Migration.+', alertname!='OWN'}" (or $labels.cluster "") | query | sortByLabel "what" }}
      $counted(other alert, other alerts), firing or pending: $list({{ .Labels.alertname }} ({{ .Labels.what }})).{{ end }}

  # The title of NodeDown. "Cut off" and "down" need a witness, such as Ceph. Without one, the node is only SILENT.
  - name: lost_node
    parameters: [SILENT]
    text: >-
      Node {{ $labels.node }}
      {{ with printf "quorate:node_alive{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node | query }}
      {{- if first . | value }}is cut off from the cluster{{ else }}is down{{ end }}
      {{- else }}{{ if $is_only_in_corosync() }}is offline in Proxmox VE{{ else }}SILENT{{ end }}{{ end }}
