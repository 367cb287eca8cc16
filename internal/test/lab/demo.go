package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// DemoOptions describe a demo.
type DemoOptions struct {
	Options
	Dashboards, Provisioning fs.FS // for Grafana, as shipped
	// Port is the first port on the loopback address. Prometheus uses it. The next ones are for the status pages,
	// Alertmanager and the messages. 0: any free ports.
	Port int
}

// DemoAddress gets the messages of the demo's pager.
const DemoAddress = "admin@example.com"

// The services of quorate, and their addresses on a node. The lab cannot import the pager, because tests of the packages that
// the pager imports use the lab.
const (
	exporterService     = "quorate"
	exporterAddress     = "127.0.0.1:9921"
	prometheusAddress   = "127.0.0.1:9922"
	alertmanagerAddress = "127.0.0.1:9923"
	mailAddress         = "127.0.0.1:25"
)

// Demo starts a lab with Ceph, a simulated Proxmox VE and VMs, and runs `quorate setup` and `quorate pager install` in it. It
// writes its progress, the addresses of its pages and a tour to out. If it fails, it removes the lab.
func Demo(ctx context.Context, o DemoOptions, out io.Writer) (*Lab, error) {
	program, err := filepath.Abs(o.Program)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(program); err != nil {
		return nil, fmt.Errorf("%w (run make build)", err)
	}
	if err := missing(map[string]string{prometheusPath: "prometheus", alertmanagerPath: "prometheus-alertmanager", "curl": "curl"}); err != nil {
		return nil, err
	}
	o.Program = program
	o.Ceph, o.PVE, o.PVESSH = true, true, true
	o.Operable, o.Services = true, true
	o.NoErasure = true // with that pool, `quorate node remove` refuses
	o.Prometheus = []Pace{o.Pace, o.Pace, o.Pace}
	began := time.Now()
	step := func(text string) { fmt.Fprintf(out, "%4.0f s  %s\n", time.Since(began).Seconds(), text) }
	step("start 3 nodes with corosync, Ceph and a simulated Proxmox VE")
	l, err := Up(ctx, o.Options)
	if err != nil {
		return nil, err
	}
	pages, err := l.startDemo(ctx, o, step)
	if err != nil {
		return nil, errors.Join(err, l.Down(context.WithoutCancel(ctx)))
	}
	step("ready")
	fmt.Fprint(out, l.demoText(pages))
	return l, nil
}

func (l *Lab) startDemo(ctx context.Context, o DemoOptions, step func(string)) (pages DemoPages, err error) {
	if err := l.startRole(ctx, demoName, demoName, strconv.Itoa(o.Port)); err != nil {
		return pages, err
	}
	if pages, err = l.DemoPages(); err != nil {
		return pages, err
	}
	if err := writeGrafana(filepath.Join(l.o.Dir, "grafana"), o, pages.Prometheus, pages.Alertmanager, pages.Status[0]); err != nil {
		return pages, fmt.Errorf("dashboards: %w", err)
	}
	vms := demoVMs()
	if err := VMRequirements(); err != nil {
		step(fmt.Sprint("no real VMs: ", err))
		vms = nil
	}
	err = each([]func() error{
		func() error { return l.startDemoVMs(ctx, vms) },
		func() error { return l.installQuorate(ctx, o.Program, step) },
	}, func(do func() error) error { return do() })
	if err != nil {
		return pages, err
	}
	step("wait until the pagers have read all nodes")
	return pages, each(l.Nodes(), func(node int) error {
		return wait(ctx, func() error { return l.pagerWatches(ctx, node) })
	})
}

func (l *Lab) startDemoVMs(ctx context.Context, vms []VMOptions) error {
	for i, vm := range vms {
		if err := l.StartVM(ctx, 1+i%l.o.Nodes, vm); err != nil {
			return err
		}
	}
	return nil
}

// installQuorate runs the commands of the README on the first node. Their output is in install.log. The demo has no login,
// because its pages are only on the loopback address.
func (l *Lab) installQuorate(ctx context.Context, program string, step func(string)) error {
	ctx, cancel := context.WithTimeout(ctx, upTimeout)
	defer cancel()
	log := ""
	for _, command := range []string{"setup --yes --no-secure", "pager install --yes --notify " + DemoAddress} {
		line := NodeName(1) + "# quorate " + command
		step(line)
		out, err := l.RootCommand(ctx, 1, append([]string{program}, strings.Fields(command)...)...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("quorate %s: %w: %s", command, err, out)
		}
		log += line + "\n" + string(out) + "\n"
	}
	return writeFile(filepath.Join(l.o.Dir, "install.log"), []byte(log), 0o644)
}

// pagerWatches returns nil when the pager of a node has seen each node up, with its guests. Before that, the message about a
// lost node would come late and would not name them.
func (l *Lab) pagerWatches(ctx context.Context, node int) error {
	query := fmt.Sprintf(`count((quorate:node_up == 1) and on (node) quorate:guest_up == 1 and on () quorate:watched == 1 and on (node) (quorate:instance_node and on (instance) up{job="proxmox"} == 1)) == %d`, l.o.Nodes)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+prometheusAddress+"/api/v1/query?query="+url.QueryEscape(query), nil)
	if err != nil {
		return permanent(err)
	}
	response, err := l.HTTPClient(node).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var reply struct {
		Data struct{ Result []json.RawMessage }
	}
	if err := json.NewDecoder(response.Body).Decode(&reply); err != nil {
		return fmt.Errorf("%s: Prometheus: %w", NodeName(node), err)
	}
	if len(reply.Data.Result) == 0 {
		return fmt.Errorf("%s: Prometheus has not read all nodes and their guests", NodeName(node))
	}
	return nil
}
