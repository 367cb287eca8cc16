package bundle

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/text/shellquote"
)

// LoginFiles returns where the machine with Prometheus has its copies of the CA and the password of a cluster. Each cluster has its own.
func LoginFiles(cluster string) (caFile, passwordFile string) {
	base := "/etc/prometheus/quorate-" + cluster
	return base + ".pem", base + ".password"
}

// UseLoginFiles turns on TLS and the login for the cluster, if this machine has both of its LoginFiles.
func (c *Cluster) UseLoginFiles() {
	caFile, passwordFile := LoginFiles(c.Name)
	_, caErr := os.Stat(caFile)
	_, passwordErr := os.Stat(passwordFile)
	if caErr == nil && passwordErr == nil {
		c.CAFile = caFile
		c.PasswordFile = passwordFile
	}
}

// CopyLoginFiles returns the shell commands that write the LoginFiles on the machine with Prometheus. host is a node of the cluster.
//
// A pipe from ssh would replace a working file by an empty one if ssh fails. The commands are joined, because the first ssh would
// otherwise read the pasted second command as its input.
func CopyLoginFiles(cluster, host string) string {
	const command = "  (text=$(ssh %s cat %s) &&\n    printf '%%s\\n' \"$text\" | install %s /dev/stdin %s)"
	caFile, passwordFile := LoginFiles(cluster)
	node := shellquote.Word("root@" + host)
	return fmt.Sprintf(command, node, secure.CAFile, "-m 644", shellquote.Word(caFile)) + " &&\n" +
		fmt.Sprintf(command, node, secure.PasswordFile, "-m 640 -g prometheus", shellquote.Word(passwordFile)) + "\n"
}

// A CoreJob is the scrape job for core.yaml and the exporters on the nodes of one cluster.
type CoreJob struct {
	Cluster string
	Nodes   []CoreTarget
	Port    int
	Secure  bool
}

// A CoreTarget is a node. Prometheus connects to Host, because it may not resolve Name. Alerts show Name.
type CoreTarget struct{ Name, Host string }

// Text returns the job as an entry of scrape_configs, indented as in Debian's prometheus.yml.
func (j CoreJob) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, `  - job_name: %q
    scrape_interval: 15s
    honor_labels: true
    params: {copies: ['3']}
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: 'ceph_disk_occupation.*'
        action: drop
`, "quorate-"+j.Cluster)

	if j.Secure {
		caFile, passwordFile := LoginFiles(j.Cluster)
		fmt.Fprintf(&b, `    scheme: https
    tls_config:
      ca_file: %q
      server_name: %s
    basic_auth:
      username: %s
      password_file: %q
`, caFile, secure.ServerName, secure.User, passwordFile)
	}

	b.WriteString("    static_configs:\n")
	port := strconv.Itoa(j.Port)
	for _, n := range j.Nodes {
		fmt.Fprintf(&b, "      - targets: [%q]\n", net.JoinHostPort(n.Host, port))
		fmt.Fprintf(&b, "        labels: {cluster: %q, instance: %q}\n", j.Cluster, net.JoinHostPort(n.Name, port))
	}
	return b.String()
}
