// Package kube turns the content of a bundle into Kubernetes objects for the Prometheus Operator and for the sidecar of Grafana's
// Helm chart. It does not connect to Kubernetes. The objects have no namespace, so kubectl chooses it.
//
// Each file becomes an object of its own, because `kubectl apply` keeps a copy of an object in an annotation of at most 256 KiB.
package kube

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle"
)

// ownerLabel has the value "quorate" on all objects. `kubectl apply --prune` uses it to find the objects of an older bundle.
const ownerLabel = "app.kubernetes.io/managed-by"

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

type object[Spec any] struct {
	APIVersion string            `yaml:"apiVersion"`
	Kind       string            `yaml:"kind"`
	Metadata   metadata          `yaml:"metadata"`
	Spec       Spec              `yaml:"spec,omitempty"`
	Data       map[string]string `yaml:"data,omitempty"`
}

type metadata struct {
	Name   string            `yaml:"name"`
	Labels map[string]string `yaml:"labels"`
}

// Manifest returns the objects as YAML documents. Each object gets the labels.
func Manifest(c bundle.Content, labels map[string]string) ([]byte, error) {
	if _, set := labels[ownerLabel]; set {
		return nil, fmt.Errorf("the label %s marks the objects of Quorate: use another label", ownerLabel)
	}
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	for _, job := range c.Jobs {
		if err := e.Encode(scrapeConfig(job, labels)); err != nil {
			return nil, err
		}
	}
	if err := encodeFiles(e, c.Rules, labels, prometheusRule); err != nil {
		return nil, err
	}
	if err := encodeFiles(e, c.Dashboards, labels, dashboardConfigMap); err != nil {
		return nil, err
	}
	err := e.Close()
	return out.Bytes(), err
}

// A converter makes the object for one file.
type converter[Spec any] func(file string, text []byte, labels map[string]string) (object[Spec], error)

func encodeFiles[Spec any](e *yaml.Encoder, files map[string][]byte, labels map[string]string, convert converter[Spec]) error {
	for _, file := range slices.Sorted(maps.Keys(files)) {
		o, err := convert(file, files[file], labels)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if err := e.Encode(o); err != nil {
			return err
		}
	}
	return nil
}

func dashboardConfigMap(file string, text []byte, labels map[string]string) (object[struct{}], error) {
	all := map[string]string{"grafana_dashboard": "1"}
	maps.Copy(all, labels)
	name := strings.TrimPrefix(strings.TrimSuffix(file, ".json"), "quorate-")
	var compact bytes.Buffer
	err := json.Compact(&compact, text)
	return object[struct{}]{
		APIVersion: "v1",
		Kind:       "ConfigMap",
		Metadata:   newMetadata("dashboard-"+name, all),
		Data:       map[string]string{file: compact.String()},
	}, err
}

func newMetadata(name string, labels map[string]string) metadata {
	m := metadata{Name: objectName(name), Labels: map[string]string{ownerLabel: "quorate"}}
	maps.Copy(m.Labels, labels)
	return m
}

// objectName returns a name that Kubernetes accepts. If characters had to be replaced, it appends a hash of the original name, so that
// Lab_1 and lab-1 get different names.
func objectName(name string) string {
	name = "quorate-" + name
	valid := strings.TrimRight(notInName.ReplaceAllString(strings.ToLower(name), "-"), "-")
	if valid == name {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%s-%x", valid, sum[:4])
}
