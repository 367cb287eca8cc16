// Package alerts has the alert rules, and the code that reads them. Their tests are in internal/test/ruletests.
//
//	core.yaml                 the core alerts, an alternative to all other rules; testdata/core_cases.yaml has their tests
//	core-inhibit-rules.yml    their inhibition rules, for Alertmanager
//	source/SUBJECT.yaml       the rules, one file for each subject, or several SUBJECT-PART.yaml; see ../docs/dev/alerts.md
//	rules/SUBJECT.yaml        generated from it by make rules, for any Prometheus
//	tests/SUBJECT_test.yaml   their cases, also in SUBJECT-WHAT_test.yaml; go test plays them in promtool
//	../docs/runbooks/NAME.md  one page for each alert
//
// The tests require of an alert:
//   - Labels severity (critical pages, warning can wait for working hours, info is context) and subject, which is
//     the first word of the file's name. The affected object is in node (for a link: the peer), id (HA services and
//     guests as qemu/100), vmid (a migration). Labels of targets, such as instance, are dropped.
//   - Annotations summary, description with values, and runbook_url, which ends in docs/runbooks/NAME.md.
//     They name a guest as vm:100 (mail), or as vm:100. The annotation first_step is added from the runbook
//     when the rules are written for a pager or a bundle.
//   - The key "for", even if it is 0s, with a comment above it or beside it that gives the reason for its value.
//   - A promtool test in which it fires and one in which it stays silent, with the full labels. One case pins
//     each wording. The input series have the labels that the exporter gives them.
//   - Metrics and labels that exist. Names of recording rules have a colon.
//   - Series of different clusters are never combined: each by (…) and on (…) has the label cluster, which may be absent
//     from all series. A value that several exporters report is aggregated, so that it gives one alert.
//   - Only up{job="proxmox"} names a job. The generator adds our jobs to each other selector.
//     The shipped rules read Quorate's metrics of Ceph from any job.
//
// A fault is 1, known health is 0, and unknown is absent. The states of the whole cluster come from source/witness.yaml.
//
// Each group has its own interval, so that the evaluation_interval of a Prometheus does not matter.
//
// A runbook page has the sections What to do, Never, Meaning, Confirm (with a command),
// Likely causes and, if its end needs an explanation, Over when, in this order.
//
// Recording rules that many files use: quorate:node_up (cluster, node: 1 if the
// node is a member of the quorate partition, 0 if not, absent while no partition is quorate) and
// quorate:instance_node (cluster, instance, node: which node's exporter a target is).
package alerts
