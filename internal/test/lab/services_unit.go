package lab

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// A unit has the settings of a service of systemd, from its file and its drop-ins. The lab understands only what the units of
// quorate use.
type unit struct {
	name     string // without ".service"
	settings map[string][]string
}

// serviceName matches the services that `setup`, `pager install` and `backup timer` install.
var serviceName = regexp.MustCompile(`^quorate(-(relay|alertmanager|prometheus|targets|backup))?$`)

// readUnit returns such a service from the files of a node. ok is false for any other unit.
func readUnit(name string, files map[string]pvesim.File) (u unit, ok bool) {
	name = strings.TrimSuffix(name, ".service")
	file := unitDir + name + ".service"
	if _, ok := files[file]; !ok || !serviceName.MatchString(name) {
		return u, false
	}
	u = unit{name: name, settings: map[string][]string{}}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if path != file && !strings.HasPrefix(path, file+".d/") {
			continue
		}
		for line := range strings.Lines(files[path].Content) {
			if key, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok && !strings.HasPrefix(key, "#") {
				u.settings[key] = append(u.settings[key], value)
			}
		}
	}
	return u, true
}

// get returns the last value of a setting, or "".
func (u unit) get(key string) string {
	if values := u.settings[key]; len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

// words returns the words of all values of a setting.
func (u unit) words(key string) []string { return unitWords(strings.Join(u.settings[key], " ")) }

// environment returns the variables that the unit sets.
func (u unit) environment() map[string]string {
	all := map[string]string{}
	for _, word := range u.words("Environment") {
		name, value, _ := strings.Cut(word, "=")
		all[name] = value
	}
	return all
}

// command returns the arguments of a setting such as ExecStart. As in systemd, $NAME becomes any number of words, and ${NAME}
// a part of one.
func (u unit) command(key string, environment map[string]string) (argv []string) {
	for _, word := range unitWords(u.get(key)) {
		if name, ok := strings.CutPrefix(word, "$"); ok && !strings.ContainsAny(name, "{$") {
			argv = append(argv, unitWords(environment[name])...)
			continue
		}
		argv = append(argv, os.Expand(word, func(name string) string {
			if name == "$" {
				return name
			}
			return environment[name]
		}))
	}
	return argv
}

// credentials returns the content of the unit's credentials by name. read returns a file of the node.
func (u unit) credentials(read func(path string) (string, bool)) (map[string]string, error) {
	all := map[string]string{}
	for _, setting := range u.settings["SetCredential"] {
		name, value, _ := strings.Cut(setting, ":")
		all[name] = value
	}
	for _, setting := range u.settings["LoadCredential"] {
		name, path, _ := strings.Cut(setting, ":")
		if text, ok := read(path); ok {
			all[name] = text
		} else if _, hasDefault := all[name]; !hasDefault {
			return nil, fmt.Errorf("%s: the file %s of a credential does not exist", u.name, path)
		}
	}
	return all, nil
}

var unitWord = regexp.MustCompile(`"(?:\\.|[^"\\])*"|\S+`)

// unitWords splits a value at spaces outside double quotes.
func unitWords(value string) []string {
	unescape := strings.NewReplacer(`\\`, `\`, `\"`, `"`, `%%`, `%`)
	words := unitWord.FindAllString(value, -1)
	for i, word := range words {
		if len(word) > 1 && word[0] == '"' && word[len(word)-1] == '"' {
			word = word[1 : len(word)-1]
		}
		words[i] = unescape.Replace(word)
	}
	return words
}
