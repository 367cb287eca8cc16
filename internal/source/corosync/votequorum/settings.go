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

// The values of keyTieBreakerType. The key is 0 if corosync has switched auto_tie_breaker off, which it does for an odd number of votes
// without wait_for_all.
const (
	lowestID  = "1"
	highestID = "2"
	listOfIDs = "3"
)

// Keys returns the cmap keys that Settings must have for a forecast of the quorum.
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

// FiftyFifty reports whether a quorum device is configured with the algorithm ffsplit, which is the default.
func (s Settings) FiftyFifty() bool {
	isFFSplit := s[keyAlgorithm] == "" || s[keyAlgorithm] == "ffsplit"
	return s.HasDevice() && isFFSplit
}

// KeepsVote reports whether corosync-qdevice keeps voting after it has lost its server, until the membership changes. It does so with the
// algorithm lms and wait_for_all.
func (s Settings) KeepsVote() bool {
	return s.HasDevice() && s[keyAlgorithm] == "lms" && s[keyWaitForAll] == "1"
}

// BreaksTies reports whether auto_tie_breaker is in effect.
func (s Settings) BreaksTies() bool {
	return slices.Contains([]string{lowestID, highestID, listOfIDs}, s[keyTieBreakerType])
}

// TieBreaker returns the ID of the node whose half keeps quorum if a partition with quorum splits into equal halves (auto_tie_breaker).
// members are the node IDs in that partition. It returns 0 if no node breaks the tie.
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
		// The first ID in the list that is a member breaks the tie.
		for word := range strings.FieldsSeq(s[keyTieBreakerList]) {
			// Split the word into its leading digits and the rest: "2,3" gives the ID 2 and the rest ",3".
			rest := strings.TrimLeft(word, "0123456789")
			id, err := strconv.ParseUint(strings.TrimSuffix(word, rest), 10, 32)
			if err == nil && slices.Contains(members, uint32(id)) {
				return uint32(id)
			}
			if id == 0 || rest != "" {
				break // corosync ends the list at a 0 and at any character that is no digit, even a comma
			}
		}
	}
	return 0
}
