package rulegen

import (
	_ "embed"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// promisedRecords lists the recording rules that the manual or the dashboards of a release name.
//
//go:embed promised.txt
var promisedRecords string

// readByProgram returns the recording rules that are not promised, and that the relay, the status page or a command reads.
func readByProgram() []string {
	return []string{
		"quorate:boot_unexpected:timestamp_seconds",
		"quorate:ceph_network_bad_path",
		"quorate:ceph_network_small_only",
		"quorate:ceph_network_works",
		"quorate:guest_failure:timestamp_seconds",
		"quorate:history_steady:guests",
		"quorate:history_steady:nodes",
		"quorate:link_broken",
		"quorate:network_up",
		"quorate:node_corosync_down",
		"quorate:node_lost:start",
		"quorate:node_reset",
		"quorate:node_without_pmxcfs_since_boot",
		"quorate:problem:named",
		"quorate:problem:since",
		"quorate:quorum_lost:since",
		"quorate:quorum_lost:start",
		"quorate:storage_away",
		"quorate:vm_paused:seconds",
	}
}

var recordInText = lazyregexp.New(`\w+(?::\w+)+`)

// UnusedRecords returns the names of the recording rules that are not promised, and that nothing reads, directly or through other
// rules. The readers are the alerts among the rules, this program, and the queries in otherText.
func UnusedRecords(rules []alerts.Rule, otherText string) map[string]bool {
	unread := map[string][]string{} // the expressions, by the name of the record
	readers := append(readByProgram(), promisedRecords, otherText)
	for _, rule := range rules {
		if rule.Record != "" {
			unread[rule.Record] = append(unread[rule.Record], rule.Expr)
			continue
		}
		readers = append(readers, rule.Expr)
		readers = slices.AppendSeq(readers, maps.Values(rule.Annotations))
		readers = slices.AppendSeq(readers, maps.Values(rule.Labels))
	}

	// A name can directly follow an escape in a quoted string.
	escapes := strings.NewReplacer(`\n`, " ", `\t`, " ")
	for i := 0; i < len(readers); i++ {
		for _, name := range recordInText.FindAllString(escapes.Replace(readers[i]), -1) {
			readers = append(readers, unread[name]...)
			delete(unread, name)
		}
	}

	unused := map[string]bool{}
	for name := range unread {
		unused[name] = true
	}
	return unused
}
