package build

import (
	"errors"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// retryWhileAPIReloads returns the policy that repeats a join if the member has shown another certificate than the one in its join
// information. That happens for some seconds after a renewal, because pveproxy reloads in the background. The join ends at that check,
// before it has changed the cluster.
func retryWhileAPIReloads(o *op.Op, member string) wait.Policy {
	return wait.Policy{
		Clock:  o.Clock,
		Tries:  6,
		Pauses: []time.Duration{5 * time.Second},
		Again: func(err error) bool {
			task, ok := errors.AsType[*operation.TaskError](err)
			return ok && strings.HasPrefix(task.Status, "fingerprint '") && strings.Contains(task.Status, "' not verified")
		},
		Report: func(error) { o.Report.Progress(member, "waiting for the API to load its current certificate") },
	}
}

// certificateAdvice is shown if creating a certificate has failed. It does not advise running apply again, because a second run would see a
// new certificate, but not whether the API has loaded it.
const certificateAdvice = "run `pvecm updatecerts --force` and `systemctl restart pvedaemon pveproxy` on this node"

// ensureCertificate creates the API certificate of a new member if it is missing. A join writes the certificate while pmxcfs takes over the
// files of the cluster, so it can get lost. While a member has no certificate, no other node can join.
func ensureCertificate(o *op.Op, name string) error {
	made := false
	return o.Wait("the certificate of "+name, op.JoinLimit, func(o *op.Op) (bool, string, error) {
		// A task of these types may still be creating the certificate, so wait for it first.
		if err := o.Tasks().Resume(o.Ctx, []string{name}, o.Report, "clustercreate", "clusterjoin"); err != nil {
			return false, "", err
		}
		uncertified, err := o.MemberWithoutCertificate(name) // ask the node itself, which sees a new file before the other members
		if err != nil {
			return false, "", err
		}
		hasCertificate := uncertified != name
		if hasCertificate || made { // after one creation, only wait until the certificate is visible
			return hasCertificate, "the certificate is missing", nil
		}

		o.Report.Progress(name, "creating the certificate again, because it is missing after the join")
		err = o.Run(name, nodes.MakeCertificate(name)...)
		made = err == nil
		return false, "the certificate was created", op.Advise(err, name, certificateAdvice)
	})
}

// planRenewal plans a new certificate for a member whose certificate is from an old CA. This can happen in a join: for some seconds, the
// joining node can mistake its empty /etc/pve for that of the cluster. It then creates a new CA, which replaces the CA of the cluster. name
// is the member whose certificate is checked, and reader is the member on which the check runs.
func planRenewal(o *op.Op, reader, name string) ([]engine.Change, error) {
	if old, err := nodes.HasCertificateOfOldCA(o.Ctx, o.Nodes.Shell(reader), name); err != nil || !old {
		return nil, o.SkipUnreadable(err, "whether the certificates of the nodes are from the current CA")
	}
	return []engine.Change{{
		Node: name, Text: "renew the certificate of the API", Note: "it is not from the current CA of the cluster",
		Path: "member/" + name + "/certificate", From: "of an old CA", To: "made", Action: engine.Update, Risk: engine.Low,
		Do: o.Do(func(o *op.Op) error { return renewAPICertificate(o, name) }),
	}}, nil
}

// renewAfterJoin renews the API certificates of the older members if a join has replaced the CA of the cluster. m lists the members from
// before the join; offline ones are skipped.
func renewAfterJoin(o *op.Op, m pve.Members) error {
	for _, name := range o.Names() {
		if _, online := m.Has(name); !online {
			continue
		}
		old, err := nodes.HasCertificateOfOldCA(o.Ctx, o.Nodes.Shell(m.Node), name)
		if err != nil {
			return err
		}
		if !old {
			continue
		}
		o.Report.Progress(name, "renewing the certificate, because the cluster has a new CA")
		if err := renewAPICertificate(o, name); err != nil {
			return err
		}
	}
	return nil
}

func renewAPICertificate(o *op.Op, name string) error {
	if err := o.Run(name, nodes.RenewCertificate()...); err != nil {
		return op.Advise(err, name, certificateAdvice)
	}
	return o.Wait("the API of "+name, op.JoinLimit, func(o *op.Op) (bool, string, error) {
		_, err := o.ClusterAt(name)
		return true, "", err
	})
}
