package dashboards

import (
	"fmt"
	"slices"
	"testing"
)

// fullHDScreen is the number of lines of Grafana's grid in a browser on a screen of 1920 × 1080 pixels.
const fullHDScreen = 24

func TestTheFirstScreensOfQuorumAndHAHaveTheMainPanels(t *testing.T) {
	want := map[string][]string{
		uidQuorum: {"Nodes", reportedOffTable().Title, "Node states"},
		uidHA:     {"Nodes", reportedOffTable().Title, "If its node fails", "Guests"},
	}
	for _, p := range pages(t) {
		for _, title := range want[p.UID] {
			inSight := func(d drawn) bool { return d.Title == title && d.GridPos.Y+d.GridPos.H <= fullHDScreen }
			if !slices.ContainsFunc(p.Panels, inSight) {
				t.Errorf("%s: %q is not on the first screen", p.UID, title)
			}
		}
	}
}

// The columns of memberTable.
const (
	lastContactColumn = 1
	guestsColumn      = 2
	networkColumn     = 3
)

// networkOf returns the row of a node whose column Network has this text.
func networkOf(t *testing.T, node, text string) sample {
	t.Helper()
	for _, w := range networkWords() {
		if w.Text == text {
			return sample{fmt.Sprintf(`{network="%d",node=%q}`, w.Value, node), 1}
		}
	}
	t.Fatalf("the column Network has no text %q", text)
	return sample{}
}

// threeLinkedNodes returns three exporters with quorum and two links. isDown chooses the links that are down.
func threeLinkedNodes(isDown func(node, peer, link string) bool) []input {
	nodes := []string{"pve1", "pve2", "pve3"}
	values := map[string]string{}
	for _, node := range nodes {
		target := fmt.Sprintf(`cluster="a",instance=%q`, node)
		values[`up{`+target+`}`] = "1"
		values[`pve_cluster_quorum{`+target+`}`] = "1"

		for _, peer := range nodes {
			if peer == node {
				continue
			}
			for _, link := range []string{"0", "1"} {
				series := fmt.Sprintf(`corosync_link_connected{%s,peer=%q,link=%q}`, target, peer, link)
				values[series] = "1"
				if isDown(node, peer, link) {
					values[series] = "0"
				}
			}
		}
	}
	return constant(values)
}

func TestTheTableOfNodesShowsEachLinkThatIsDown(t *testing.T) {
	pulledCable := threeLinkedNodes(func(node, peer, link string) bool { return link == "1" && (node == "pve2" || peer == "pve2") })
	withoutRules(t, pulledCable, columnTest(memberTable(), networkColumn,
		networkOf(t, "pve1", "link partly down"), networkOf(t, "pve2", "LINK DOWN"), networkOf(t, "pve3", "link partly down")))

	onePair := threeLinkedNodes(func(node, peer, link string) bool { return link == "1" && node != "pve3" && peer != "pve3" })
	withoutRules(t, onePair, columnTest(memberTable(), networkColumn,
		networkOf(t, "pve1", "link partly down"), networkOf(t, "pve2", "link partly down"), networkOf(t, "pve3", "all links up")))
}

func TestWithATokenTheTableOfNodesClaimsNothingAboutLinks(t *testing.T) {
	withoutRules(t, lostNode(), columnTest(memberTable(), networkColumn))

	alive := append(lostNode(), input{`quorate_node_alive{cluster="a",node="pve3"}`, "1"})
	withoutRules(t, alive, columnTest(memberTable(), networkColumn, networkOf(t, "pve3", "still answers")))
}

func TestOnlyAnOnlineNodeHasContactNow(t *testing.T) {
	withoutRules(t, lostNode(), columnTest(memberTable(), lastContactColumn, sample{`{node="pve1"}`, 0}))

	seen := append(lostNode(),
		input{`quorate_node_absent_timestamp_seconds{cluster="a",node="pve3"}`, "7"},
		input{`quorate_node_lost_guests{cluster="a",node="pve3"}`, "2"},
		guestInfo(`cluster="a",id="qemu/100",node="pve1"`, "1"), input{`pve_up{cluster="a",id="qemu/100"}`, "1"})
	withoutRules(t, seen,
		columnTest(memberTable(), lastContactColumn, sample{`{node="pve1"}`, 0}, sample{`{node="pve3"}`, 7000}),
		columnTest(memberTable(), guestsColumn, sample{`{node="pve1"}`, 1}, sample{`{node="pve3"}`, 2}))
}

func TestTheReasonOfABootDependsOnWhatWasRead(t *testing.T) {
	var inputs []input
	var rows []sample
	for node, c := range map[string]struct{ journal, reason, want string }{
		"pve1": {"missing", "unknown", "not recorded"},
		"pve2": {"tasks", "unknown", "without a shutdown (power loss, reset or freeze)"},
		"pve3": {"tasks", "orderly", "orderly shutdown or reboot"},
		"pve4": {"read", "ha_watchdog", "reset by the HA watchdog"},
		"pve5": {"unreadable", "unknown", "reason unknown (the journal cannot be read)"},
	} {
		why := c.journal + "/" + c.reason
		if text := reasonTexts()[why]; text != c.want {
			t.Errorf("%s is shown as %q, want %q", why, text, c.want)
		}

		inputs = append(inputs, input{fmt.Sprintf(`quorate_boot_timestamp_seconds{cluster="a",node=%q,journal=%q,reason=%q}`, node, c.journal, c.reason), "7"})
		rows = append(rows, sample{fmt.Sprintf(`{node=%q,why=%q}`, node, why), 7000})
	}
	withoutRules(t, inputs, columnTest(panelOf(t, uidQuorum, "Last boot"), 0, rows...))
}

func TestTheQuorumDeviceIsNoneOnlyIfCorosyncReportsThat(t *testing.T) {
	configured := func(value string) []input {
		return constant(map[string]string{`up{cluster="a"}`: "1", `corosync_qdevice_configured{cluster="a"}`: value})
	}
	withoutRules(t, configured("0"), wantTile(t, uidQuorum, "Quorum device", "a", 3))
	withoutRules(t, configured("1"), wantNoValue(t, uidQuorum, "Quorum device"))
}

func TestTheOpenRowsOfQuorumAndHAHaveOnePanelThatIsUsuallyEmpty(t *testing.T) {
	for _, d := range []Dashboard{quorum(), ha()} {
		var empty []string
		for _, r := range d.Rows {
			for _, p := range r.Panels {
				if !r.Collapsed && p.Shows != Always {
					empty = append(empty, p.Title)
				}
			}
		}
		if len(empty) > 1 {
			t.Errorf("%s: %q are empty in a healthy cluster", d.UID, empty)
		}
	}
}

func TestTheLossOfANodeIsUnknownWhileOneMemberHasNoForecast(t *testing.T) {
	inputs := constant(map[string]string{
		`up{cluster="a"}`:                                         "1",
		`pve_cluster_quorum{cluster="a"}`:                         "1",
		`corosync_member_up{cluster="a",node="pve1",node_id="1"}`: "1",
		`corosync_member_up{cluster="a",node="pve2",node_id="2"}`: "1",
		`corosync_member_up{cluster="a",node="pve3",node_id="3"}`: "0",
		`quorate_node_loss_tolerated{cluster="a",node="pve1"}`:    "1",
	})
	withoutRules(t, inputs, wantTile(t, uidQuorum, "Can lose a node", "a", 1))

	const ofSecondNode = `quorate_node_loss_tolerated{cluster="a",node="pve2"}`
	withoutRules(t, append(inputs, input{ofSecondNode, "1"}), wantTile(t, uidQuorum, "Can lose a node", "a", 2))
	withoutRules(t, append(inputs, input{ofSecondNode, "0"}), wantTile(t, uidQuorum, "Can lose a node", "a", 0))
}
