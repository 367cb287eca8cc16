package main

import (
	"fmt"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/text/human"
)

// durationFlag makes a flag take a duration, in each form that human.ParseDuration accepts.
func durationFlag(flag *kingpin.FlagClause) *time.Duration {
	target := new(time.Duration)
	durationVar(flag, target)
	return target
}

// durationVar is like durationFlag, but stores the value in target.
func durationVar(flag *kingpin.FlagClause, target *time.Duration) {
	flag.SetValue(durationValue{flag: flag.Model().Name, target: target})
}

type durationValue struct {
	flag   string
	target *time.Duration
}

func (v durationValue) Set(text string) error {
	d, err := human.ParseDuration(text)
	if err != nil {
		return fmt.Errorf("--%s: %w", v.flag, err)
	}
	*v.target = d
	return nil
}

func (v durationValue) String() string { return v.target.String() }

// The environment variables with the defaults of --prometheus and --alertmanager.
const (
	prometheusVariable   = "QUORATE_PROMETHEUS_URL"
	alertmanagerVariable = "QUORATE_ALERTMANAGER_URL"
)
