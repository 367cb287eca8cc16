package spec

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// hostile is what shells, units, sysctl.d and Proxmox VE's configuration files would not take for text.
var hostile = []string{"$(id)", "`id`", ";id", "|id", "&id", ">x", "<x", "\nExecStartPre=/bin/id", "\r", "\x00", "\x1b[2J", "%n", `"`, "'", `\`, "$HOME", "{a,b}", "*", "?", "!x", "#x", " x", "\tx", "(x)", "[x]", "~"}

// texts calls do for each text of a value that is not free, with its form, and a way to change it.
func texts(path string, v reflect.Value, tag string, do func(path, tag string, set func(string))) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			texts(path, v.Elem(), tag, do)
		}
	case reflect.String:
		old := v.String()
		do(path, tag, func(s string) { v.SetString(old + s) })
		v.SetString(old)
	case reflect.Slice:
		for i := range v.Len() {
			texts(fmt.Sprintf("%s[%d]", path, i), v.Index(i), tag, do)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				texts(joinPath(path, f.Tag.Get("yaml")), v.Field(i), f.Tag.Get("form"), do)
			}
		}
	}
}

func TestFieldsForNodesRefuseSpecialCharacters(t *testing.T) {
	testkit.Slow(t)
	c, err := Parse("f", []byte(read(t, everything)))
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	texts("", reflect.ValueOf(c).Elem(), "", func(path, tag string, set func(string)) {
		for _, bad := range hostile {
			control := strings.ContainsAny(bad, "\n\r\x00\x1b\t")
			if tag == "heartbeat" && slices.Contains([]string{"&id", "%n", "?", "~"}, bad) {
				continue // it stands in a file that only the relay reads, line by line
			}
			if tag == "" && !control || strings.Contains("*~", bad) && tag == "calendar" || bad == "~" && tag == "volume" || bad == " x" && tag == "calendar" || bad == "!x" && tag == "account" || bad == "#x" && (tag == "device" || tag == "disk") {
				continue // there it is text like any other
			}
			set(bad)
			if errs := c.Validate(); len(errs) == 0 {
				t.Errorf("%s takes %q", path, bad)
			}
			seen++
		}
	})
	if seen < 1000 {
		t.Errorf("only %d were tried", seen)
	}
}

func TestTextsForNodesHaveAForm(t *testing.T) {
	free := map[string]bool{"APIVersion": true, "Kind": true, "CAFile": true, "KeyFile": true, "KnownHosts": true, "Command": true, "Model": true, "Targets": true, "SecretOut": true, "Package": true, "Notify": true, "SSHKeys": true}
	var walk func(reflect.Type)
	seen := map[reflect.Type]bool{}
	walk = func(ty reflect.Type) {
		for ty.Kind() == reflect.Pointer || ty.Kind() == reflect.Slice || ty.Kind() == reflect.Map {
			ty = ty.Elem()
		}
		if ty.Kind() != reflect.Struct || seen[ty] {
			return
		}
		seen[ty] = true
		for i := range ty.NumField() {
			f := ty.Field(i)
			if !f.IsExported() {
				continue
			}
			tag, text := f.Tag.Get("form"), f.Type == reflect.TypeFor[string]() || f.Type == reflect.TypeFor[[]string]()
			if _, known := forms[tag]; tag != "" && !known || text && tag == "" && f.Tag.Get("enum") == "" && !free[f.Name] {
				t.Errorf("%s.%s: form %q", ty.Name(), f.Name, tag)
			}
			walk(f.Type)
		}
	}
	walk(reflect.TypeFor[Cluster]())
}

func TestAnAddressWithAZoneIsRefused(t *testing.T) {
	text := strings.Replace(read(t, homelab), "management: 10.0.10.11", `management: "fe80::1%$(id)"`, 1)
	if _, err := Parse("f", []byte(text)); err == nil || !strings.Contains(err.Error(), "cannot have a zone") {
		t.Error(err)
	}
}

// A few lines of << that merge each other stand for 10^9 values.
func TestNestedMergeKeysAreLimited(t *testing.T) {
	var b strings.Builder
	b.WriteString("a0: &a0 {x: 1}\n")
	for i := 1; i < 10; i++ {
		fmt.Fprintf(&b, "a%d: &a%d {<<: [%s]}\n", i, i, strings.TrimSuffix(strings.Repeat(fmt.Sprintf("*a%d, ", i-1), 10), ", "))
	}
	b.WriteString("<<: *a9\n")
	began := time.Now()
	if _, err := Parse("f", []byte(b.String())); err == nil || !strings.Contains(err.Error(), "the file has more than") {
		t.Errorf("%.300v", err)
	}
	if took := time.Since(began); took > 10*time.Second {
		t.Errorf("it took %s", took)
	}
}

func size(gb int64) pve.Int { return pve.Int{V: gb * 1e9, Known: true} }

func none() pve.Int { return pve.Int{V: -1, Known: true} }

func TestADiskIsUsedOnce(t *testing.T) {
	disks, taken := []pve.Disk{{Dev: "/dev/sdb", Type: "ssd", OSD: none(), Serial: "S1"}}, map[string]bool{}
	(OSD{Match: &Match{Type: "ssd", Count: 1}}).Choose(disks, taken)
	if found, missing := (OSD{ByID: "ata-X_S1"}).Choose(disks, taken); len(found) > 0 || !strings.Contains(missing, "another entry of osds: uses /dev/sdb already") {
		t.Errorf("%v, %q", found, missing)
	}
}

func TestChooseDisks(t *testing.T) {
	all := []pve.Disk{
		{Dev: "/dev/sda", Type: "ssd", Size: size(100), Used: "BIOS boot", OSD: none()},
		{Dev: "/dev/sdb", Type: "ssd", Size: size(960), OSD: none(), Serial: "S1", ByID: "/dev/disk/by-id/ata-X_S1"},
		{Dev: "/dev/sdc", Type: "ssd", Size: size(960), OSD: pve.Int{V: 3, Known: true}, Used: "LVM"},
		{Dev: "/dev/sdd", Type: "hdd", Size: size(4000), OSD: none(), Model: "WDC Red"},
		{Dev: "/dev/sde", Type: "ssd", Size: size(960), OSD: none(), Used: "ext4"},
		{Dev: "/dev/sdaa", Type: "ssd", Size: size(960), OSD: none()},
		{Dev: "/dev/nvme0n1", Type: "nvme", Size: size(1920), OSD: none(), WWN: "eui.0025", Serial: "N 1", ByID: "/dev/disk/by-id/nvme-M_N_1_1"},
		{Dev: "/dev/nvme0n2", Type: "nvme", Size: size(300), OSD: none(), WWN: "eui.0026", Serial: "N 1", ByID: "/dev/disk/by-id/nvme-eui.0026"},
		{Dev: "/dev/sdf", Type: "usb", Size: size(300), OSD: none(), WWN: "0x5000C500", Serial: "unknown"},
	}
	for _, tt := range []struct {
		name string
		osd  OSD
		want []string
		lack string
	}{
		{"by name", OSD{Dev: "/dev/sdb"}, []string{"/dev/sdb"}, ""},
		{"by a name that is not there", OSD{Dev: "/dev/sdz"}, nil, "no disk /dev/sdz"},
		{"by id", OSD{ByID: "ata-X_S1"}, []string{"/dev/sdb"}, ""},
		{"by another of its ids", OSD{ByID: "scsi-SATA_X_S1"}, []string{"/dev/sdb"}, ""},
		{"by WWN", OSD{ByID: "nvme-eui.0025"}, []string{"/dev/nvme0n1"}, ""},
		{"by WWN of SCSI", OSD{ByID: "scsi-35000c500"}, []string{"/dev/sdf"}, ""},
		{"by WWN in hexadecimal", OSD{Dev: "/dev/disk/by-id/wwn-0x5000c500"}, []string{"/dev/sdf"}, ""},
		{"by serial number only", OSD{ByID: "virtio-S1"}, []string{"/dev/sdb"}, ""},
		{"by id without namespace", OSD{ByID: "nvme-M_N_1"}, []string{"/dev/nvme0n1"}, ""},
		{"by id with namespace", OSD{ByID: "/dev/disk/by-id/nvme-M_N_1_2"}, []string{"/dev/nvme0n2"}, ""},
		{"a partition", OSD{ByID: "ata-X_S1-part1"}, nil, "no disk ata-X_S1-part1"},
		{"what is an OSD already comes first", OSD{Match: &Match{Type: "ssd", Count: 1}}, []string{"/dev/sdc"}, ""},
		{"by type, those in use left out", OSD{Match: &Match{Type: "ssd"}}, []string{"/dev/sdc", "/dev/sdb", "/dev/sdaa"}, ""},
		{"by size", OSD{Match: &Match{MinSize: 1e12, MaxSize: 2e12}}, []string{"/dev/nvme0n1"}, ""},
		{"by model, in any case", OSD{Match: &Match{Model: "wdc"}}, []string{"/dev/sdd"}, ""},
		{"fewer than wanted", OSD{Match: &Match{Type: "hdd", Count: 2}}, []string{"/dev/sdd"}, "2 disks are needed, but only 1 matches"},
		{"one wanted", OSD{Match: &Match{Type: "hdd", Model: "none", Count: 1}}, nil, "1 disk is needed, but none matches"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			found, lack := tt.osd.Choose(all, map[string]bool{})
			var got []string
			for _, d := range found {
				got = append(got, d.Dev)
			}
			if !slices.Equal(got, tt.want) || (tt.lack == "") != (lack == "") || !strings.Contains(lack, tt.lack) {
				t.Errorf("got %v (%s), want %v (%s)", got, lack, tt.want, tt.lack)
			}
		})
	}
}
