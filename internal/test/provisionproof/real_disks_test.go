package provisionproof

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/vm"
	"github.com/quorate/quorate/provision"
)

//go:embed testdata/disks.sh
var diskFunctions string

// stopDaemons saves the CPU time of programs that the tests of disks do not need.
const stopDaemons = "systemctl stop quorate corosync pve-cluster"

var host vm.Host

func TestMain(m *testing.M) { host.Main(m) }

// realDisks gives pve1 of a World the disks of a virtual machine. Ceph stays simulated, with disks that have the same serial numbers.
type realDisks struct {
	nodes.Set
	t       *testing.T
	w       *World
	machine *vm.Machine             // nil if all answers are recorded
	created pve.Params              // the request for the new OSD
	create  func(pve.Params) string // returns the script for that request; nil: volumes without data

	mu      sync.Mutex
	answers map[string]string // by script, since the last change: the machine is slow
}

// newRealDisks builds a simulated cluster with these OSDs on each node.
func newRealDisks(t *testing.T, m *vm.Machine, osds string) *realDisks {
	w := smallCluster(t, 3, osds)
	fleet, err := w.Fleet()
	must(t, err)
	t.Cleanup(func() { must(t, fleet.Close()) })
	return &realDisks{Set: fleet, t: t, w: w, machine: m, answers: map[string]string{}}
}

// with returns a command that runs on the real disks.
func (r *realDisks) with(run command) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		fleet := r.Set
		defer func() { r.Set = fleet }()
		r.Set = s.Nodes
		s.Nodes = r
		return run(ctx, s)
	}
}

func (r *realDisks) API(node string) pve.API {
	if node == "pve1" {
		return r
	}
	return r.Set.API(node)
}

func (r *realDisks) Shell(node string) nodes.Shell {
	if node == "pve1" {
		return r
	}
	return r.Set.Shell(node)
}

func (r *realDisks) inMachine(script, stdin string, reads bool) (string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !reads {
		defer clear(r.answers)
		script += "\nudevadm settle"
	} else if answer, known := r.answers[script]; known {
		return answer, nil
	}
	if r.machine == nil {
		return "", fmt.Errorf("`%s` is not recorded; run `make test-vm` with QUORATE_VM_RECORD=1", script)
	}

	result, err := r.machine.Try(r.t.Context(), "set -e\n"+script, stdin)
	if err != nil {
		return "", err
	}
	if result.Code != 0 {
		return "", &nodes.CommandError{Command: strings.TrimPrefix(script, diskFunctions), Code: result.Code, Stderr: result.Stderr}
	}
	r.answers[script] = result.Stdout
	return result.Stdout, nil
}

// forOSD runs diskFunctions for the OSD that pve1 has got last.
func (r *realDisks) forOSD(encrypted bool, script string) (string, error) {
	_, volumes, _ := r.w.Fake.RunCommand(1, listVolumes, "")
	uuid := slices.Max(regexp.MustCompile(`00000001-[-0-9a-f]{27}`).FindAllString(volumes, -1))
	flag := 0
	if encrypted {
		flag = 1
	}
	return r.inMachine(fmt.Sprintf("%suuid=%s encrypted=%d\n%s", diskFunctions, uuid, flag, script), "", false)
}

func (r *realDisks) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	simulated := r.Set.Shell("pve1")
	if !regexp.MustCompile(`^(lvs|pvs|vgcreate|ceph-volume|find /dev|perl -|timeout 60 udevadm) `).MatchString(c.String()) {
		return simulated.Run(ctx, c)
	}
	if !c.Reads() {
		r.t.Log(c)
	}
	out, err := r.inMachine(c.String(), string(c.Stdin), c.Reads())
	return nodes.Output{Stdout: out}, err
}

func (r *realDisks) Do(ctx context.Context, method, path string, p pve.Params, out any) error {
	switch {
	case strings.HasPrefix(path, "/nodes/pve1/disks/list"):
		disks, err := r.list(ctx, strings.Contains(path, "include-partitions=1"))
		if err != nil {
			return err
		}
		byDevice := func(a, b listedDisk) int { return strings.Compare(a.Dev, b.Dev) }
		text, err := json.Marshal(slices.SortedFunc(maps.Values(disks), byDevice))
		return errors.Join(err, json.Unmarshal(text, out))
	case method == "POST" && path == "/nodes/pve1/ceph/osd":
		script, err := r.creation(ctx, p)
		if err != nil {
			return err
		}
		if err := r.Set.API("pve1").Do(ctx, method, path, pve.Params{"dev": "/dev/sdc"}, out); err != nil {
			return err
		}
		r.w.Fake.Advance(time.Minute)
		r.created = p
		_, err = r.forOSD(false, script)
		return err
	}
	return r.Set.API("pve1").Do(ctx, method, path, p, out)
}

// A listedDisk is a row of disks/list.
type listedDisk struct {
	Dev     string `json:"devpath"`
	Type    string `json:"type"`
	Parent  string `json:"parent,omitempty"`
	Serial  string `json:"serial,omitempty"`
	Used    string `json:"used,omitempty"`
	Size    int64  `json:"size"`
	GPT     int    `json:"gpt"`
	Mounted int    `json:"mounted,omitempty"`
	OSD     int    `json:"osdid"`
}

// A blockDevice is a row of lsblk.
type blockDevice struct {
	Path, Type, Serial, FSType, PartType, PTType, MountPoint string
	Size                                                     int64
	Children                                                 []blockDevice
}

// use has the conditions of get_disks in PVE::Diskmanage, for a device without partitions.
func (d blockDevice) use(physical []nodes.PhysicalVolume) string {
	switch {
	case slices.ContainsFunc(physical, func(p nodes.PhysicalVolume) bool { return p.Device == d.Path }):
		return "LVM"
	case d.PartType == "e6d6d379-f507-44c2-a23c-238f2a3df928":
		return "LVM"
	case d.PartType == "6a898cc3-1dd2-11b2-99a6-080020736631":
		return "ZFS"
	case d.PartType == "6a945a3b-1dd2-11b2-99a6-080020736631":
		return "ZFS reserved"
	case d.FSType == "" && len(d.Children) > 0:
		return "Device Mapper"
	}
	return d.FSType
}

func (d blockDevice) mounted() int {
	if strings.HasPrefix(d.MountPoint, "/") { // not [SWAP]
		return 1
	}
	return 0
}

// list returns the disks as Proxmox VE lists them, by path.
func (r *realDisks) list(ctx context.Context, withPartitions bool) (map[string]listedDisk, error) {
	physical, err := nodes.ReadPhysicalVolumes(ctx, r)
	if err != nil {
		return nil, err
	}
	volumes, err := nodes.ReadOSDVolumes(ctx, r)
	if err != nil {
		return nil, err
	}
	text, err := r.inMachine("lsblk --json --bytes --output name,path,type,serial,fstype,parttype,pttype,size,mountpoint", "", true)
	var tree struct{ BlockDevices []blockDevice }
	if err := errors.Join(err, json.Unmarshal([]byte(text), &tree)); err != nil {
		return nil, err
	}

	osdOn := func(device string) int {
		id := -1
		for _, v := range volumes {
			if _, on := v.On(device); on && v.Kind == "block" && (v.Path == "" || strings.Contains(v.Path, "/osd-")) {
				id = v.OSD
			}
		}
		return id
	}

	all := map[string]listedDisk{}
	for _, d := range tree.BlockDevices {
		if d.Type != "disk" || d.Serial == "" {
			continue
		}
		// Each disk counts as an SSD, like those of the simulated OSDs.
		disk := listedDisk{Dev: d.Path, Type: "ssd", Serial: d.Serial, Used: d.use(physical), Size: d.Size, OSD: osdOn(d.Path)}
		if d.PTType == "gpt" {
			disk.GPT = 1
		}
		disk.Mounted = d.mounted()

		if len(d.Children) > 0 && d.Children[0].Type == "part" {
			disk.Used = "partitions"
			for _, p := range slices.Backward(d.Children) {
				if use := p.use(physical); withPartitions {
					all[p.Path] = listedDisk{Dev: p.Path, Type: "partition", Parent: d.Path, Used: use, Size: p.Size, GPT: disk.GPT, Mounted: p.mounted(), OSD: osdOn(p.Path)}
				} else if use != "" {
					disk.Used = use
				}
			}
		}
		all[d.Path] = disk
	}
	return all, nil
}

// creation checks the conditions of createosd in PVE::API2::Ceph::OSD, and returns a script that creates the volumes.
func (r *realDisks) creation(ctx context.Context, p pve.Params) (string, error) {
	disks, err := r.list(ctx, true)
	if err != nil {
		return "", err
	}
	data, found := disks[fmt.Sprint(p["dev"])]
	if !found || data.Used != "" {
		return "", fmt.Errorf("%s is missing or in use: %+v", p["dev"], data)
	}
	if r.create != nil {
		return r.create(p), nil
	}

	script := "data_on " + data.Dev
	if p["db_dev"] == nil {
		return script, nil
	}
	db, found := disks[fmt.Sprint(p["db_dev"])]
	if found && db.Used == "" {
		return fmt.Sprintf("%s; vgcreate ceph-new %s; volume ceph-new db -L%vG", script, db.Dev, p["db_dev_size"]), nil
	}
	physical, err := nodes.ReadPhysicalVolumes(ctx, r)
	for _, v := range physical {
		if db.Used == "LVM" && v.Device == db.Dev && strings.HasPrefix(v.Group, "ceph-") {
			return fmt.Sprintf("%s; volume %s db -L%vG", script, v.Group, p["db_dev_size"]), nil
		}
	}
	return "", errors.Join(err, fmt.Errorf("%s is not empty, and has no volume group of Ceph: %+v", p["db_dev"], db))
}
