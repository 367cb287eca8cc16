package steps

import (
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
)

// qdevice adds a quorum device. The API cannot do this.
func qdevice(e *Env) engine.Step {
	return engine.Step{
		Name:   "qdevice",
		Title:  "quorum device (QDevice)",
		Needs:  []string{"join"},
		Unused: !e.Spec.HasQDevice(),
		Plan:   e.plan(planQDevice),
	}
}

func planQDevice(o *Op) ([]engine.Change, error) {
	m, err := o.cluster()
	if err != nil {
		return nil, err
	}
	host := ""
	if m.Name != "" {
		device, err := from(o, m.Node, pve.ReadQDevice)
		if err != nil {
			return nil, err
		}
		host = device["QNetd host"]
	}

	want := o.want().Corosync.QDevice
	if port, same := strings.CutPrefix(host, want+":"); host == want || same && !strings.Contains(port, ":") {
		return nil, nil
	}

	c := engine.Change{
		Text: "add the quorum device " + want, Path: "qdevice", From: host, To: want, Action: engine.Create, Risk: engine.Low,
		Do: o.do(func(o *Op) error { return addQDevice(o, m.Node, want) }),
	}
	if host != "" {
		c = forbidden(c, "the cluster already uses "+host+"; first remove it with `pvecm qdevice remove`")
	}
	return []engine.Change{c}, nil
}

// qdeviceHost returns the address of the quorum device, or "". corosync-qdevice reports HOST:PORT, without brackets around IPv6.
func qdeviceHost(o *Op, member string) (string, error) {
	device, err := from(o, member, pve.ReadQDevice)
	host := device["QNetd host"]
	return host[:max(strings.LastIndex(host, ":"), 0)], err
}

func addQDevice(o *Op, member, host string) error {
	for _, n := range o.names() {
		o.report.Progress(n, "installing corosync-qdevice")
		if err := o.run(n, nodes.InstallPackages("corosync-qdevice")); err != nil {
			return err
		}
	}
	err := o.run(member, nodes.Change("pvecm", "qdevice", "setup", host))
	return advise(err, member,
		"install corosync-qnetd on %s, and allow root to log in there with the SSH key of the nodes; "+
			"if an earlier attempt has left certificates, run `pvecm qdevice setup %[1]s --force`; "+
			"if /etc/pve/corosync.conf has the device already, run `systemctl enable --now corosync-qdevice` on each member, "+
			"then `corosync-cfgtool -R`", host)
}
