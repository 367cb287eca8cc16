package democheck

import "testing"

const bundleDir = "/etc/prometheus/quorate"

// writeBundle writes the bundle for the nodes of the demo on pve1.
func writeBundle(t *testing.T, d *Demo) {
	t.Helper()
	d.Quorate(t, "bundle", "write", bundleDir, "--cluster", "demo", "--nodes", "pve1,pve2,pve3").Want(t, 0, "new files")
}

// mergeBundle adds the bundle to a new configuration file of a program, and returns the path of that file.
func mergeBundle(t *testing.T, d *Demo, program, config string) string {
	t.Helper()
	writeBundle(t, d)
	file := "/etc/prometheus/own-" + program + ".yml"
	d.Tool(t, "exec", "1", "sh", "-c", `printf %s "$1" >"$2"`, "sh", config, file).Want(t, 0)
	d.Quorate(t, "bundle", program, file, "--write").Want(t, 0)
	return file
}

func checkBundle(t *testing.T, d *Demo) {
	writeBundle(t, d)
	d.Tool(t, "exec", "1", "promtool", "check", "rules", bundleDir+"/rules/quorum.yaml").Want(t, 0, "SUCCESS")
}

func checkBundlePrometheus(t *testing.T, d *Demo) {
	file := mergeBundle(t, d, "prometheus", "global:\n  scrape_interval: 1m\n")
	d.Tool(t, "exec", "1", "promtool", "check", "config", file).Want(t, 0, "SUCCESS", "rules/quorum.yaml")
}

func checkBundleAlertmanager(t *testing.T, d *Demo) {
	const config = `route:
  receiver: own
receivers:
  - name: own
    webhook_configs:
      - url: http://127.0.0.1:8080/alerts
`
	file := mergeBundle(t, d, "alertmanager", config)
	d.Tool(t, "exec", "1", "amtool", "config", "routes", "test", "--config.file="+file,
		"alertname=NodeDown", "subject=quorum", "severity=critical").Want(t, 0, "own")
}

func checkBundleRemove(t *testing.T, d *Demo) {
	const config = "global:\n  scrape_interval: 1m\n"
	file := mergeBundle(t, d, "prometheus", config)
	d.Quorate(t, "bundle", "remove", file, "--write").Want(t, 0, "updated")
	d.Tool(t, "exec", "1", "sh", "-c", `printf %s "$1" | cmp - "$2"`, "sh", config, file).Want(t, 0)
}

func checkBundleKubernetes(t *testing.T, d *Demo) {
	writeBundle(t, d)
	d.Quorate(t, "bundle", "kubernetes", bundleDir, "--label", "release=monitoring").
		Want(t, 0, "kind: PrometheusRule", "kind: ScrapeConfig", "kind: ConfigMap", "pve3:9921")
}

func checkRunbook(t *testing.T, d *Demo) {
	d.Quorate(t, "runbook", "NodeDown").Want(t, 0, "What to do")
	for _, address := range d.Pages(t).Status {
		WaitPage(t, address+"/runbooks/NodeDown", "What to do")
	}
}
