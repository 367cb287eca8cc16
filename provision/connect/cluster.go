package connect

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/secure"
)

// A clusterInfo is what one node reports about its cluster.
type clusterInfo struct {
	api     pve.API
	members pve.Members
	ca      *x509.Certificate
}

// name returns the name of the cluster, or of the standalone node.
func (c clusterInfo) name() string { return cmp.Or(c.members.Name, c.members.Node) }

func readCluster(ctx context.Context, api pve.API) (clusterInfo, error) {
	members, err := pve.ReadMembers(ctx, api)
	if err != nil {
		return clusterInfo{}, fmt.Errorf("read the nodes of the cluster: %w", err)
	}

	// A member whose pmxcfs has not reached corosync since its start answers like a standalone node.
	if members.Name == "" {
		configured, err := pve.ReadRing(ctx, api)
		if err != nil {
			return clusterInfo{}, fmt.Errorf("read the configuration of corosync: %w", err)
		}
		if len(configured) > 0 {
			return clusterInfo{}, fmt.Errorf("%s has no contact with its cluster: name another node", members.Node)
		}
	}

	files, err := readCertificates(ctx, api, members.Node)
	if err != nil {
		return clusterInfo{}, fmt.Errorf("read the CA of the cluster: %w", err)
	}
	return clusterInfo{api: api, members: members, ca: files["pve-root-ca.pem"]}, nil
}

// readCertificates returns the first certificate in each of the certificate files of a node, by the name of the file.
func readCertificates(ctx context.Context, api pve.API, node string) (map[string]*x509.Certificate, error) {
	rows, err := pve.Read[[]struct {
		Name string `json:"filename"`
		PEM  string `json:"pem"`
	}](ctx, api, pve.NodePath(node, "certificates/info"))

	files := map[string]*x509.Certificate{}
	for _, row := range rows {
		if chain := pve.ParseCertificates([]byte(row.PEM)); len(chain) > 0 {
			files[row.Name] = chain[0]
		}
	}
	return files, err
}

// instanceOf returns the instance that reads the cluster, or nil.
func instanceOf(ctx context.Context, all []instance, c clusterInfo) *instance {
	// The name of each cluster's own CA has a UUID. A CA of the user can serve several clusters.
	isOfCluster := func(ca *x509.Certificate) bool { return pve.IsFromClusterCA(ca) && hasSameName(ca, c.ca) }
	for i, candidate := range all {
		if c.ca != nil && slices.ContainsFunc(pve.ParseCertificates(candidate.ca), isOfCluster) {
			return &all[i]
		}
	}

	var addresses []string
	for _, n := range c.members.Nodes {
		if n.IP != "" {
			addresses = append(addresses, n.IP)
		}
	}
	return instanceAt(ctx, all, addresses...)
}

// readsOtherCluster reports whether an instance works, and for another cluster than c. Two sites can use the same private addresses.
func readsOtherCluster(ctx context.Context, i instance, c clusterInfo) bool {
	access, err := openToken(ctx, i.token, i.flags.values(flagURL), trustOf(i.flags, i.ca))
	if err != nil {
		return false
	}
	defer access.close()

	its, err := readCluster(ctx, access.api)
	return err == nil && (its.name() != c.name() || its.ca != nil && c.ca != nil && !hasSameName(its.ca, c.ca))
}

func hasSameName(a, b *x509.Certificate) bool { return a.Subject.String() == b.Subject.String() }

// hostName returns the first part of this machine's name, in a form that fits a certificate and the name of a token.
func (r *Run) hostName() string {
	text, _ := r.Machine.Read("/proc/sys/kernel/hostname") // without it, the default applies
	name, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(string(text))), ".")
	if !secure.IsHostName(name) {
		return "monitor"
	}
	return name
}

// seemsToBeGuest reports whether this machine probably fails with the cluster. It is a node, has the name of a running guest, or has a
// MAC address with the prefix that Proxmox VE gives its guests. Certainty would cost a request for each guest.
func (r *Run) seemsToBeGuest(ctx context.Context, c clusterInfo) bool {
	if r.Machine.Exists(pve.DefaultFilesRoot) {
		return true
	}

	cards, _ := filepath.Glob(r.Machine.Path("/sys/class/net/*")) // the pattern is valid
	for _, card := range cards {
		mac, _ := r.Machine.Read("/sys/class/net/" + filepath.Base(card) + "/address") // not each entry has one
		if strings.HasPrefix(string(mac), "bc:24:11:") {
			return true
		}
	}

	resources, err := pve.ReadResources(ctx, c.api)
	if err != nil {
		r.Machine.Log.Debug("the guests are not compared with this machine", "err", err)
	}
	host := r.hostName()
	return slices.ContainsFunc(resources, func(g pve.Resource) bool {
		name, _, _ := strings.Cut(string(g.Name), ".")
		return g.VMID.Known && g.Guest().IsOn() && strings.EqualFold(name, host)
	})
}
