package pvesim

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// What a later release can add to answers and files. The names of Proxmox VE 9.3 are from the code of its other clients.

// SendNewFields adds the fields of Proxmox VE 9.3, and unknown fields of each form, to the answers and to the files in /etc/pve.
func (c *Cluster) SendNewFields() { c.update(func() { c.newFields = true }) }

const guestUID = "abcdefghijklmnopqrs2"

// answerOf returns the data of an answer as it is sent.
func (c *Cluster) answerOf(data any) any {
	if !c.newFields {
		return data
	}
	return withNewFields(data, "")
}

// withNewFields returns a copy in which each record has more fields. key is the one under which its parent has the value.
func withNewFields(v any, key string) any {
	switch v := v.(type) {
	case bag:
		return bag(withNewFields(list(v), key).(list))
	case list:
		return rows(v, func(item any) any { return withNewFields(item, "") })
	case []any:
		return withNewFields(list(v), key)
	case map[string]any:
		return withNewFields(obj(v), key)
	case map[string]string:
		record := obj{}
		for name, text := range v {
			record[name] = text
		}
		return withNewFields(record, key)
	case obj:
		out := obj{}
		for name, value := range v {
			out[name] = withNewFields(value, name)
		}
		if !hasNamesAsKeys(v, key) {
			maps.Copy(out, newFieldsOf(v))
		}
		return out
	}
	return v
}

// hasNamesAsKeys reports whether an object is a table of nodes, services or the like, and not a record.
func hasNamesAsKeys(o obj, key string) bool {
	tables := []string{
		"node_status", "service_status", "lrm_status", "node_request", "results", "nodelist", "ids", "interface", "checks",
		"not_allowed_nodes", "mapped-resource-info", "application_metadata",
	}
	isPath := func(name string) bool { return strings.HasPrefix(name, "/") }
	return slices.Contains(tables, key) || strings.HasPrefix(key, "/") || slices.ContainsFunc(sortedKeys(o), isPath)
}

func newFieldsOf(record obj) obj {
	fields := obj{
		"new-text": "a,b=c", "new-number": -1.5, "new-flag": true, "new-null": nil, "new-list": list{1, obj{"a": nil}},
		"new-object": obj{"allOf": list{obj{"oneOf": list{}}}},
	}
	switch {
	case record["vmid"] != nil:
		fields["uid"] = guestUID
		fields["rtime"] = 1764000100
	case record["smbios1"] != nil, record["rootfs"] != nil && record["ostype"] != nil:
		fields["meta"] = "uid=" + guestUID + ",rtime=1764000100"
	case record["type"] == "cluster":
		fields["cluster-id"] = guestUID
	case record["allowed-tags"] != nil:
		fields["next-id"] = obj{"lower": 100, "enforce": 1, "unique": 1}
	}
	return fields
}

// addNewKeys adds to the files of /etc/pve what withNewFields adds to an answer.
func addNewKeys(files map[string]string) {
	header := regexp.MustCompile(`(?m)^[\w-]+: \S+\n`)
	for name, text := range files {
		var value any
		switch {
		case strings.HasPrefix(name, "priv/"):
		case strings.HasPrefix(text, "{") && json.Unmarshal([]byte(text), &value) == nil:
			files[name] = string(encode(withNewFields(value, "")))
		case name == "datacenter.cfg":
			files[name] += "next-id: lower=100,enforce=1,unique=1\nnew-key: a=b;c\n"
		case name == "corosync.conf":
			files[name] = strings.ReplaceAll(text, "node {\n", "node {\n    new_key: 1\n    new_section {\n      a: b\n    }\n")
		case strings.HasPrefix(name, "nodes/") && strings.HasSuffix(name, ".conf"):
			files[name] += "meta: uid=" + guestUID + ",rtime=1764000100\nnew-key0: a:b,c=d\n\n[special:new]\nnet9: bridge=none\n"
		case strings.HasSuffix(name, ".cfg"):
			files[name] = header.ReplaceAllString(text, "${0}\tnew-flag\n\tnew-key a=b,c d\n")
		}
	}
}
