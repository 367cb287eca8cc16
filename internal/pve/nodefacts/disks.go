package nodefacts

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Disk has the SMART data of one disk.
type Disk struct {
	Path    string   `json:"path"`
	Model   string   `json:"model"`
	Serial  string   `json:"serial"`
	Type    string   `json:"type"` // hdd, ssd, nvme, usb or unknown
	Use     string   `json:"use"`
	Failing *bool    `json:"failing"` // nil if it is unknown
	Wear    *float64 `json:"wear"`    // the used fraction of the rated endurance; nil if it is unknown
}

// Disks returns the fact of smartctl. Its interval is long, because the call of smartctl in Proxmox VE wakes a disk in standby.
func Disks() Fact[[]Disk] {
	return Fact[[]Disk]{Key: keyOfSMART, Name: "the health of disks", Lane: OfDisks, Every: 12 * time.Hour, Read: readDisks, RunsLVM: true}
}

// A diskRow is a row of disks/list.
type diskRow struct {
	Path                      pve.Text `json:"devpath"`
	Model, Serial, Type, Used pve.Text
	Health                    pve.Text
	Wearout                   pve.Text   // the life that is left in percent, or N/A
	OSDs                      []pve.Text `json:"osdid-list"`
}

func readDisks(ctx context.Context, api pve.API, node string, last []Disk) (disks []Disk, err error) {
	rows, err := pve.Read[[]diskRow](ctx, api, pve.NodePath(node, "disks/list"))
	if err != nil {
		return nil, err
	}

	for _, row := range rows {
		d := row.disk()
		lacksDetails := false
		if row.needsDetails() {
			details, err := pve.Read[smartDetails](ctx, api, pve.NodePath(node, "disks/smart?disk="+url.QueryEscape(d.Path)))
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			if err != nil {
				details = smartDetails{}
			}
			d.correct(details)
			lacksDetails = details.isEmpty()
		}

		// A disk that no longer answers keeps its last wear and fault.
		if i := slices.IndexFunc(last, func(before Disk) bool { return before.identity() == d.identity() }); i >= 0 {
			if d.Failing == nil || lacksDetails {
				d.Wear = cmp.Or(d.Wear, last[i].Wear)
			}
			if d.Failing == nil && last[i].IsFailing() {
				d.Failing = new(true)
			}
		}
		disks = append(disks, d)
	}
	return disks, nil
}

func (row diskRow) disk() Disk {
	d := Disk{Path: string(row.Path), Type: string(row.Type), Use: string(row.Used), Failing: failing(string(row.Health))}
	if row.Model != "unknown" {
		d.Model = string(row.Model)
	}
	if row.Serial != "unknown" {
		d.Serial = string(row.Serial)
	}
	if left, err := strconv.ParseFloat(string(row.Wearout), 64); err == nil && left <= 100 {
		d.Wear = new((100 - left) / 100)
	}

	var osds []string
	for _, id := range row.OSDs {
		osds = append(osds, "osd."+string(id))
	}
	d.Use = cmp.Or(strings.Join(osds, ", "), d.Use)
	return d
}

// failing translates the verdict of `smartctl -H`. A SAS disk gives the text of its sense code, and 5d is the prediction of a failure.
func failing(health string) *bool {
	switch {
	case health == "PASSED", health == "OK":
		return new(false)
	case strings.HasPrefix(health, "FAILED"), strings.Contains(health, "asc=5d"), strings.Contains(health, "FAILURE"):
		return new(true)
	}
	return nil // UNKNOWN, SMART Disabled, or a warning about the temperature
}

// IsFailing reports whether the disk is known to fail.
func (d Disk) IsFailing() bool { return d.Failing != nil && *d.Failing }

func (d Disk) identity() string { return cmp.Or(d.Serial, d.Path) }

// needsDetails reports whether the list may be wrong. An NVMe disk also fails there while it is too hot. And the wear of a SATA disk is from
// an attribute that counts upwards on some models. Only a SAS disk has the health OK.
func (row diskRow) needsDetails() bool {
	d := row.disk()
	if d.Type == "nvme" {
		return d.IsFailing()
	}
	return d.Wear != nil && row.Health != "OK"
}

// smartDetails is the answer to disks/smart. It has attributes for a SATA disk, and otherwise text. It has neither if smartctl has failed.
type smartDetails struct {
	Text       pve.Text
	Wearout    pve.Float // only if a standard defines it, as for NVMe and SAS
	Attributes []struct {
		Name, Raw pve.Text
		Value     pve.Float
	}
}

func (s smartDetails) isEmpty() bool { return s.Text == "" && len(s.Attributes) == 0 }

var criticalWarning = lazyregexp.New(`Critical Warning:\s+0x([0-9a-fA-F]{2})`)

// correct judges the disk as an exporter on its node would. Without details, the verdict of the list counts, and not the wear of a SATA disk.
func (d *Disk) correct(details smartDetails) {
	if found := criticalWarning.FindStringSubmatch(string(details.Text)); found != nil {
		warnings, _ := strconv.ParseUint(found[1], 16, 8) // the pattern has checked it
		d.Failing = new(hardware.NVMeFails(int(warnings), *cmp.Or(d.Wear, new(0.0))))
	}
	if d.Type == "nvme" || details.Wearout.Known {
		return
	}

	var attributes []hardware.Attribute
	for _, a := range details.Attributes {
		attributes = append(attributes, hardware.Attribute{Name: string(a.Name), Value: a.Value.V, Raw: string(a.Raw)})
	}
	d.Wear = nil
	if wear, known := hardware.WearOfModel(strings.ReplaceAll(d.Model, "_", " "), attributes); known {
		d.Wear = &wear
	}
}
