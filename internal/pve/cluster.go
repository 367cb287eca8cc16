package pve

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A Version is the version of Proxmox VE on a node.
type Version struct {
	Release Text `json:"release" allow:"wrong"` // 9.2
	RepoID  Text `json:"repoid" allow:"wrong"`
	Version Text `json:"version"` // 9.2.11
}

// UnmarshalJSON refuses wrong values.
func (v *Version) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, v) }

// Numbers returns the major and the minor version: 9 and 2 for 9.2.11. They are 0 if the version is not known.
func (v Version) Numbers() (major, minor int) {
	_, _ = fmt.Sscanf(string(v.Version), "%d.%d", &major, &minor)
	return major, minor
}

// Version reads the version of the node that answers.
func (c *Client) Version(ctx context.Context) (Version, error) {
	return Read[Version](ctx, c, "/version")
}

// ClusterStatus reads /cluster/status. If some rows cannot be read, it returns the others, and an error of kind Type.
func (c *Client) ClusterStatus(ctx context.Context) (Members, error) {
	rows, err := readSharedList(ctx, c, "/cluster/status", (*statusRow).complete)
	return membersOf(rows), err
}

// A Resource is a row of /cluster/resources: a node, guest or storage. For a lost node, numbers such as CPU and memory are not known.
type Resource struct {
	ID     string `json:"id"` // node/NAME, qemu/VMID, lxc/VMID, storage/NODE/NAME, …
	Type   string `json:"type"`
	Node   string `json:"node"`
	Name   Text   `json:"name"`
	Status string `json:"status"` // of a node or a storage: online, available, …; for a guest, see Guest

	VMID     Int    `json:"vmid"`
	Template Bool   `json:"template"`
	Tags     Text   `json:"tags"`
	Pool     Text   `json:"pool"`
	Lock     string `json:"lock"`
	HAState  string `json:"hastate"` // of a node or a guest; "" without HA

	Storage    Text   `json:"storage"`
	PluginType string `json:"plugintype"`
	Content    Text   `json:"content"`
	Shared     Bool   `json:"shared"`

	CPU       Float  `json:"cpu"`    // from 0 to 1, where 1 means that all of MaxCPU is in use
	MaxCPU    Float  `json:"maxcpu"` // cores; may be a fraction for a container
	Mem       Int    `json:"mem"`    // this field and those up to DiskWrite are in bytes
	MaxMem    Int    `json:"maxmem"`
	Disk      Int    `json:"disk"`
	MaxDisk   Int    `json:"maxdisk"`
	NetIn     Int    `json:"netin"`
	NetOut    Int    `json:"netout"`
	DiskRead  Int    `json:"diskread"`
	DiskWrite Int    `json:"diskwrite"`
	Uptime    Int    `json:"uptime"` // seconds
	Level     string `json:"level"`  // a node's subscription
}

func (*Resource) optionalFields() []string {
	return []string{"cpu", "maxcpu", "mem", "maxmem", "disk", "maxdisk", "netin", "netout", "diskread", "diskwrite", "uptime", "name", "level"}
}

// check marks impossible numbers, such as negative sizes, as not known. It reports whether the row has the fields that its type requires.
func (r *Resource) check() bool {
	forgetNegative(&r.VMID, &r.Mem, &r.MaxMem, &r.Disk, &r.MaxDisk, &r.NetIn, &r.NetOut, &r.DiskRead, &r.DiskWrite, &r.Uptime)
	forgetImpossible(&r.CPU, &r.MaxCPU)
	switch r.Type {
	case KindVM, KindContainer:
		return r.ID != "" && r.Node != "" && r.Status != "" && r.VMID.Known
	case "node":
		return r.ID != "" && r.Node != ""
	case "storage":
		return r.ID != "" && r.Node != "" && r.Status != ""
	}
	return r.ID != "" && r.Type != ""
}

// ReadResources reads all rows of /cluster/resources.
func ReadResources(ctx context.Context, api API) ([]Resource, error) {
	return readAllRows(ctx, api, "/cluster/resources", (*Resource).check)
}

// Resources reads /cluster/resources. The API silently omits the rows for which the user has no privilege; see MissingRights. If some rows
// cannot be read, Resources returns the others, and an error of kind Type.
func (c *Client) Resources(ctx context.Context) ([]Resource, error) {
	return readSharedList(ctx, c, "/cluster/resources", (*Resource).check)
}

// A Task is a row of a task list. Times are in seconds since 1970.
type Task struct {
	UPID      string   `json:"upid"`
	Node      string   `json:"node" allow:"wrong"`
	Type      TaskType `json:"type" allow:"wrong"`
	ID        Text     `json:"id" allow:"wrong"` // usually a VMID; may be empty
	User      string   `json:"user" allow:"wrong"`
	StartTime Int      `json:"starttime" allow:"wrong"`
	EndTime   Int      `json:"endtime" allow:"wrong"` // not known for a running task
	Status    Text     `json:"status" allow:"null"`   // "" for a running task; OK, "WARNINGS: 2" or an error
}

// UnmarshalJSON reads a task. If its node, type, ID or start time is wrong or missing, the value comes from the UPID.
func (t *Task) UnmarshalJSON(text []byte) error {
	if err := UnmarshalStrict(text, t); err != nil {
		return err
	}
	if id, err := ParseUPID(t.UPID); err == nil {
		t.Node = cmp.Or(t.Node, id.Node)
		t.Type = cmp.Or(t.Type, id.Type)
		t.ID = cmp.Or(t.ID, Text(id.ID))
		t.StartTime = cmp.Or(t.StartTime, Int{V: id.Start.Unix(), Known: true})
	}
	if t.Runs() {
		return nil
	}

	// The field Task.Status allows null, but only a running task may have that status. This task has ended, so decode its status again into
	// a field that rejects null.
	var ended struct {
		Status Text `json:"status"`
	}
	return UnmarshalStrict(text, &ended)
}

// Result returns what the status of the task means.
func (t Task) Result() TaskResult { return ResultOf(string(t.Status)) }

// Runs reports whether the task has neither an end nor a result.
func (t Task) Runs() bool { return !t.EndTime.Known && t.Result() == TaskRuns }

// End returns when the task has ended. If the end time is not known, it returns the start time, so that the tasks of a guest still sort in
// the right order.
func (t Task) End() time.Time { return UnixTime(cmp.Or(t.EndTime, t.StartTime)) }

// Failed returns whether the task has ended with an error.
func (t Task) Failed() bool { return !t.Runs() && !t.Result().Succeeded() }

func (t Task) String() string {
	return strings.TrimSpace(string(t.Type)+" "+string(t.ID)) + " on " + t.Node
}

// RunningTasks reads the tasks that run on a node.
func RunningTasks(ctx context.Context, api API, node string) ([]Task, error) {
	all, err := Read[[]Task](ctx, api, NodePath(node, "tasks?source=active"))
	return slices.DeleteFunc(all, func(t Task) bool { return !t.Runs() }), err
}

// An UncoveredGuest is a guest that no enabled backup job includes.
type UncoveredGuest struct {
	VMID Int    `json:"vmid"`
	Type string `json:"type"` // qemu or lxc
	Name Text   `json:"name" allow:"wrong"`

	// HasDisabledJob is set if a disabled job names the guest, or if all jobs are disabled. A disabled job for all guests or for a pool does
	// not count beside an enabled one: people keep such a job to run it by hand, and it includes each new guest.
	HasDisabledJob bool `json:"-"`
}

// UnmarshalJSON refuses wrong values.
func (g *UncoveredGuest) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, g) }

// NotBackedUp returns the guests that no enabled backup job includes. Proxmox VE has such a list, but it treats a guest as covered even if
// its job is disabled. So NotBackedUp adds the guests whose jobs are all disabled. It needs Sys.Audit on /.
func (c *Client) NotBackedUp(ctx context.Context) ([]UncoveredGuest, error) {
	guests, err := readSharedList(ctx, c, "/cluster/backup-info/not-backed-up", func(g *UncoveredGuest) bool { return g.VMID.Known })
	if err != nil {
		return guests, err
	}

	jobs, err := BackupJobs().List(ctx, c)
	if IsKind(err, NotImplemented) {
		// A proxy in front of the API may allow only the paths that prometheus-pve-exporter reads. Continue without the jobs then.
		err = nil
	}
	disabled := func(j BackupJob) bool { return j.Enabled.Known && !j.Enabled.V }
	if err != nil || !slices.ContainsFunc(jobs, disabled) {
		return guests, err
	}

	enabledJobs := slices.DeleteFunc(slices.Clone(jobs), disabled)
	rows, err := c.Resources(ctx)
	for _, r := range rows {
		listed := slices.ContainsFunc(guests, func(g UncoveredGuest) bool { return g.VMID.V == r.VMID.V })
		if !r.VMID.Known || listed {
			continue
		}
		if !slices.ContainsFunc(enabledJobs, func(j BackupJob) bool { return j.Includes(r) }) {
			isNamed := slices.ContainsFunc(jobs, func(j BackupJob) bool { return len(j.VMIDs) > 0 && j.Includes(r) })
			guests = append(guests, UncoveredGuest{VMID: r.VMID, Type: r.Type, Name: r.Name, HasDisabledJob: isNamed || len(enabledJobs) == 0})
		}
	}
	return guests, err
}

// QDevice reads the output of corosync-qdevice-tool on the answering node. It is empty without a quorum device.
func (c *Client) QDevice(ctx context.Context) (map[string]Text, error) {
	settings, err := ReadQDevice(ctx, c)
	if err != nil {
		return nil, err
	}

	device := make(map[string]Text, len(settings))
	for key, value := range settings {
		device[key] = Text(value)
	}
	return device, nil
}
