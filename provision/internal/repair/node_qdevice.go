package repair

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/build"
	"github.com/quorate/quorate/provision/internal/op"
)

// This file handles the quorum device during `node add`. Proxmox VE requires that the device is removed before a node joins.

// planQDevicePause plans to remove the quorum device before the join. It refuses the removal if the cluster needs the device after the
// join, but no node would be able to add it again.
func (a *NodeAddition) planQDevicePause(o *op.Op, v nodeView) ([]engine.Change, error) {
	// If the new installation is a member already, no join follows.
	if v.listed && !a.replacesOldSystem(v) {
		return nil, nil
	}
	if !a.hasEvenNodeCount(o) {
		return a.planQDeviceRemoval(o, v, human.Count(len(o.Names()), "node")+" need none")
	}

	changes, err := a.planQDeviceRemoval(o, v, "it is added again at the end")
	if err != nil || len(changes) == 0 || !changes[0].Writes() {
		return changes, err
	}
	removal := changes[0]
	_, why, err := nodeForQDevice(o, v.others, removal.From)
	if err != nil || len(why) == 0 {
		return changes, err
	}

	byHand := "`pvecm qdevice remove`"
	if v.listed { // `pvecm qdevice remove` needs all members online, so the old member must go first
		byHand = "`pvecm delnode " + a.node + "` and " + byHand
	}
	why = op.Reworded(why, "it could not be added again after the join: ",
		". To handle the device by hand, run "+byHand+" before this command, and `pvecm qdevice setup ADDRESS` after it")
	return []engine.Change{op.Refused(removal, why)}, nil
}

// hasEvenNodeCount returns whether the cluster has an even number of nodes after the join, and so needs a quorum device.
func (a *NodeAddition) hasEvenNodeCount(o *op.Op) bool { return len(o.Names())%2 == 0 }

// nodeForQDevice returns the first candidate that can log in to the quorum device without a password, or the reasons why none can.
// `pvecm qdevice setup` needs this login. Usually the device has only the key of the node that first set it up (PVE::CLI::pvecm).
func nodeForQDevice(o *op.Op, candidates []string, host string) (string, operation.Reasons, error) {
	if _, err := netip.ParseAddr(host); err != nil {
		return "", operation.Because(qdeviceHasName, "Proxmox VE needs an IP address, but corosync.conf has the name %s", host), nil
	}
	var failures []string
	for _, node := range candidates {
		err := o.Run(node, nodes.TryRootLogin(host))
		failed, ran := errors.AsType[*nodes.CommandError](err)
		if !ran {
			return node, nil, err
		}
		message := failed.Message()
		lastLine := message[strings.LastIndex(message, "\n")+1:] // the lines before it can be the banner of the SSH server
		failures = append(failures, node+": "+lastLine)
	}
	return "", operation.Because(noLoginToQDevice,
		"no node can log in to %s as root (%s); run `ssh-copy-id -i /root/.ssh/id_rsa root@%[1]s` on a member",
		host, strings.Join(failures, "; ")), nil
}

// restoresQDevice returns whether the cluster had a quorum device and still needs it.
func (a *NodeAddition) restoresQDevice(o *op.Op, v nodeView) bool {
	return a.needsJoin(v) && v.QDevice != "" && a.hasEvenNodeCount(o)
}

// planQDevice plans to add the quorum device again after the join.
func (a *NodeAddition) planQDevice(o *op.Op, v nodeView) ([]engine.Change, error) {
	if !a.restoresQDevice(o, v) {
		return nil, nil
	}
	host, err := build.QDeviceHost(o, v.state.SourceNode)
	if err != nil {
		return nil, err
	}
	if host != "" && v.online { // the node has joined, and the device is configured again
		return nil, nil
	}

	return []engine.Change{{
		Text: "add the quorum device " + v.QDevice, Path: "qdevice", To: v.QDevice, Action: engine.Create, Risk: engine.Low,
		Do: o.Do(func(o *op.Op) error {
			node, why, err := nodeForQDevice(o, o.Names(), v.QDevice)
			if err != nil {
				return err
			}
			if len(why) > 0 {
				return op.ErrorOf(why)
			}
			return build.AddQDevice(o, node, v.QDevice)
		}),
	}}, nil
}

// nodesWithoutQDevice returns a message for each node that is not connected to the quorum device. All nodes are asked, because `pvecm
// qdevice setup` can stop after it has configured only some.
func (a *NodeAddition) nodesWithoutQDevice(o *op.Op) ([]string, error) {
	if !a.restoresQDevice(o, a.firstView()) {
		return nil, nil
	}
	return op.OnNodes(o, o.Names(), func(o *op.Op, node string) ([]string, error) {
		device, err := op.From(o, node, pve.ReadQDevice)
		if err != nil || device["State"] == "Connected" {
			return nil, err
		}
		return []string{fmt.Sprintf("%s is not connected (see `systemctl status corosync-qdevice` there)", node)}, nil
	})
}
