package dashboards

import (
	"maps"
	"sync"

	"github.com/quorate/quorate/internal/rulegen"
)

// All returns the pages, in the order of docs/reference/dashboards.md.
func All() []Dashboard {
	all := []Dashboard{cluster(), quorum(), ceph(), ha(), migration(), guestsAndNodes(), exporters()}
	for i := range all {
		all[i].hasJobMenus = true
	}
	return all
}

// problemTexts returns the short text of each alert, by name. The caller may change the map.
func problemTexts() map[string]string { return maps.Clone(shortTexts()) }

var shortTexts = sync.OnceValue(func() map[string]string {
	all, err := rulegen.ReadProperties()
	if err != nil {
		panic(err) // the source of the alerts is a constant, and the tests call this function
	}

	texts := map[string]string{}
	for name, alert := range all {
		texts[name] = alert.Short
	}
	return texts
})
