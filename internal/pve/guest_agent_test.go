package pve_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/pve"
)

// agentAnswers has the result of each command as JSON, or else the text of an HTTP 500.
type agentAnswers map[string]string

func (a agentAnswers) Do(_ context.Context, _, at string, _ pve.Params, out any) error {
	result := a[path.Base(at)]
	if !json.Valid([]byte(result)) {
		return &pve.Error{Kind: pve.Server, Status: 500, Text: result}
	}
	return json.Unmarshal([]byte(`{"result":`+result+`}`), out)
}

func TestEachAnswerOfAnAgentHasItsState(t *testing.T) {
	refusal := func(reason string) string {
		return `{"error":{"class":"CommandNotFound","desc":"Command guest-get-fsinfo has been disabled` + reason + `"}}`
	}
	commands := func(freeze bool) string {
		return fmt.Sprintf(`{"supported_commands":[{"name":"guest-fsfreeze-thaw","enabled":true},{"name":"guest-get-fsinfo","enabled":false},
			{"name":"guest-fsfreeze-freeze","enabled":%t}]}`, freeze)
	}

	for _, c := range []struct {
		fileSystems, info string
		want              pve.AgentState
	}{
		{"[]", "", pve.AgentWorks},
		{"No QEMU guest agent configured", "", pve.AgentNone},
		{"QEMU guest agent is not running", "", pve.AgentSilent},
		{"VM 100 qga command 'guest-get-fsinfo' failed - got timeout", "", pve.AgentSlow},
		{refusal(": the agent is in frozen state"), "", pve.AgentFrozen},
		{refusal(": the command is not allowed"), commands(false), pve.AgentFrozen},
		{refusal(": the command is not allowed"), commands(true), pve.AgentRefuses},
		{`"a text"`, "", pve.AgentRefuses},
		{"VM 100 is not running", "", ""},
	} {
		state, _, err := pve.ReadFileSystems(t.Context(), agentAnswers{"get-fsinfo": c.fileSystems, "info": c.info}, pve.Guest{VMID: 100})
		if state != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%s: %q and %v, want %q", c.fileSystems, state, err, c.want)
		}
	}
}

func TestOnlyFileSystemsThatCanFillUpAreKept(t *testing.T) {
	_, got, err := pve.ReadFileSystems(t.Context(), agentAnswers{"get-fsinfo": `[
		{"mountpoint":"D:\\","type":"CDFS","used-bytes":7,"total-bytes":7},
		{"mountpoint":"E:\\","type":"UDF","used-bytes":7,"total-bytes":7},
		{"mountpoint":"System Reserved","type":"NTFS","used-bytes":6,"total-bytes":7},
		{"mountpoint":"C:\\","type":"NTFS","used-bytes":5,"total-bytes":10},
		{"mountpoint":"/snap/core/1","type":"squashfs","used-bytes":7,"total-bytes":7},
		{"mountpoint":"/old-agent","type":"ext4"},
		{"mountpoint":"/wrong","type":"ext4","used-bytes":8,"total-bytes":7},
		{"mountpoint":"/<b>@all\n","type":"ext4","used-bytes":1,"total-bytes":4},
		{"mountpoint":"/","type":"xfs","used-bytes":0,"total-bytes":4,"total-bytes-privileged":9}]`}, pve.Guest{})

	want := []pve.FileSystem{
		{MountPoint: "/", Type: "xfs", Size: 4},
		{MountPoint: "/_b__all_", Type: "ext4", Used: 1, Size: 4},
		{MountPoint: `C:\`, Type: "NTFS", Used: 5, Size: 10},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v and %v, want %v", got, err, want)
	}
}

func TestAGuestCannotSendManyOrLongNamesNorHideAFullFileSystem(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	characters := []rune("ab/ä\"'`<>@$*[]{}\x00\n\u202e")
	for range 50 {
		rows := []map[string]any{{"mountpoint": "/full", "type": "xfs", "used-bytes": 100, "total-bytes": 100}}
		for range random.IntN(100) {
			name := make([]rune, random.IntN(400))
			for i := range name {
				name[i] = characters[random.IntN(len(characters))]
			}
			rows = append(rows, map[string]any{"mountpoint": string(name), "type": string(name), "used-bytes": random.IntN(100), "total-bytes": 100})
		}
		text, _ := json.Marshal(rows)
		_, all, _ := pve.ReadFileSystems(t.Context(), agentAnswers{"get-fsinfo": string(text)}, pve.Guest{})

		seen := map[string]bool{}
		for _, f := range all {
			isLong := utf8.RuneCountInString(f.MountPoint) > 200 || utf8.RuneCountInString(f.Type) > 16
			if isLong || seen[f.MountPoint] || strings.ContainsAny(f.MountPoint+f.Type, string(characters[4:])) {
				t.Fatalf("kept %+v", f)
			}
			seen[f.MountPoint] = true
		}
		if len(all) > pve.MaxFileSystems || !seen["/full"] {
			t.Fatalf("kept %d file systems; the full one: %t", len(all), seen["/full"])
		}
	}
}

func TestEachLockButHibernationHasALimitOfTime(t *testing.T) {
	for _, name := range append(pve.GuestLocks(), "of-a-later-release") {
		lock := pve.GuestLock(name)
		if hasLimit := lock.TimeLimit() > 0; hasLimit == lock.IsOfHibernation() {
			t.Errorf("the lock %s has the limit %s", name, lock.TimeLimit())
		}
	}
}

func TestAFileSystemWithSeveralMountPointsIsKeptOnce(t *testing.T) {
	row := func(device, mountPoint string, used, size int) string {
		return fmt.Sprintf(`{"name":%q,"mountpoint":%q,"type":"btrfs","used-bytes":%d,"total-bytes":%d}`, device, mountPoint, used, size)
	}
	rows := []string{row("sdb1", "/data", 9900, 10000), row("sdc1", "/srv", 5000, 10000), row("sdc1", "/srv/quota", 99, 100)}
	for i := range pve.MaxFileSystems {
		rows = append(rows, row("sda2", fmt.Sprint("/var/lib/pods/", i), 9950+i, 10000+i)) // the guest writes meanwhile
	}
	rows = append(rows, row("sda2", "/", 9950, 10000), row("sda2", "/home", 9950, 10000))

	_, all, err := pve.ReadFileSystems(t.Context(), agentAnswers{"get-fsinfo": "[" + strings.Join(rows, ",") + "]"}, pve.Guest{})
	var got []string
	for _, f := range all {
		got = append(got, f.MountPoint)
	}
	if want := []string{"/", "/data", "/srv", "/srv/quota"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q and %v, want %q", got, err, want)
	}
}
