package alertconfig

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/alertconfig/normal"
)

func edited(file string, e normal.Edit) string {
	lines := slices.Collect(strings.Lines(file))
	switch {
	case e.Replaces:
		lines[e.Line-1] = e.Text
	case e.Line > 0:
		lines = slices.Insert(lines, e.Line, e.Text)
	default:
		lines = append(lines, e.Text)
	}
	return strings.Join(lines, "")
}

// unchecked is readSettings without the check of the names, which reads all rules.
func unchecked(t *testing.T, file string) normal.Settings {
	t.Helper()
	c, err := Parse([]byte(file))
	if err != nil {
		t.Fatalf("%v in\n%s", err, file)
	}

	s := normal.Settings{Alerts: map[string]normal.Alert{}, SpareNodes: c.spareNodes, Layout: layoutOf([]byte(file))}
	for _, one := range c.changes {
		s.Alerts[one.alert] = normal.Alert{Overrides: one.overrides, Except: one.exempt}
	}
	return s
}

func TestAnItemNamesAnObjectOnOneNode(t *testing.T) {
	s := readSettings(t, "alerts: {ZFSPoolDegraded: {except: {pools: [rpool on pve2, tank, data on pve1@other], nodes: [pve4]}}}")
	for o, want := range map[normal.Object]bool{
		{Node: "pve2", Pool: "rpool"}: true,
		{Node: "pve1", Pool: "rpool"}: false,
		{Node: "pve2", Pool: "data"}:  false,
		{Node: "pve1", Pool: "data"}:  false,
		{Node: "pve1", Pool: "tank"}:  true,
		{Node: "pve4", Pool: "rpool"}: true,
	} {
		if got := s.Excuses("ZFSPoolDegraded", o); got != want {
			t.Errorf("%+v is excused: %t", o, got)
		}
	}

	for entry, want := range map[string]string{
		"CephPoolNearFull: {except: {pools: [vms on pve1]}}":          `is not about one node: write vms without "on pve1"`,
		"ZFSPoolDegraded: {except: {pools: [rpool on pve1.example]}}": "is not valid",
		"GuestDown: {except: {guests: [100 on pve1]}}":                "expected a list of VMIDs",
	} {
		if _, err := ReadSettings("alerts.yaml", []byte("alerts:\n  "+entry)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives %v, want %q", entry, err, want)
		}
	}
}

func TestAnItemNamesAFileSystemInOneVM(t *testing.T) {
	s := readSettings(t, `alerts: {VMDiskFull: {except: {mountPoints: [/data in 100, /boot, 'D:\ in 101']}}}`)
	for o, want := range map[normal.Object]bool{
		{VMID: 100, MountPoint: "/data"}: true,
		{VMID: 101, MountPoint: "/data"}: false,
		{VMID: 100, MountPoint: "/"}:     false,
		{VMID: 102, MountPoint: "/boot"}: true,
		{VMID: 101, MountPoint: `D:\`}:   true,
	} {
		if got := s.Excuses("VMDiskFull", o); got != want {
			t.Errorf("%+v is excused: %t", o, got)
		}
	}
}

func TestAnOfferNamesTheLineToChange(t *testing.T) {
	pool := normal.Warning{Alert: "ZFSPoolDegraded", Objects: []normal.Object{{Node: "pve1", Pool: "rpool"}}}
	disk := normal.Warning{Alert: "ContainerDiskNearFull", Objects: []normal.Object{{VMID: 205, Tags: "cache"}}, Used: 0.95, Full: 0.98}
	const overrides = "alerts:\n  ContainerDiskNearFull:\n    overrides:\n"

	for _, c := range []struct {
		file    string
		warning normal.Warning
		want    normal.Edit
	}{
		{"#alerts:\n", pool, normal.Edit{Text: "alerts:\n  ZFSPoolDegraded:\n    except: {pools: [rpool on pve1]}\n"}},
		{"alerts:\nspareNodes: []\n", pool, normal.Edit{Line: 1, Text: "  ZFSPoolDegraded:\n    except: {pools: [rpool on pve1]}\n"}},
		{"alerts:\n    ZFSPoolDegraded:\n        for: 1h\n", pool, normal.Edit{Line: 2, Text: "        except: {pools: [rpool on pve1]}\n"}},
		{
			"alerts:\n  ZFSPoolDegraded:\n    except: {pools: [rpool on pve2]} # später\n", pool,
			normal.Edit{Line: 3, Replaces: true, Text: "    except: {pools: [rpool on pve1, rpool on pve2]} # später\n"},
		},
		{
			overrides + "      - {guests: [205], threshold: 94}\n", disk,
			normal.Edit{Line: 4, Replaces: true, Text: "      - {guests: [205], threshold: 96.5}\n"},
		},
		{overrides + "    - {tags: [cache], threshold: 94}\n", disk, normal.Edit{Line: 3, Text: "    - {guests: [205], threshold: 96.5}\n"}},
		{"alerts:\n  ZFSPoolDegraded: &a {except: {nodes: [pve4]}}\n  ZFSPoolErrors: *a\n", pool, normal.Edit{}},
	} {
		if got := unchecked(t, c.file).Offer(c.warning).Edit; got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.file, got, c.want)
		}
	}
}

// Each offer must give a valid file that ends its warning, keeps the earlier ones ended, and leaves a threshold below the critical one.
func TestOffersCanBeTakenOneAfterTheOther(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	pick := func(names ...string) string { return names[random.IntN(len(names))] }
	for _, file := range []string{
		"", "{}\n", "alerts: {}\n", "alerts: {\n}\nspareNodes:\n", "\ufeffalerts:\r\n  StorageNearFull: {overrides: []}\r\n",
		"  alerts:\n     ZFSPoolDegraded:\n       except:\n         pools:\n         - tank\n  spareNodes:\n    - pve9\n",
		"alerts:\n  StorageNearFull:\n    overrides:\n      - storages:\n          - / on pve1\n        threshold: 90 # old\n",
	} {
		var taken []normal.Warning
		s := unchecked(t, file)
		for range 6 {
			name := pick("/", "a:b", "pve/data", "1e3")
			w := normal.Warning{Alert: pick("StorageNearFull", "ZFSPoolDegraded", "NodeNotBack"), Used: 0.905 + 0.07*random.Float64(), Full: 0.98}
			w.Objects = []normal.Object{{Node: pick("pve1", "pve2"), Storage: name, Pool: name}}
			offer := s.Offer(w)
			if offer.Text == "" {
				continue
			}

			file = edited(file, offer.Edit)
			s = unchecked(t, file)
			taken = append(taken, w)
			for _, w := range taken {
				o := w.Objects[0]
				limit := s.Limit("StorageNearFull", o)
				isEnded := s.Excuses(w.Alert, o)
				switch w.Alert {
				case "StorageNearFull":
					isEnded = w.Used < limit && limit < w.Full
				case "NodeNotBack":
					isEnded = s.IsSpare(o.Node)
				}
				if !isEnded {
					t.Fatalf("%+v has not ended with\n%s", w, file)
				}
			}
		}
		if len(taken) < 3 {
			t.Errorf("only %d offers were made for\n%s", len(taken), file)
		}
	}
}

func TestNoOfferMakesAListTooLong(t *testing.T) {
	guests := func(count int) string { return "guests: [" + strings.Repeat("100, ", count-1) + "100]" }
	backup := normal.Warning{Alert: "GuestNotBackedUp", Objects: []normal.Object{{VMID: 205}, {VMID: 206}}}
	memory := normal.Warning{Alert: "ContainerMemoryLow", Objects: []normal.Object{{VMID: 205}}, Used: 0.96}

	for _, c := range []struct {
		entry   string
		warning normal.Warning
		fits    bool
	}{
		{"{except: {" + guests(98) + "}}", backup, true},
		{"{except: {tags: [lab], " + guests(98) + "}}", backup, false},
		{"{overrides: [{threshold: 97, " + guests(99) + "}]}", memory, true},
		{"{overrides: [{threshold: 97, " + guests(100) + "}]}", memory, false},
	} {
		file := "alerts:\n  " + c.warning.Alert + ": " + c.entry + "\n"
		offer := unchecked(t, file).Offer(c.warning)
		if _, err := Parse([]byte(edited(file, offer.Edit))); err != nil || (offer.Text != "") != c.fits || offer == (normal.Offer{}) {
			t.Errorf("%.70q gets the offer %.70q, and then: %v", file, offer.Note+offer.Text, err)
		}
	}
}
