package hardware

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/measured"
)

// A Report is the output of smartctl --json for a disk.
type Report map[string]any

// NewReport reads the output of smartctl.
func NewReport(text []byte) (r Report, err error) {
	err = json.Unmarshal(text, &r)
	return r, err
}

// Get returns the value at a path such as temperature.current, or nil.
func (r Report) Get(path string) any {
	var v any = map[string]any(r)
	for key := range strings.SplitSeq(path, ".") {
		object, _ := v.(map[string]any)
		v = object[key]
	}
	return v
}

// Number returns the value at a path as a number. A boolean gives 0 or 1, and a text such as "35 (Min/Max 20/50)" gives the number at its
// start. The second result is false if the value is missing or impossible, such as a negative count.
func (r Report) Number(path string) (float64, bool) {
	const coldest = -128 // the lowest temperature in degrees Celsius that fits into a signed byte
	n, ok := asNumber(r.Get(path))
	isBelowFreezing := strings.HasPrefix(path, "temperature.") && n < 0 && n >= coldest
	isPossible := measured.Possible(n) || isBelowFreezing
	if !ok || !isPossible {
		return 0, false
	}
	return n, true
}

// Unreadable reports whether the value at a path exists, but is not a valid number. If the value does not exist, the result is false: the
// disk just does not have it.
func (r Report) Unreadable(path string) bool {
	var v any = map[string]any(r)
	for key := range strings.SplitSeq(path, ".") {
		object, isObject := v.(map[string]any)
		if !isObject {
			return true
		}
		next, has := object[key]
		if !has {
			return false
		}
		v = next
	}
	_, known := r.Number(path)
	return !known
}

func asNumber(value any) (float64, bool) {
	switch v := value.(type) {
	case string:
		text, _, _ := strings.Cut(v, " ")
		n, err := strconv.ParseFloat(text, 64)
		return n, err == nil
	case float64:
		return v, true
	case bool:
		if v {
			return 1, true
		}
		return 0, true
	}
	return 0, false
}

// Text returns the text at the first of the paths that has one, or "".
func (r Report) Text(paths ...string) string {
	for _, path := range paths {
		if v, _ := r.Get(path).(string); strings.TrimSpace(v) != "" {
			return strings.TrimSpace(v)
		}
	}
	return ""
}

// objects returns the JSON objects in the array at a path.
func (r Report) objects(path string) (all []Report) {
	list, _ := r.Get(path).([]any)
	for _, one := range list {
		object, _ := one.(map[string]any)
		all = append(all, object)
	}
	return all
}

// Model returns the model of the disk.
func (r Report) Model() string {
	return cmp.Or(r.Text("model_name", "scsi_model_name"), "unknown")
}

// Attributes returns the attributes of a SATA disk.
func (r Report) Attributes() []Report { return r.objects("ata_smart_attributes.table") }

// errorName matches the name of an attribute that counts errors, as smartctl names it. It also matches an empty name. The ID of an
// attribute is not enough to recognize an error counter, because some SSDs use the same IDs to count reads and writes.
var errorName = lazyregexp.New(`(?i)^$|unc|_UE_|err|fail|pending|realloc|retired|bad|crc`)

// severalCounts matches a raw value in which a vendor combines several numbers, such as 0/200.
var severalCounts = lazyregexp.New(`^\d+[^\d ]`)

// The IDs of attributes that count errors.
const (
	reallocatedSectors   = 5
	uncorrectableErrors  = 187
	pendingSectors       = 197
	offlineUncorrectable = 198
	crcErrors            = 199
)

// errorCount returns the sum of the attributes with these IDs. It skips an attribute if the disk lacks it, or if its name shows that it
// does not count errors.
//
// If one of them is unreadable, the whole sum is unknown. A partial sum would rise again at the next complete reading, and that would
// look like new errors.
func (r Report) errorCount(ids ...int) (sum float64, known bool) {
	for _, a := range r.Attributes() {
		id, hasID := a.Number("id")
		if !hasID {
			return 0, false
		}
		if !slices.Contains(ids, int(id)) || !errorName.MatchString(a.Text("name")) {
			continue
		}
		if n, ok := a.Number("raw.string"); ok { // not raw.value, which can have further numbers packed into it
			sum += n
			known = true
		} else if !severalCounts.MatchString(a.Text("raw.string")) {
			return 0, false
		}
	}
	return sum, known
}

// The types of disks.
const (
	HardDisk = "hdd"
	SSD      = "ssd"
	NVMe     = "nvme"
)

// Type returns the type of the disk.
func (r Report) Type() string {
	rate, known := r.Number("rotation_rate")
	switch {
	case r.Text("device.protocol") == "NVMe", r.Get("nvme_smart_health_information_log") != nil:
		return NVMe
	case known && rate == 0:
		return SSD
	}
	return HardDisk
}

// Failing reports whether the disk says that it is failing. For an NVMe disk, it ignores the critical warning about temperature. It also
// ignores the warning about reliability if the rated endurance is used up, because the disk raises that warning for this reason alone.
func (r Report) Failing() (failing, known bool) {
	passed, known := r.Number("smart_status.passed")
	if warnings, is := r.Number("nvme_smart_health_information_log.critical_warning"); is {
		wear, _ := r.Wear()
		return NVMeFails(int(warnings), wear), true
	}
	return passed == 0, known
}

// NVMeFails reports whether the critical warnings of an NVMe disk say more than that it is too hot or worn out.
func NVMeFails(warnings int, wear float64) bool {
	const temperature, reliability = 2, 4 // bits of warnings
	ignored := temperature
	if wear >= 1 {
		ignored |= reliability
	}
	return warnings&^ignored != 0
}

// hasHealth reports whether the report has a health status or an error counter.
func (r Report) hasHealth() bool {
	_, status := r.Failing()
	_, counters := r.MediaErrors()
	return status || counters
}

// MediaErrors returns the number of errors that predict a failure.
func (r Report) MediaErrors() (sum float64, known bool) {
	if n, known := r.Number("nvme_smart_health_information_log.media_errors"); known {
		return n, true
	}
	if len(r.Attributes()) == 0 {
		return r.scsiErrors()
	}
	if r.Unreadable("rotation_rate") {
		return 0, false
	}
	if r.Type() == HardDisk {
		return r.errorCount(uncorrectableErrors, offlineUncorrectable, reallocatedSectors, pendingSectors)
	}
	// Reallocated blocks do not count on an SSD, because it replaces blocks in normal operation.
	return r.errorCount(uncorrectableErrors, offlineUncorrectable)
}

// scsiErrors returns the sum of the grown defects and the uncorrected errors of a SAS disk.
//
// If one of the two is missing because a command of smartctl has failed, the whole sum is unknown. A partial sum would rise again at the
// next complete reading, and that would look like new errors.
func (r Report) scsiErrors() (sum float64, known bool) {
	sum, hasDefects := r.Number("scsi_grown_defect_list")
	if r.Unreadable("scsi_grown_defect_list") {
		return 0, false
	}

	hasLog := false
	for _, operation := range []string{"read", "write", "verify"} {
		path := "scsi_error_counter_log." + operation + ".total_uncorrected_errors"
		if r.Unreadable(path) {
			return 0, false
		}
		if n, ok := r.Number(path); ok {
			sum += n
			hasLog = true
		}
	}

	if exit, _ := r.Number("smartctl.exit_status"); int(exit)&commandFailed != 0 {
		return sum, hasDefects && hasLog
	}
	return sum, hasDefects || hasLog
}

// PendingSectors returns the number of sectors that a hard disk cannot read now. It is unknown for SSDs, because some of them count
// corrected errors in this attribute.
func (r Report) PendingSectors() (n float64, known bool) {
	if r.Type() != HardDisk || r.Unreadable("rotation_rate") {
		return 0, false
	}
	return r.errorCount(pendingSectors)
}

// LinkErrors returns the number of damaged transfers between a SATA disk and the controller.
func (r Report) LinkErrors() (n float64, known bool) { return r.errorCount(crcErrors) }
