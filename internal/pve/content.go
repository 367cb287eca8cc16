package pve

import "slices"

// A Content is the list of content types of a storage.
type Content []string

// The content types that callers ask for. Each release of Proxmox VE has these words.
const (
	VMDisks        = "images"
	ContainerDisks = "rootdir"
	Backups        = "backup"
)

// A contentType says what one word of a Content means.
type contentType struct {
	isOfGuests bool
	generic    string // the word that includes this one
	hasDisks   bool   // it allows the disks of guests, as its generic word does
}

// contentTypes has the words of pve-storage 9.1.26 (PVE::Storage::Plugin and PVE::Storage::Common).
var contentTypes = map[string]contentType{
	VMDisks:        {isOfGuests: true},
	ContainerDisks: {isOfGuests: true},
	"vm-vol":       {isOfGuests: true, generic: VMDisks, hasDisks: true},
	"vm-state":     {isOfGuests: true, generic: VMDisks}, // the memory in snapshots, and of hibernated VMs
	"ct-vol":       {isOfGuests: true, generic: ContainerDisks, hasDisks: true},

	Backups:    {},
	"iso":      {},
	"vztmpl":   {},
	"snippets": {},
	"import":   {},
	"none":     {},
}

// ContentTypes returns all content types that this package knows, sorted.
func ContentTypes() []string { return sortedWords(contentTypes) }

// ParseContent reads a list such as "images,rootdir".
func ParseContent(text string) Content { return Content(ParseList(text)) }

// Allows reports whether a storage is known to take a kind of volume. VMDisks and ContainerDisks ask for disks, so "vm-vol" allows the
// first, and "vm-state" does not.
func (c Content) Allows(kind string) bool {
	return slices.ContainsFunc(c, func(word string) bool {
		has := contentTypes[word]
		return word == kind || word == contentTypes[kind].generic || has.hasDisks && has.generic == kind
	})
}

// MayAllow is Allows for a volume that exists. A word of a later release may be the one that allows it.
func (c Content) MayAllow(kind string) bool { return c.Allows(kind) || c.Unlisted() != nil }

// MayHoldGuests reports whether running guests can depend on a storage and its free space. A word of a later release counts.
func (c Content) MayHoldGuests() bool {
	return slices.ContainsFunc(c, func(word string) bool {
		has, isListed := contentTypes[word]
		return has.isOfGuests || !isListed
	})
}

// Unlisted returns the words that this package does not know.
func (c Content) Unlisted() (words []string) {
	for _, word := range c {
		if _, isListed := contentTypes[word]; !isListed {
			words = append(words, word)
		}
	}
	return words
}

// Stored returns the list as Proxmox VE saves it: without the words that another one includes.
func (c Content) Stored() (words List) {
	for _, word := range c {
		if !slices.Contains(c, contentTypes[word].generic) {
			words = append(words, word)
		}
	}
	return words
}

// Allows is Content.Allows for the content types of the storage.
func (s Storage) Allows(kind string) bool { return Content(s.Content).Allows(kind) }
