package votequorum

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Settings are values of the running corosync, by their keys in cmap.
type Settings map[string]string

const (
	keyTwoNode        = "runtime.votequorum.two_node"
	keyTieBreakerType = "runtime.votequorum.atb_type"
	keyTieBreakerList = "quorum.auto_tie_breaker_node"
	keyWaitForAll     = "quorum.wait_for_all"
	keyDeviceModel    = "quorum.device.model"
	keyDeviceHost     = "quorum.device.net.host"
	keyAlgorithm      = "quorum.device.net.algorithm"
)

// The values of keyTieBreakerType. It is 0 if corosync has switched auto_tie_breaker off, as it does for an odd number of votes
// without wait_for_all.
const (
	lowestID  = "1"
	highestID = "2"
	listOfIDs = "3"
)

// Keys returns the keys that a forecast needs.
func Keys() []string {
	return []string{keyTwoNode, keyTieBreakerType, keyTieBreakerList, keyWaitForAll, keyDeviceModel, keyAlgorithm}
}

var settingLine = regexp.MustCompile(`(?m)^(\S+) \(\w+\) = (.*)$`)

// ParseSettings reads the output of corosync-cmapctl.
func ParseSettings(text string) Settings {
	s := Settings{}
	for _, m := range settingLine.FindAllStringSubmatch(text, -1) {
		s[m[1]] = m[2]
	}
	return s
}

// TwoNode reports whether two_node is in effect.
func (s Settings) TwoNode() bool { return s[keyTwoNode] == "1" }

// HasDevice reports whether a quorum device is configured.
func (s Settings) HasDevice() bool { return s[keyDeviceModel] != "" }

// DeviceHost returns the name or address of the server of the quorum device.
func (s Settings) DeviceHost() string { return s[keyDeviceHost] }

// FiftyFifty reports whether a quorum device uses ffsplit, which is the default.
func (s Settings) FiftyFifty() bool {
	isFFSplit := s[keyAlgorithm] == "" || s[keyAlgorithm] == "ffsplit"
	return s.HasDevice() && isFFSplit
}

// KeepsVote reports whether corosync-qdevice keeps its vote when it loses its server, until the members change.
func (s Settings) KeepsVote() bool {
	return s.HasDevice() && s[keyAlgorithm] == "lms" && s[keyWaitForAll] == "1"
}

// BreaksTies reports whether auto_tie_breaker is in effect.
func (s Settings) BreaksTies() bool {
	return slices.Contains([]string{lowestID, highestID, listOfIDs}, s[keyTieBreakerType])
}

// TieBreaker returns the member of a partition with quorum that decides its next tie, or 0 if none does.
func (s Settings) TieBreaker(members []uint32) uint32 {
	if len(members) == 0 {
		return 0
	}

	switch s[keyTieBreakerType] {
	case lowestID:
		return slices.Min(members)
	case highestID:
		return slices.Max(members)
	case listOfIDs:
		for word := range strings.FieldsSeq(s[keyTieBreakerList]) {
			rest := strings.TrimLeft(word, "0123456789")
			id, err := strconv.ParseUint(strings.TrimSuffix(word, rest), 10, 32)
			if err == nil && slices.Contains(members, uint32(id)) {
				return uint32(id)
			}
			if id == 0 || rest != "" {
				break // corosync stops at anything else, also at a comma
			}
		}
	}
	return 0
}
