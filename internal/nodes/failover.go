package nodes

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
)

// ReadFailover sets s.Failover, from which the forecast derives where HA guests can restart. s.Nodes and s.Guests must be set already. The
// configuration is read with one command over SSH, or from the API if that fails.
func (r StateReader) ReadFailover(ctx context.Context, s *cluster.State) error {
	api := r.Nodes.API(s.SourceNode)
	config, err := readFailoverFiles(ctx, r.Nodes.Shell(s.SourceNode), s.NodeNames())
	if err != nil {
		if config, err = pve.ReadFailoverConfig(ctx, api, s.Guests); err != nil {
			return err
		}
	}
	s.Failover = &pve.Failover{FailoverConfig: config}
	if len(config.Resources) == 0 {
		return nil
	}
	r.readOffers(ctx, s, config.Questions(onlineOf(*s, s.NodeNames())))
	return nil
}

// ReadStarts sets s.Failover, so that the forecast can say whether the given guests can start on the named nodes. The guests need not be
// managed by HA. The read of the configuration over SSH has the time limit limit. All other reads together get that time once more.
func (r StateReader) ReadStarts(ctx context.Context, s *cluster.State, guests []pve.Guest, names []string, limit time.Duration) error {
	overSSH, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	config, err := readFailoverFiles(overSSH, r.Nodes.Shell(s.SourceNode), s.NodeNames(), guests...)

	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err != nil {
		if config, err = pve.ReadStartConfig(limited, r.Nodes.API(s.SourceNode), guests); err != nil {
			return err
		}
	}

	s.Failover = &pve.Failover{FailoverConfig: config}
	r.readOffers(limited, s, config.StartQuestions(onlineOf(*s, names), guests))
	return ctx.Err()
}

// onlineOf returns those of the named nodes that are online.
func onlineOf(s cluster.State, names []string) (online []string) {
	for _, name := range names {
		if n, _ := s.Node(name); n.Online {
			online = append(online, name)
		}
	}
	return online
}

// readOffers reads what the nodes in q provide for the guests, such as bridges and devices, and stores that in s.Failover.
func (r StateReader) readOffers(ctx context.Context, s *cluster.State, q pve.Questions) {
	s.Failover.Offers = pve.ReadOffers(ctx, r.Nodes.API(s.SourceNode), q)
	offers, _ := parallel.Map(q.Nodes, func(node string) (pve.NodeOffer, error) {
		offer := s.Failover.Nodes[node]
		if slices.Contains(r.Names, node) && slices.Contains(s.Answering(), node) {
			completeOffer(ctx, r.Nodes.Shell(node), node, s.Failover.FailoverConfig, q, &offer)
		}
		return offer, nil
	})
	for i, node := range q.Nodes {
		s.Failover.Nodes[node] = offers[i]
	}
}

// completeOffer reads over SSH what the API does not show about a node, and adds it to offer: whether the watchdog service runs, and which
// of the USB devices and paths in q exist. What cannot be read stays unknown.
func completeOffer(ctx context.Context, shell Shell, node string, config pve.FailoverConfig, q pve.Questions, offer *pve.NodeOffer) {
	units, err := ReadUnits(ctx, shell, WatchdogUnit)
	if err != nil && !isError[*CommandError](err) { // there is no usable answer over SSH, so the other commands would fail too
		return
	}
	offer.NoWatchdog = err == nil && !units[WatchdogUnit].Active
	maps.Copy(offer.Has, config.USBMappings(node, q.Needs, func() (map[string]string, error) { return readUSBFiles(ctx, shell) }))

	var names, paths []string
	for _, n := range q.Needs {
		has, known := offer.Has[n.Name]
		// The API lists only the bridges in /etc/network/interfaces. A bridge that it does not list may be defined in another file.
		isUnlistedBridge := n.Kind == pve.NeedBridge && !has
		needsCheck := !known || isUnlistedBridge
		if path := config.HostPath(node, n); path != "" && needsCheck {
			names = append(names, n.Name)
			paths = append(paths, path)
		}
	}

	exist, err := PathsExist(ctx, shell, paths...)
	if err != nil {
		return
	}
	for i, name := range names {
		offer.Has[name] = exist[i]
	}
}

// readUSBFiles returns the first line of each file on a node that matches the pattern pve.USBFiles, by the path of the file.
func readUSBFiles(ctx context.Context, shell Shell) (map[string]string, error) {
	const script = `shopt -s nullglob; for f in $1; do read -r id <"$f" || exit; echo "$f $id"; done`
	out, err := shell.Run(ctx, Query("bash", "-c", script, "usb-ids", pve.USBFiles))
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for line := range strings.Lines(out.Stdout) {
		name, id, _ := strings.Cut(line, " ")
		files[name] = id
	}
	return files, nil
}

// readFailoverFiles reads the HA configuration and the configurations of the guests on these nodes from /etc/pve, with one command.
//
// The result says what each HA guest needs from a node, such as bridges and storages. It says the same for the guests in moving, which are
// about to be migrated or started on another node.
func readFailoverFiles(ctx context.Context, shell Shell, nodes []string, moving ...pve.Guest) (pve.FailoverConfig, error) {
	names := pve.FailoverFileNames()
	for _, node := range nodes {
		names = append(names, pve.GuestDir(node, "qemu"), pve.GuestDir(node, "lxc"))
	}
	files, err := readClusterFiles(ctx, shell, names)
	if err != nil {
		return pve.FailoverConfig{}, err
	}

	needs := map[pve.GuestID]pve.GuestNeeds{}
	texts := map[pve.GuestID]string{}
	for name, text := range files {
		parts := strings.Split(name, "/") // nodes/NODE/DIRECTORY/VMID.conf
		number, isConfig := strings.CutSuffix(path.Base(name), ".conf")
		vmid, err := strconv.ParseInt(number, 10, 32)
		if len(parts) == 4 && isConfig && err == nil {
			node := parts[1]
			kind := strings.TrimSuffix(parts[2], "-server") // the directory is qemu-server or lxc
			id := pve.GuestID{Kind: kind, VMID: int(vmid)}
			needs[id] = pve.NeedsOf(kind, node, pve.ParseGuestFile(text))
			texts[id] = text
		}
	}

	config := pve.ParseFailoverConfig(files, needs)
	for _, g := range moving {
		own, exists := needs[g.ID()]
		if !exists {
			return config, fmt.Errorf("%s has no configuration file", g)
		}
		config.Guests[g.VMID] = pve.NeedsOf(g.Kind, own.Node, pve.ParseMovingGuest(g, texts[g.ID()]))
	}
	return config, nil
}

// ReadAccepted reads the risks that users have accepted.
func ReadAccepted(ctx context.Context, shell Shell) (pve.Accepted, error) {
	files, err := readClusterFiles(ctx, shell, []string{pve.AcceptedFile})
	return pve.ParseAccepted(files[pve.AcceptedFile]), err
}

// WriteAccepted returns the commands that replace the file of the accepted risks atomically.
func WriteAccepted(all pve.Accepted) []Command {
	return ReplaceClusterFile(pve.DefaultFilesRoot+"/"+pve.AcceptedFile, []byte(all.String()))
}
