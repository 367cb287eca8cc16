package chaos

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// forecastAnswer returns what the forecast reads about the cluster of a site, from the files that the package reads. isKnown is false
// for another path.
func (k *week) forecastAnswer(path string) (answer any, isKnown bool, err error) {
	hasRules := !strings.HasPrefix(k.site.Version, "8.")
	switch path {
	case "/version":
		return object{"version": k.site.Version + ".1", "release": k.site.Version}, true, nil
	case "/storage":
		return k.sectionRows("storage.cfg", "storage"), true, nil
	case "/cluster/ha/resources":
		rows := k.sectionRows("ha/resources.cfg", "sid")
		for _, row := range rows {
			row["sid"] = row["type"].(string) + ":" + row["sid"].(string)
		}
		return rows, true, nil
	case "/cluster/ha/groups":
		groups := k.sectionRows("ha/groups.cfg", "group")
		if hasRules && len(groups) == 0 {
			return nil, true, refusal(http.StatusInternalServerError, "cannot index groups: ha groups have been migrated to rules")
		}
		return groups, true, nil
	case "/cluster/ha/rules":
		if !hasRules {
			return nil, true, refusal(http.StatusNotImplemented, "Method 'GET /cluster/ha/rules' not implemented")
		}
		return append(k.sectionRows("ha/rules.cfg", "rule"), k.groupRuleRows()...), true, nil
	}
	return nil, false, nil
}

// groupRuleRows returns the rules that Proxmox VE 9 lists for the HA groups that it has not migrated yet (PVE::API2::HA::Rules).
func (k *week) groupRuleRows() (rows []object) {
	for _, group := range k.sectionRows("ha/groups.cfg", "group") {
		name := group["group"].(string)
		var members []string
		for _, r := range k.sectionRows("ha/resources.cfg", "sid") {
			if r["group"] == name {
				members = append(members, r["type"].(string)+":"+r["sid"].(string))
			}
		}

		if members != nil {
			rows = append(rows, object{
				"rule":      "ha-group-" + name,
				"type":      "node-affinity",
				"resources": strings.Join(members, ","),
				"nodes":     group["nodes"],
				"strict":    group["restricted"],
			})
		}
	}
	return rows
}

// sectionRows returns the sections of a file in /etc/pve as the API lists them. idKey is the field with the name of a section.
func (k *week) sectionRows(name, idKey string) []object {
	rows := []object{}
	file := k.files()[name]
	if file == nil {
		return rows
	}

	for line := range strings.Lines(string(file.Data)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch {
		case strings.HasSuffix(key, ":"):
			rows = append(rows, object{"type": strings.TrimSuffix(key, ":"), idKey: value})
		case key != "":
			rows[len(rows)-1][key] = value
		}
	}
	return rows
}

// offerAnswer returns what the forecast reads about a node, or nil for another path.
func (a *tokenAPI) offerAnswer(n *node, what string) (any, error) {
	switch what {
	case "status", "network", "capabilities/qemu/machines", "hardware/pci", "storage/local/content":
		if a.week != nil {
			return siteAPI{week: a.week}.nodeAnswer(n, what)
		}
	}

	if what == "status" {
		return object{"cpuinfo": object{"model": "AMD EPYC 7313P"}, "current-kernel": object{"machine": "x86_64"}}, nil
	}
	return nil, nil
}

// configAnswer returns the configuration of a guest of a site. The parameter current leaves out the pending changes.
func (k *week) configAnswer(g *guest, query url.Values) pve.Settings {
	text := k.described[g].Config
	if query.Has("current") {
		text, _, _ = strings.Cut(text, "[PENDING]")
	}
	return pve.ParseGuestFile(text)
}

// crushText returns the hosts and the rule of the CRUSH map, as `crushtool -d` prints them.
func (w *world) crushText() (text string) {
	for _, n := range w.nodes {
		text += "host " + n.name + " {\n\talg straw2\n}\n"
	}
	return text + "rule replicated_rule {\n\tid 0\n\ttype replicated\n\tstep take default\n\tstep chooseleaf firstn 0 type host\n\tstep emit\n}\n"
}
