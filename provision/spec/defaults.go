package spec

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/nodes"
)

// addDerivedDefaults sets the default values that depend on other fields. The constant defaults are in the struct tag `default` of each
// field.
func (c *Cluster) addDerivedDefaults() {
	s := &c.Spec
	if tls := &s.Access.API.TLS; tls.CAFile != "" && !c.inFile("spec.access.api.tls.pin") {
		tls.Pin = nodes.PinCA
	}

	if ceph := &s.Ceph; c.inFile("spec.ceph") {
		setIfZero(&ceph.Release, DefaultCeph(cmp.Or(s.PVE.Major, 9)).Name)
		if len(ceph.Monitors) == 0 {
			for _, n := range s.Nodes[:min(3, len(s.Nodes))] {
				ceph.Monitors = append(ceph.Monitors, n.Name)
			}
		}
		if len(ceph.Managers) == 0 {
			ceph.Managers = append(ceph.Managers, ceph.Monitors...)
		}
	}

	for i := range s.Storage {
		st := &s.Storage[i]
		if len(st.Content) == 0 {
			st.Content = append(st.Content, storageTypes[st.Type].defaultContent...)
		}
		if fs := s.Ceph.Filesystems; st.Type == StorageCephFS && len(fs) == 1 {
			setIfZero(&st.Filesystem, fs[0].Name)
		}
	}

	for _, g := range s.Guests {
		if g.CloudInit != nil && strings.EqualFold(g.CloudInit.Address, DHCP) { // as the values of an enum, it can have any case
			g.CloudInit.Address = DHCP
		}
	}

	c.addMonitoringDefaults()
}

// addMonitoringDefaults gives the exporters the API account and the Ceph user of `quorate setup`, unless the file names its own.
func (c *Cluster) addMonitoringDefaults() {
	m := &c.Spec.Monitoring
	if m.Exporter.Install && m.User == "" {
		m.User = nodes.ExporterUser
		setIfZero(&m.Token.ID, nodes.ExporterTokenID)
	}
	if m.Exporter.Install && m.Cephx.Name == "" {
		m.Cephx.Name = nodes.ExporterCephUser
		setIfZero(&m.Cephx.Keyring, nodes.ExporterKeyring)
	}
	if !m.Declared() {
		return
	}

	setIfZero(&m.Role, nodes.ExporterRole)
	setIfZero(&m.Token.ID, "quorate")
	m.Token.PrivSep = m.Token.PrivSep || !c.inFile("spec.monitoring.token.privsep")
	setIfZero(&m.Exporter.Port, nodes.ExporterPort)
	if m.Cephx.Name != "" {
		setIfZero(&m.Cephx.Keyring, "/etc/quorate/ceph."+m.Cephx.Name+".keyring")
	}
}

// setIfZero sets a field that has no value.
func setIfZero[T comparable](field *T, value T) { *field = cmp.Or(*field, value) }

// addDefaults gives each empty field the value of its struct tag `default`. It also records each value that does not come from the file, so
// that Given can recognize defaults.
func (c *Cluster) addDefaults() {
	walk("", reflect.ValueOf(c).Elem(), "", func(path string, v reflect.Value, tag reflect.StructTag) {
		// For a field with the tag `keep`, a 0 or false in the file is a value, so the default does not replace it.
		keepsZero := tag.Get("keep") != "" && c.inFile(path)
		if text := tag.Get("default"); text != "" && v.IsZero() && !keepsZero {
			if err := yaml.Unmarshal([]byte(text), v.Addr().Interface()); err != nil {
				panic(err) // a mistake in a struct tag, not in the user's file
			}
		}
		if path != "" && !c.inFile(path) && !v.IsZero() {
			c.defaults[path] = fmt.Sprint(v.Interface())
		}
	})
}

// walk calls visit for all values in v, with their paths and the tags of their fields. A parent comes before its children.
func walk(path string, v reflect.Value, tag reflect.StructTag, visit func(path string, v reflect.Value, tag reflect.StructTag)) {
	visit(path, v, tag)
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			walk(path, v.Elem(), "", visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			walk(fmt.Sprintf("%s[%d]", path, i), v.Index(i), tag, visit)
		}
	case reflect.Map:
		for _, key := range v.MapKeys() {
			element := reflect.New(v.Type().Elem()).Elem() // an element of a map cannot be changed in place
			element.Set(v.MapIndex(key))
			walk(joinPath(path, key.String()), element, tag, visit)
			v.SetMapIndex(key, element)
		}
	case reflect.Struct:
		for i, name := range yamlKeys(v.Type()) {
			walk(joinPath(path, name), v.Field(i), v.Type().Field(i).Tag, visit)
		}
	}
}
