package build

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// QDevice returns the step that adds a quorum device. It runs `pvecm qdevice setup`, because the API cannot add one.
func QDevice(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "qdevice",
		Title:  "quorum device (QDevice)",
		Needs:  []string{"join"},
		Unused: !e.Spec.HasQDevice(),
		Plan:   e.Plan(planQDevice),
	}
}

func planQDevice(o *op.Op) ([]engine.Change, error) {
	m, err := o.Cluster()
	if err != nil {
		return nil, err
	}
	host := ""
	if m.Name != "" {
		device, err := op.From(o, m.Node, pve.ReadQDevice)
		if err != nil {
			return nil, err
		}
		host = device["QNetd host"]
	}

	want := o.Want().Corosync.QDevice
	// corosync-qdevice reports its host as ADDRESS:PORT, without brackets around an IPv6 address.
	port, hasPrefix := strings.CutPrefix(host, want+":")
	isWantedHostWithPort := hasPrefix && !strings.Contains(port, ":") // with a further colon, host is a longer IPv6 address
	if host == want || isWantedHostWithPort {
		return nil, nil
	}

	c := engine.Change{
		Text: "add the quorum device " + want, Path: "qdevice", From: host, To: want, Action: engine.Create, Risk: engine.Low,
		Do: o.Do(func(o *op.Op) error { return AddQDevice(o, m.Node, want) }),
	}
	if host != "" {
		return []engine.Change{op.Forbidden(c, "the cluster already uses "+host+"; first remove it with `pvecm qdevice remove`")}, nil
	}

	// pvecm logs in to the host, and cannot ask for a password here.
	err = o.Run(m.Node, nodes.TryRootLogin(want))
	if nodes.ExitedWith(err, 255) { // the exit code of ssh for its own errors
		why := fmt.Sprintf("root of %s cannot log in there without a password; install corosync-qnetd there, "+
			"and run `ssh-copy-id -i /root/.ssh/id_rsa root@%s` on %[1]s", m.Node, want)
		return []engine.Change{op.Forbidden(c, why)}, nil
	}
	return []engine.Change{c}, o.SkipUnreadable(err, "whether root can log in to the quorum device")
}

// QDeviceHost returns the address of the quorum device, or "". corosync-qdevice reports HOST:PORT, without brackets around IPv6.
func QDeviceHost(o *op.Op, member string) (string, error) {
	device, err := op.From(o, member, pve.ReadQDevice)
	host := device["QNetd host"]
	colon := strings.LastIndex(host, ":")
	if colon < 0 {
		return "", err
	}
	return host[:colon], err
}

// AddQDevice installs corosync-qdevice on all nodes. Then it runs `pvecm qdevice setup` on member, which adds host as the quorum device.
func AddQDevice(o *op.Op, member, host string) error {
	for _, n := range o.Names() {
		o.Report.Progress(n, "installing corosync-qdevice")
		if err := o.Run(n, nodes.InstallPackages("corosync-qdevice")); err != nil {
			return err
		}
	}
	err := o.Run(member, nodes.Change("pvecm", "qdevice", "setup", host))
	return op.Advise(err, member,
		"install corosync-qnetd on %s, and allow root to log in there with the SSH key of the nodes; "+
			"if an earlier attempt has left certificates, run `pvecm qdevice setup %[1]s --force`; "+
			"if /etc/pve/corosync.conf has the device already, run `systemctl enable --now corosync-qdevice` on each member, "+
			"then `corosync-cfgtool -R`", host)
}
