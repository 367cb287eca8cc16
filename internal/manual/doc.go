// Package manual gives users the runbooks and the pages of the manual, without the internet.
//
// A directory and an exporter have the same layout, so the links between the pages are relative:
//
//	in the source              in a directory         at an exporter
//	docs/runbooks/NodeDown.md  runbooks/NodeDown.md   /runbooks/NodeDown
//	docs/03-alerts.md          docs/03-alerts.md      /docs/03-alerts
//
// Rules and dashboards in the source link to SourceURL. Rebase points these links to an exporter.
//
// A page that has moved leaves no file behind. Find knows its old path, so an exporter redirects that path, and `quorate runbook` accepts it.
package manual
