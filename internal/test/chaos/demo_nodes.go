package chaos

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
)

// demoNodes also answer the requests of `quorate status` and `what-if` that no check needs.
// No fault of the demo breaks the network between them.
type demoNodes struct {
	productNodes
	demo *Demo
}

// API implements nodes.Set.
func (n demoNodes) API(name string) pve.API { return n.demo.apiOf(n.world.nodeNamed(name)) }

// Shell implements nodes.Set.
func (n demoNodes) Shell(name string) nodes.Shell {
	if !n.world.nodeNamed(name).on {
		return unreachable{}
	}
	return demoShell{n.productNodes.Shell(name), n.demo}
}

// Do implements pve.API.
func (a demoAPI) Do(ctx context.Context, method, path string, params pve.Params, out any) error {
	u, err := url.Parse(path)
	if err != nil {
		return err
	}
	var rows []object
	switch {
	case !a.viewpoint.self.apiAnswers():
		return errNoAnswer
	case u.Path == "/cluster/resources":
		var all []pve.Resource
		all, err = a.Resources(ctx)
		rows = resourceRows(all, u.Query())
	case isNodeStatus(u.Path):
		return a.siteAPI.Do(ctx, method, path, params, out)
	case strings.HasSuffix(u.Path, "/time"):
		return json.Unmarshal(fmt.Appendf(nil, `{"time":%d}`, a.clock(a.viewpoint.now).Unix()), out)
	case strings.HasSuffix(u.Path, "/log"):
		rows, err = a.logRows(u)
	case strings.HasSuffix(u.Path, "/rrddata"):
		rows = a.usageRows()
	case strings.HasSuffix(u.Path, "/ceph/pool"):
		rows = []object{{"pool_name": "rbd", "type": "replicated", "size": poolSize, "min_size": poolMinSize, "pg_num": pgCount, "pg_autoscale_mode": "on"}}
	default:
		return a.viewpoint.Do(ctx, method, path, params, out)
	}
	if err != nil {
		return err
	}
	text, err := json.Marshal(rows)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, out)
}

// isNodeStatus returns whether a path is /nodes/NAME/status, which has the CPU of the node.
func isNodeStatus(path string) bool {
	rest, isNode := strings.CutPrefix(path, "/nodes/")
	_, what, _ := strings.Cut(rest, "/")
	return isNode && what == "status"
}

// logRows returns the lines of a task log from the parameter start on.
func (a demoAPI) logRows(u *url.URL) ([]object, error) {
	name, _, _ := strings.Cut(strings.TrimPrefix(u.Path, "/nodes/"), "/")
	n := a.nodeNamed(name)
	if !n.apiAnswers() {
		return nil, refusal(595, "No route to host")
	}
	start, _ := strconv.Atoi(u.Query().Get("start")) // 0 without it
	rows := []object{}
	for line := range strings.Lines(viewpoint{a.world, n}.taskLog(u.Path)) {
		rows = append(rows, object{"n": len(rows) + 1, "t": strings.TrimSpace(line)})
	}
	return rows[min(start, len(rows)):], nil
}

// usageRows returns the last month of the storage on Ceph.
func (a demoAPI) usageRows() (rows []object) {
	pool := a.storageNamed("rbd")
	for at := -30 * day; at <= 0; at += 12 * time.Hour {
		rows = append(rows, object{"time": a.clock(at).Unix(), "total": pool.Size, "used": float64(pool.Size) * pool.Used})
	}
	return rows
}

type demoShell struct {
	nodes.Shell
	demo *Demo
}

// Run implements nodes.Shell.
func (s demoShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if answer := s.demo.layoutAnswer(strings.TrimSuffix(c.String(), " --format json")); answer != nil {
		text, err := json.Marshal(answer)
		return nodes.Output{Stdout: string(text)}, err
	}
	if c.Argv[0] == "tar" && strings.HasSuffix(c.String(), "--directory=/ etc/pve/"+pve.DrillsFile) {
		return emptyArchive()
	}
	out, err := s.Shell.Run(ctx, c)
	if failed, is := errors.AsType[*nodes.CommandError](err); is && c.NeedsMount() {
		failed.Stderr = nodes.MountedMark + failed.Stderr + "\n" + nodes.MountedMark
	}
	return out, err
}

func emptyArchive() (nodes.Output, error) {
	var b bytes.Buffer
	zipped := gzip.NewWriter(&b)
	err := errors.Join(tar.NewWriter(zipped).Close(), zipped.Close())
	return nodes.Output{Stdout: b.String()}, err
}

// layoutAnswer returns the answer to one of ceph.LayoutCommands, and nil for another command.
func (d *Demo) layoutAnswer(command string) any {
	k := d.week
	switch command {
	case "ceph osd dump":
		var osds []object
		for _, o := range k.ceph.osds {
			osds = append(osds, object{"osd": o.number, "up": zeroOrOne(o.up), "in": zeroOrOne(o.in), "weight": zeroOrOne(o.in)})
		}
		pool := object{"pool": 1, "pool_name": "rbd", "type": 1, "size": poolSize, "min_size": poolMinSize, "crush_rule": 0}
		return object{"osds": osds, "pools": []object{pool}, "backfillfull_ratio": 0.9}
	case "ceph osd tree":
		return object{"nodes": d.crushBuckets()}
	case "ceph osd crush rule dump":
		steps := []object{{"op": "take", "item_name": "default"}, {"op": "chooseleaf_firstn", "type": "host"}, {"op": "emit"}}
		return []object{{"rule_id": 0, "steps": steps}}
	case "ceph osd df":
		var osds []object
		for _, o := range k.ceph.osds {
			size, used := d.spaceOf(o)
			osds = append(osds, object{"id": o.number, "kb": size, "kb_used": used})
		}
		return object{"nodes": osds}
	case "ceph df detail":
		pool := k.storageNamed("rbd")
		return object{"pools": []object{{"id": 1, "stats": object{"bytes_used": poolSize * float64(pool.Size) * pool.Used}}}}
	}
	return nil
}

func zeroOrOne(is bool) int {
	if is {
		return 1
	}
	return 0
}

func (d *Demo) crushBuckets() (all []object) {
	var hosts []int
	for _, n := range d.week.nodes {
		var osds []int
		for _, o := range where(d.week.ceph.osds, func(o *daemon) bool { return o.node == n }) {
			osds = append(osds, o.number)
			all = append(all, object{"id": o.number, "name": o.name, "type": "osd", "device_class": "ssd", "crush_weight": 3.5})
		}
		hosts = append(hosts, -1-n.id)
		all = append(all, object{"id": -1 - n.id, "name": n.name, "type": "host", "children": osds})
	}
	return append(all, object{"id": -1, "name": "default", "type": "root", "children": hosts})
}
