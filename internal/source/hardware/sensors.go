package hardware

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Sensor is a sensor of a hardware monitoring chip. Chip and Name have the values that node_exporter uses in its labels.
type Sensor struct {
	Chip, ChipName string             // platform_coretemp_0, coretemp
	Name, Label    string             // temp1, Package id 0
	Values         map[string]float64 // by kind: temp_input, temp_crit, fan_input, …
}

var (
	sensorFile  = lazyregexp.New(`^((temp|fan|power)\d+)_(input|average|min|max|crit|label)$`)
	invalidChar = lazyregexp.New(`[^a-z0-9:_]`)
)

// diskChips are the drivers of sensors inside disks. These sensors are not read, because a disk that hangs would block the reading of all
// sensors, and because reading them can keep a disk awake.
var diskChips = []string{"drivetemp", "nvme"}

// ReadSensors reads the sensors in dir, which is /sys/class/hwmon. Sensors without a value are left out.
func ReadSensors(dir string) ([]Sensor, error) {
	chips, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // the machine has no sensors, as in a virtual machine
	}
	var all []Sensor
	for _, c := range chips {
		chip := filepath.Join(dir, c.Name())
		if name := cleanName(readText(chip, "name")); !slices.Contains(diskChips, name) {
			all = append(all, readChip(chip, name)...)
		}
	}
	return all, err
}

func readChip(dir, name string) []Sensor {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil // the driver was removed
	}

	chip := chipLabel(dir, name)
	byName := map[string]*Sensor{}
	for _, f := range files {
		match := sensorFile.FindStringSubmatch(f.Name())
		if match == nil {
			continue
		}
		sensorName, sensorType, item := match[1], match[2], match[3] // for temp1_input: temp1, temp, input
		s := byName[sensorName]
		if s == nil {
			s = &Sensor{Chip: chip, ChipName: name, Name: sensorName, Values: map[string]float64{}}
			byName[sensorName] = s
		}

		text := readText(dir, f.Name())
		if item == "label" {
			s.Label = strings.ToValidUTF8(text, "?")
		} else if v, err := strconv.ParseFloat(text, 64); err == nil {
			s.Values[sensorType+"_"+item] = v
		}
	}

	var all []Sensor
	for _, s := range byName {
		if len(s.Values) > 0 {
			all = append(all, *s)
		}
	}
	return all
}

// chipLabel returns the value for Sensor.Chip. It is built from the bus and the name of the chip's device, because these stay the same
// after a reboot, unlike the number in hwmonN.
func chipLabel(dir, name string) string {
	device, err := filepath.EvalSymlinks(filepath.Join(dir, "device"))
	if err == nil {
		return cleanName(filepath.Base(filepath.Dir(device))) + "_" + cleanName(filepath.Base(device))
	}
	if name == "" {
		return filepath.Base(dir)
	}
	return name
}

func cleanName(s string) string {
	return strings.Trim(invalidChar.ReplaceAllLiteralString(strings.ToLower(s), "_"), "_")
}

// readText returns the text of a file of the kernel, or "" if it cannot be read.
func readText(path ...string) string {
	text, _ := os.ReadFile(filepath.Join(path...))
	return strings.TrimSpace(string(text))
}
