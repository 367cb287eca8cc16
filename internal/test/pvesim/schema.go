package pvesim

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// schemaFacts has the calls that are played: who may make each, which node answers it, and what its parameters may be.
// These are facts of the published API schemas of Proxmox VE 8.4, 9.2 and 9.3. A line is
//
//	RELEASE METHOD PATH JSON     RELEASE is a list such as 9.2,9.3, or * for all
//	RELEASE FORMAT NAME JSON     a property string: "key=value,key=value"
//	RELEASE RETURNS PATH JSON    the answer to a GET, for tests
//
//go:embed schema.txt
var schemaFacts string

// formatFacts has the formats that the published schema only names (PVE::JSONSchema and the modules that register more): property
// strings in the same form, and lines
//
//	RELEASE PATTERN NAME REGEXP
//
//go:embed formats.txt
var formatFacts string

// Method is a call of the API: its facts and the function that plays it.
type Method struct {
	Verb     string `json:"-"`
	Path     string `json:"-"` // with variables such as {node}
	segments []string

	Perm    any                          `json:"perm,omitempty"`    // nil: root@pam only; "all", "world" or a check
	Node    bool                         `json:"node,omitempty"`    // answered by the node in the path
	NoToken bool                         `json:"noToken,omitempty"` // needs a ticket
	Params  map[string]*Param            `json:"params,omitempty"`
	OneOf   map[string]map[string]*Param `json:"oneOf,omitempty"` // by value of the parameter type

	handle handler
}

// Param is a parameter, or a key of a property string.
type Param struct {
	Type       string   `json:"type,omitempty"` // "": string
	Optional   bool     `json:"optional,omitempty"`
	Format     string   `json:"format,omitempty"`
	Enum       []string `json:"enum,omitempty"`
	Min        *float64 `json:"min,omitempty"`
	Max        *float64 `json:"max,omitempty"`
	MinLength  int      `json:"minLength,omitempty"`
	MaxLength  int      `json:"maxLength,omitempty"`
	Pattern    string   `json:"pattern,omitempty"`
	Requires   string   `json:"requires,omitempty"`
	DefaultKey bool     `json:"defaultKey,omitempty"` // of a property string: "x" means "name=x"
	Alias      string   `json:"alias,omitempty"`      // of a property string: another name of this key
	KeyAlias   string   `json:"keyAlias,omitempty"`   // the key that then gets this one's name as value
}

// schema has the calls of one release.
type schema struct {
	methods  map[string][]*Method         // by verb
	formats  map[string]map[string]*Param // property strings
	patterns map[string]*regexp.Regexp    // of the other named formats
}

// schemas are read once. They do not change.
var schemas = sync.OnceValue(func() map[Version]*schema {
	all := map[Version]*schema{}
	for _, v := range Versions() {
		all[v] = readSchema(v)
	}
	return all
})

// isAmong reports whether the first field of a line of facts includes the release.
func (v Version) isAmong(releases string) bool {
	return releases == "*" || slices.Contains(strings.Split(releases, ","), string(v))
}

func readSchema(release Version) *schema {
	s := &schema{methods: map[string][]*Method{}, formats: map[string]map[string]*Param{}, patterns: map[string]*regexp.Regexp{}}
	handlers := playedCalls()
	for line := range strings.Lines(schemaFacts + formatFacts) {
		f := strings.SplitN(line, " ", 4)
		verb, name := f[1], f[2]
		switch {
		case !release.isAmong(f[0]) || verb == "RETURNS":
		case verb == "FORMAT":
			s.formats[name] = decode[map[string]*Param](f[3])
		case verb == "PATTERN":
			s.patterns[name] = regexp.MustCompile("^(?:" + strings.TrimSuffix(f[3], "\n") + ")$")
		default:
			m := decode[*Method](f[3])
			m.Verb, m.Path, m.segments, m.handle = verb, name, split(name), handlers[verb+" "+name]
			s.methods[verb] = append(s.methods[verb], m)
		}
	}
	return s
}

func decode[T any](text string) (v T) {
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		panic(fmt.Sprintf("pvesim: %.80q: %v", text, err))
	}
	return v
}

// indexLimits say how many of each indexed parameter there are, counted from 0.
var indexLimits = map[string]int{
	"link": 8, "net": 32, "scsi": 31, "virtio": 16, "sata": 6, "ide": 4, "hostpci": 16, "ipconfig": 32, "numa": 8,
	"parallel": 3, "serial": 4, "unused": 256, "usb": 14, "virtiofs": 10, "dev": 256, "mp": 256,
}

// findParam returns the facts of a parameter; net3 has those of net[n].
func findParam(all map[string]*Param, name string) *Param {
	if p := all[name]; p != nil {
		return p
	}
	base := strings.TrimRight(name, "0123456789")
	if n := numberOr(name[len(base):], -1); n < 0 || n >= indexLimits[base] || name != fmt.Sprint(base, n) {
		return nil
	}
	return all[base+"[n]"]
}

func split(path string) []string { return strings.Split(strings.Trim(path, "/"), "/") }

// find returns a method and the values of the variables in its path. Names win over variables.
func (s *schema) find(verb, path string) (found *Method, vars map[string]string) {
	segments := split(path)
	for _, m := range s.methods[verb] {
		if v, ok := match(m.segments, segments); ok && (found == nil || len(v) < len(vars)) {
			found, vars = m, v
		}
	}
	return found, vars
}

func match(pattern, segments []string) (map[string]string, bool) {
	if len(pattern) != len(segments) {
		return nil, false
	}
	vars := map[string]string{}
	for i, p := range pattern {
		if strings.HasPrefix(p, "{") {
			vars[strings.Trim(p, "{}")] = segments[i]
		} else if p != segments[i] {
			return nil, false
		}
	}
	return vars, true
}

// FindMethod returns the method of a request such as GET /nodes/pve1/status, and the values of the variables in its path. It
// returns nil for a call that is not played.
func FindMethod(v Version, verb, path string) (*Method, map[string]string) {
	return schemas()[v].find(verb, path)
}

// check refuses a call with parameters that the schema does not allow, and names each of them.
func (s *schema) check(m *Method, params map[string]string) {
	faults := map[string]string{}
	variant := m.OneOf[params["type"]]
	s.checkAll("", m.Params, params, faults)
	s.checkAll("oneOf["+params["type"]+"].", variant, params, faults)
	for name := range params {
		if findParam(m.Params, name) == nil && findParam(variant, name) == nil {
			faults[name] = "unknown parameter"
		}
	}
	refuseParams(faults)
}

// checkAll adds what is wrong with values, given the parameters that there are.
func (s *schema) checkAll(prefix string, all map[string]*Param, values, faults map[string]string) {
	for name, p := range all {
		if _, given := values[name]; !given && !p.Optional && p.Alias == "" && !strings.HasSuffix(name, "[n]") {
			faults[prefix+name] = "property is missing and it is not optional"
		}
	}
	for name, v := range values {
		p := findParam(all, name)
		if p == nil {
			continue
		}
		if fault := s.checkValue(p, v); fault != "" {
			faults[prefix+name] = fault
		}
		if _, given := values[p.Requires]; p.Requires != "" && !given {
			faults[prefix+p.Requires] = "missing, but " + name + " requires it"
		}
	}
}

// checkValue returns what is wrong with a value, "" if nothing is.
func (s *schema) checkValue(p *Param, v string) string {
	n, err := strconv.ParseFloat(v, 64)
	length := len([]rune(v))
	switch {
	case p.Type == "array":
		return ""
	case p.Type == "boolean" && v != "0" && v != "1", p.Type == "integer" && !matches(`[+-]?\d+`, v), p.Type == "number" && err != nil:
		return "not of type " + p.Type
	case p.Enum != nil && !slices.Contains(p.Enum, v):
		return "not one of " + strings.Join(p.Enum, ", ")
	case p.Pattern != "" && !matches(p.Pattern, v):
		return "does not match the pattern"
	case length < p.MinLength || length > cmp.Or(p.MaxLength, length):
		return "too short or too long"
	case err == nil && (p.Max != nil && n > *p.Max || p.Min != nil && n < *p.Min):
		return "out of range"
	case s.formats[p.Format] != nil:
		return s.checkProperties(s.formats[p.Format], p.Format, v)
	case p.Format != "" && !s.fits(p.Format, v):
		return "not of format " + p.Format
	}
	return ""
}

// checkProperties returns what is wrong with a property string "x,key=value", where x belongs to the default key.
func (s *schema) checkProperties(keys map[string]*Param, format, v string) string {
	first := ""
	for name, p := range keys {
		if p.DefaultKey {
			first = name
		}
	}
	given, values := properties(v, first), map[string]string{}
	parts := slices.DeleteFunc(strings.Split(v, ","), func(part string) bool { return part == "" }) // not at ";", as in trunks=2;3
	if len(given) < len(parts) {
		return "a key is given twice"
	}
	for key, value := range given {
		p := keys[key]
		if p == nil || value == "" {
			return "unknown or empty key " + key
		}
		if p.KeyAlias != "" {
			values[p.KeyAlias] = key
		}
		if key = cmp.Or(p.Alias, key); values[key] != "" {
			return key + " is given twice"
		}
		values[key] = choose(keys[key].Type == "boolean", perlBoolean(value), value)
	}
	faults := map[string]string{}
	s.checkAll("", keys, values, faults)
	for _, key := range sortedKeys(faults) {
		return key + ": " + faults[key]
	}
	switch format { // what is wrong with properties that are right one by one
	case "prune-backups":
		return choose(truth(values["keep-all"]) && len(values) > 1, "keep-all excludes the other options", "")
	case "pve-vm-cpu-conf":
		known := slices.Contains(keys["reported-model"].Enum, values["cputype"]) || matches(`x86-64-v[234]|x86-64-v2-AES|host|max`, values["cputype"])
		return choose(known, "", "unknown processor")
	}
	return ""
}

// perlBoolean returns the 1 or 0 that property strings and commands make of a truth value.
func perlBoolean(v string) string {
	switch strings.ToLower(v) {
	case "1", "on", "yes", "true":
		return "1"
	case "0", "off", "no", "false":
		return "0"
	}
	return v
}

func truth(v string) bool { return perlBoolean(v) == "1" }

// properties reads a property string: "a,b=c", where a belongs to the key first.
func properties(v, first string) map[string]string {
	out := map[string]string{}
	for _, part := range strings.Split(v, ",") {
		key, value, named := strings.Cut(part, "=")
		if !named {
			key, value = first, part
		}
		if part != "" {
			out[key] = value
		}
	}
	return out
}

// isAddress reports whether a value is of a format of IP addresses, for which the schema has no pattern. known is false for another
// format.
func isAddress(format, v string) (fits, known bool) {
	ip, network, err := net.ParseCIDR(v)
	if err != nil {
		ip = net.ParseIP(v)
	} else if bits, _ := network.Mask.Size(); bits < 8 { // Proxmox VE refuses such large networks
		ip = nil
	}
	isV4, isNetwork := ip.To4() != nil, network != nil
	switch format {
	case "ip", "address", "pve-storage-server":
		return ip != nil && !isNetwork, true
	case "ipv4", "ipv4mask":
		return isV4 && !isNetwork, true
	case "ipv6":
		return ip != nil && !isV4 && !isNetwork, true
	case "CIDR":
		return ip != nil && isNetwork, true
	case "CIDRv4", "pve-ipv4-config":
		return isV4 && isNetwork, true
	case "CIDRv6", "pve-ipv6-config":
		return ip != nil && !isV4 && isNetwork, true
	}
	return false, false
}

// fits reports whether a value is of a named format. A name that ends in -list is a list of values, one that ends in -opt may be
// empty.
func (s *schema) fits(format, v string) bool {
	base, isList := strings.CutSuffix(format, "-list")
	base, isOptional := strings.CutSuffix(base, "-opt")
	for _, v := range choose(isList, listFields(v), []string{v}) {
		pattern := s.patterns[base]
		if pattern != nil && pattern.MatchString(v) || isOptional && v == "" {
			continue
		}
		if fits, known := isAddress(base, v); !known || !fits {
			return false
		}
	}
	return true
}

// listFields are the values of a list. It uses no regular expression, because the check of rights calls it for each guest.
func listFields(v string) []string {
	return strings.FieldsFunc(v, func(r rune) bool { return r == ',' || r == ';' || r <= ' ' })
}

// matches reports whether the whole of v fits a pattern of Perl. Go knows no counts above 1000, and no lookahead.
func matches(pattern, v string) bool {
	const noTemplate = `(?!.*(?:<%|\$\{))` // in the comments of interfaces, which ifupdown2 would run as Mako templates
	if strings.Contains(pattern, noTemplate) && (strings.Contains(v, "<%") || strings.Contains(v, "${")) {
		return false
	}
	pattern = strings.ReplaceAll(pattern, noTemplate, "")
	pattern = strings.NewReplacer("(?^:", "(?:", "(?^u:", "(?:", "(?^i:", "(?i:", "{,", "{0,", "{0,4096}", "*").Replace(pattern)
	re, err := regexp.Compile(`^(?:` + pattern + `)$`)
	return err == nil && re.MatchString(v)
}
