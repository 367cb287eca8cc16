package pvesim

import (
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestRefusalsThatTheSchemaDoesNotShow(t *testing.T) {
	const vm, ct = "/nodes/pve1/qemu/101", "/nodes/pve1/lxc/201"
	set := func(key, value string) func(*Cluster) { return func(c *Cluster) { c.SetConfig(101, key, value) } }
	replicate := func(c *Cluster) { c.AddReplication(101, 3, 0) }
	onlyOnPve1 := func(c *Cluster) { c.update(func() { c.live.find(storages, "nas").set["nodes"] = "pve1" }) }
	const avoid = "rule=away&type=node-affinity&affinity=negative&resources=vm:102&nodes="

	for _, tt := range []struct {
		prepare          func(*Cluster)
		call, form, want string
	}{
		{set("lock", "backup"), "GET " + vm + "/migrate", "", "VM is locked"},
		{replicate, "POST " + vm + "/migrate", "target=pve2&online=1", "replicated VM"},
		{onlyOnPve1, "POST " + vm + "/migrate", "target=pve2&online=1", "not available on node 'pve2'"},
		{func(c *Cluster) { c.SetLock(102, "backup") }, "POST /nodes/pve1/qemu/102/migrate", "target=pve2&online=1", "VM is locked"},
		{nil, "POST " + ct + "/status/shutdown", "", "not running"},
		{set("balloon", "1024"), "PUT " + vm + "/config", "memory=512", "balloon value too large"},
		{nil, "PUT " + vm + "/config", "boot=order=scsi5", "invalid bootorder"},
		{set("protection", "1"), "PUT " + vm + "/config", "delete=scsi0", "protection mode"},
		{func(c *Cluster) {
			replicate(c)
			c.update(func() { c.live.find(storages, "local").set["content"] = "images" })
		}, "PUT " + vm + "/config", "scsi1=local:1", "non-replicatable volume"},
		{func(c *Cluster) {
			c.update(func() { c.live.options["next-id"] = "lower=1000,enforce=1" })
		}, "POST /nodes/pve1/qemu", "vmid=300", "outside of the range"},
		{nil, "POST /cluster/ha/rules", avoid + "pve1,pve2,pve3", "is invalid"},
		{nil, "POST /cluster/ha/rules", avoid + "pve1:2", "is invalid"},
		{nil, "POST /cluster/backup", "schedule=02:00&vmid=101&exclude=102", "Parameter verification failed"},
		{nil, "POST /cluster/backup", "schedule=02:00&all=1&notes-template={{host}}", "Parameter verification failed"},
		{func(c *Cluster) { c.LoseStorage("new", true) }, "POST /storage", "storage=new&type=nfs&server=192.0.2.9&export=/a", "not online"},
		{nil, "PUT /storage/nas", "type=rbd", "cannot change storage type"},
		{func(c *Cluster) { c.SetPackage(1, "ifupdown2", "") }, "PUT /nodes/pve1/network", "", "you need ifupdown2"},
		{nil, "PUT /nodes/pve1/network/vmbr0", "type=bridge&comments=${x}", "Parameter verification failed"},
		{func(c *Cluster) {
			c.update(func() { c.ceph.conf["cluster_network"] = "198.51.100.0/24" })
		}, "POST /nodes/pve1/ceph/osd", "dev=/dev/sdd", "No address from ceph"},
		{func(c *Cluster) {
			c.update(func() { c.node(1).cephRelease = "reef" })
		}, "POST /nodes/pve1/ceph/mon/second", "", "upgrade Ceph on this node first"},
		{func(c *Cluster) {
			c.update(func() {
				c.ceph.fs = []string{"first"}
				c.ceph.daemons["mds"] = []cephDaemon{{name: "pve1", n: c.node(1)}}
			})
		}, "POST /nodes/pve1/ceph/fs/second", "", "no standby Metadata Server"},
	} {
		c := newCluster(t, Options{Guests: []Guest{
			{VMID: 101, DiskBytes: 1 << 30, Storage: "nas"}, {VMID: 102}, {VMID: 201, Container: true, Stopped: true},
		}})
		for _, err := range []error{c.AddStorage("nas", "dir", 1<<40, 0), c.SpreadCeph(1), c.AddHAResource(HAResource{SID: "vm:102"})} {
			if err != nil {
				t.Fatal(err)
			}
		}
		c.Advance(time.Minute)
		if tt.prepare != nil {
			tt.prepare(c)
		}

		method, path, _ := strings.Cut(tt.call, " ")
		if a := root(t, c).do(1, method, path, must(url.ParseQuery(tt.form))); !strings.Contains(a.reason, tt.want) {
			t.Errorf("%s %s: %d %q, want %q", tt.call, tt.form, a.status, a.reason, tt.want)
		}
	}
}
