package collector

import (
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/metricname"
)

var sensorTooHot = NewGauge("quorate_sensor_too_hot_celsius",
	"Temperature of a sensor of this node that has reached its critical temperature. Else absent.", "node", "chip", "sensor")

const (
	// Some boards report a critical temperature near 20 °C, which is wrong.
	minCriticalCelsius = 50
	// An input without a sensor shows this value or more.
	noSensorCelsius = 127
	// The drivers of AMD Zen and of some other CPUs report no critical temperature. Ryzen CPUs hold 95 °C under load by design.
	cpuCriticalCelsius = 96
)

var (
	cpuChip = lazyregexp.New(`^(k8temp|k10temp|zenpower|coretemp|cpu[0-9]*_thermal)$`)
	// The inputs without a sensor of the Super I/O chip of a board can show any value.
	superIOChip = lazyregexp.New(`^(nct6|it8|w836|f718)`)
)

type sensorKey struct{ chip, sensor string }

func sensorOf(s Series) sensorKey { return sensorKey{s.Label("chip"), s.Label("sensor")} }

// addHotSensors adds the sensors that have reached their critical temperature.
func (m *Metrics) addHotSensors(f MetricSet) {
	var self string
	for s := range f.Each(ownNode.Name) {
		self = s.Label("node")
	}

	limits := f.criticalTemperatures()
	for s, celsius := range f.Each("node_hwmon_temp_celsius") {
		if limit, hasLimit := limits[sensorOf(s)]; hasLimit && celsius >= limit {
			m.Add(sensorTooHot, celsius, self, s.Label("chip"), s.Label("sensor"))
		}
	}
}

// criticalTemperatures returns the limit of each sensor that can be trusted.
func (f MetricSet) criticalTemperatures() map[sensorKey]float64 {
	drivers := map[string]string{}
	for s := range f.Each(sensorChip.Name) {
		drivers[s.Label("chip")] = s.Label("chip_name")
	}
	labels, hasTdie := map[sensorKey]string{}, map[string]bool{}
	for s := range f.Each(metricname.NodeHwmonSensorLabel) {
		labels[sensorOf(s)] = s.Label("label")
		hasTdie[s.Label("chip")] = hasTdie[s.Label("chip")] || s.Label("label") == "Tdie"
	}
	reported := map[sensorKey]float64{}
	for s, celsius := range f.Each("node_hwmon_temp_crit_celsius") {
		reported[sensorOf(s)] = celsius
	}

	limits := map[sensorKey]float64{}
	for s, celsius := range f.Each("node_hwmon_temp_celsius") {
		key := sensorOf(s)
		hasOffset := labels[key] == "Tctl" && hasTdie[key.chip] // it is then up to 27 °C too high
		switch driver := drivers[key.chip]; {
		case reported[key] > minCriticalCelsius && celsius < noSensorCelsius && !superIOChip.MatchString(driver):
			limits[key] = reported[key]
		case cpuChip.MatchString(driver) && !hasOffset:
			limits[key] = cpuCriticalCelsius
		}
	}
	return limits
}
