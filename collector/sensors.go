package collector

import (
	"context"

	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	sensorChip = NewGauge("node_hwmon_chip_names",
		"Name of the driver of a chip. Always 1.", "chip", "chip_name")
	sensorLabel = NewGauge(metricname.NodeHwmonSensorLabel,
		"What a sensor measures, as the driver names it. Always 1.", "chip", "sensor", "label")
)

// A sensorValue maps one kind of hwmon file, such as temp_input, to a metric. unit converts the kernel's value, for example millidegrees,
// to the unit of the metric.
type sensorValue struct {
	kind   string
	family *Family
	unit   float64
}

func newSensorValue(kind, name, help string, unit float64) sensorValue {
	return sensorValue{kind, NewGauge("node_hwmon_"+name, help, "chip", "sensor"), unit}
}

var sensorValues = []sensorValue{
	newSensorValue("temp_input", "temp_celsius", "Temperature.", 1e-3),
	newSensorValue("temp_max", "temp_max_celsius", "Highest normal temperature of the sensor.", 1e-3),
	newSensorValue("temp_crit", "temp_crit_celsius", "Critical temperature of the sensor.", 1e-3),
	newSensorValue("fan_input", "fan_rpm", "Speed of the fan in revolutions per minute.", 1),
	newSensorValue("fan_min", "fan_min_rpm", "Lowest normal speed of the fan.", 1),
	newSensorValue("power_input", "power_watt", "Power consumption.", 1e-6),
	newSensorValue("power_average", "power_average_watt", "Average power consumption.", 1e-6),
}

// SensorsSpec returns the collector of this node's hardware sensors.
func SensorsSpec() Spec {
	families := []*Family{sensorChip, sensorLabel}
	for _, v := range sensorValues {
		families = append(families, v.family)
	}

	return Spec{
		Name: "hwmon", Scope: Node,
		Help:     "Temperatures, fans and power consumption of this node, with the names of node_exporter. Sensors in disks are in the collector `disk`.",
		Families: families,
		Has:      func(s Sources) bool { return s.Sensors != nil },
		Lacks:    "no hardware sensors on this machine",
		Collect: func(ctx context.Context, s Sources, m *Metrics) error {
			sensors, err := s.Sensors(ctx)

			chips := map[string]bool{}
			for _, one := range sensors {
				if !chips[one.Chip] {
					chips[one.Chip] = true
					m.Add(sensorChip, 1, one.Chip, one.ChipName)
				}
				if one.Label != "" {
					m.Add(sensorLabel, 1, one.Chip, one.Name, one.Label)
				}
				for _, v := range sensorValues {
					if value, known := one.Values[v.kind]; known {
						m.Add(v.family, value*v.unit, one.Chip, one.Name)
					}
				}
			}
			return err
		},
	}
}
