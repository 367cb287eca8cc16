package promcheck

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/text/textfile"
)

// checkLocalFile checks what the API hides: secrets, and whether the templates exist. The API does not name the configuration file
// either. So this reads alertmanager.yml beside the bundle, and returns nothing if that file is missing or not merged.
func (c routing) checkLocalFile(example routing, samples []amroute.Labels) (items []check.Item) {
	const name = "alertmanager.yml"
	isOurs := func(path string) bool { return strings.HasSuffix(path, "/"+amtemplate.Path) }
	templates := texts(yamledit.Get(c.root, "templates"))
	i := slices.IndexFunc(templates, isOurs)
	if i < 0 {
		return nil
	}
	file := filepath.Join(strings.TrimSuffix(templates[i], amtemplate.Path), "..", name)
	text, err := textfile.Read(file, 16<<20)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return []check.Item{unknown(name, "passwords and templates are not checked: "+err.Error(), "run this check as a user who can read "+file)}
	}
	local, err := parseRouting(text)
	if err != nil || !slices.ContainsFunc(texts(yamledit.Get(local.root, "templates")), isOurs) {
		return nil
	}
	if _, err := os.Stat(templates[i]); errors.Is(err, fs.ErrNotExist) {
		items = append(items, failed(name, "the template file "+templates[i]+" is missing",
			"run `quorate bundle write` again, and reload Alertmanager"))
	}
	reported := c.checkReceivers(example, samples)
	for _, item := range local.checkReceivers(example, samples) {
		if item.State == check.OK {
			continue
		}
		if slices.Contains(reported, item) {
			return items
		}
		items = append(items, failed(name, file+": "+item.Found, item.Repair))
	}
	return orGood(items, name, file+" has current copies of your receivers")
}
