package provisionproof

import (
	"encoding"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

const everyField = "testdata/every-field.yaml"

// notReadBack returns the fields that import cannot read from a cluster, each with its reason. A field stands for all below it too.
func notReadBack() map[string]string {
	const connection = "it says how this machine connects; import copies it from the file that it has used"
	return map[string]string{
		"spec.access":                    connection,
		"spec.nodes[].hostKey":           connection,
		"spec.nodes[].fingerprint":       connection,
		"spec.nodes[].endpoint":          connection,
		"spec.pve.upgrade":               "it is an order for new nodes, and leaves no setting",
		"spec.pve.hosts":                 "import writes new, so that apply keeps /etc/hosts of the members",
		"spec.nodes[].osds[].match":      "import names each disk that the match has selected",
		"spec.nodes[].osds[].dev":        "import writes byId if the disk has one; TestTheAdviceForALogicalVolumeLeadsToACluster reads dev back",
		"spec.nodes[].osds[].wipe":       "it is a permission, which an import must not give",
		"spec.nodes[].nics[].unmanaged":  "apply does not build such an address; TestARoutedMeshIsToldToConfigureItsAddresses reads it back",
		"spec.guests[].template.import":  "a disk does not record the image from which it was made",
		"spec.containers":                "apply creates no container; TestTheFileHasTheHASettingsOfAContainer reads them back",
		"spec.knownErrors":               "it is no setting of a cluster, but the result of checks",
		"spec.monitoring":                "its secrets cannot be read, and an imported file must not replace the exporters; a note names the token",
		"spec.storage[].password.file":   "a cluster does not record where a secret came from; import writes env",
		"spec.storage[].password.prompt": "a cluster does not record where a secret came from; import writes env",
	}
}

// fieldsOf returns the paths of all values that a type of the cluster file can have. [] stands for an item of a list or a map.
func fieldsOf(t reflect.Type, path string) (all []string) {
	switch {
	case t == reflect.TypeFor[spec.Secret]():
		return []string{path + ".env", path + ".file", path + ".prompt"}
	case t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
	case t.Kind() == reflect.Pointer:
		return fieldsOf(t.Elem(), path)
	case t.Kind() == reflect.Slice, t.Kind() == reflect.Map:
		return fieldsOf(t.Elem(), path+"[]")
	case t.Kind() == reflect.Struct:
		for f := range t.Fields() {
			if name := f.Tag.Get("yaml"); name != "" {
				all = append(all, fieldsOf(f.Type, strings.TrimPrefix(path+"."+name, "."))...)
			}
		}
		return all
	}
	return []string{path}
}

// addValues stores the values below a node of YAML by their paths. An item of a list has its name in the path, or else its position.
func addValues(values map[string]string, n *yaml.Node, t reflect.Type, path string) {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

	switch n.Kind {
	case yaml.ScalarNode:
		values[strings.TrimPrefix(path, ".")] = n.Value
	case yaml.SequenceNode:
		for i, item := range n.Content {
			key := fmt.Sprint(i)
			if item.Kind == yaml.MappingNode && slices.Contains([]string{"name", "id"}, item.Content[0].Value) {
				key = item.Content[1].Value
			}
			addValues(values, item, t.Elem(), path+"["+key+"]")
		}
	case yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			key := pair[0].Value
			if t.Kind() == reflect.Map {
				addValues(values, pair[1], t.Elem(), path+"["+key+"]")
				continue
			}
			field := reflect.TypeFor[string]() // of a secret
			for f := range t.Fields() {
				if f.Tag.Get("yaml") == key {
					field = f.Type
				}
			}
			addValues(values, pair[1], field, path+"."+key)
		}
	}
}

func valuesOf(t *testing.T, text string) map[string]string {
	t.Helper()
	var document yaml.Node
	must(t, yaml.Unmarshal([]byte(text), &document))
	values := map[string]string{}
	addValues(values, document.Content[0], reflect.TypeFor[spec.Cluster](), "")
	return values
}

func fieldOf(path string) string { return regexp.MustCompile(`\[[^]]*\]`).ReplaceAllString(path, "[]") }

func isBelow(field, other string) bool {
	return field == other || strings.HasPrefix(field, other+".") || strings.HasPrefix(field, other+"[]")
}

func isReadBack(field string) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Keys(notReadBack())), func(other string) bool { return isBelow(field, other) })
}

func TestEachFieldIsInTheRoundTripOrHasAReason(t *testing.T) {
	text, err := os.ReadFile(everyField)
	must(t, err)
	used := map[string]bool{}
	for path := range valuesOf(t, string(text)) {
		used[fieldOf(path)] = true
	}

	fields := fieldsOf(reflect.TypeFor[spec.Cluster](), "")
	for _, field := range fields {
		if !used[field] && isReadBack(field) {
			t.Errorf("add %s to %s, or to notReadBack", field, everyField)
		}
	}
	for listed := range notReadBack() {
		if !slices.ContainsFunc(fields, func(field string) bool { return isBelow(field, listed) }) {
			t.Errorf("the format has no field %s", listed)
		}
	}
}

// inOrder returns an answer of JSON as text, with its keys and lists sorted. The simulator shuffles both, as Perl does.
func inOrder(n *yaml.Node) string {
	var parts []string
	for i, child := range n.Content {
		if n.Kind != yaml.MappingNode {
			parts = append(parts, "("+inOrder(child)+")")
		} else if i%2 == 1 {
			parts = append(parts, n.Content[i-1].Value+"="+inOrder(child))
		}
	}
	slices.Sort(parts)
	return n.Value + strings.Join(parts, " ")
}

// configurationOf returns what a simulated cluster has stored, without the help of import.
func configurationOf(t *testing.T, w *World) map[string][]string {
	t.Helper()
	byChance := regexp.MustCompile(`(?m)^(vmgenid|smbios1|meta): .*$`)
	all := map[string][]string{}
	for name, text := range w.Fake.EtcPVE(1) {
		if strings.HasSuffix(name, ".cfg") || strings.HasSuffix(name, ".conf") {
			all[name] = strings.Split(strings.TrimSpace(byChance.ReplaceAllString(text, "")), "\n\n")
		}
	}

	for i, node := range w.Spec.NodeNames() {
		for _, section := range sections(t, w, i+1) {
			all["network"] = append(all["network"], node+" "+strings.TrimSuffix(section, " mtu 1500"))
		}
		all["watchdog"] = append(all["watchdog"], output(t, w, i+1, "cat /etc/default/pve-ha-manager"))
	}
	for _, o := range w.Fake.OSDs() {
		o.ID = 0
		all["OSDs"] = append(all["OSDs"], fmt.Sprintf("%+v", o))
	}
	osdID := regexp.MustCompile(`"id":"\d+"|"name":"osd\.\d+"`) // it depends on which node is faster
	answers := []string{"pvs --reportformat json --units b --nosuffix --options pv_name,vg_name,lv_count,vg_free", "ceph osd crush rule dump --format json"}
	for _, what := range []string{"osd", "pool", "mon", "mgr", "mds", "fs", "cfg/db"} {
		answers = append(answers, "pvesh get /nodes/pve1/ceph/"+what+" --output-format json")
	}
	for _, command := range answers {
		var answer yaml.Node
		text := osdID.ReplaceAllString(output(t, w, 1, command), `"name":"osd"`)
		must(t, yaml.Unmarshal([]byte(text), &answer))
		all[command] = strings.Split(inOrder(&answer), ") (")
	}

	for _, lines := range all {
		slices.Sort(lines)
	}
	return all
}

func TestAnImportBuildsTheSameCluster(t *testing.T) {
	testkit.Slow(t)
	text, err := os.ReadFile(everyField)
	must(t, err)
	fresh := func(wipe string) *World {
		return cabledMachines(t, parseFile(t, string(text)), func(o *pvesim.Options) {
			for i := range o.Machines {
				o.Machines[i].Disks = mixedDisks()
				o.Machines[i].Disks[4].Partitions[2].Used = wipe
			}
		})
	}

	first := fresh("ext4")
	expect(t, first, applyWithWipe, operation.ExitOK)
	imported := importText(t, first)

	got := valuesOf(t, imported)
	for path, want := range valuesOf(t, string(text)) {
		if isReadBack(fieldOf(path)) && got[path] != want {
			t.Errorf("%s is %q in the import, want %q", path, got[path], want)
		}
	}
	_, notes, _ := strings.Cut(imported, "# Not in this file")
	if strings.Count(notes, "\n#") != strings.Count(notes, "\n# the partition tables") {
		t.Error("the import has notes about something that a file has built")
	}

	second := fresh("")
	second.Spec = parseFile(t, imported)
	expect(t, second, applyChecked, operation.ExitOK)
	if diff := cmp.Diff(configurationOf(t, first), configurationOf(t, second)); diff != "" {
		t.Errorf("(-first +second)\n%s", diff)
	}
	if t.Failed() {
		t.Log(imported)
	}
}
