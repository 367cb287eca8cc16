package relay

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/test/stored"
)

func storedDir(t *testing.T, name string) StateDir {
	return StateDir(filepath.Dir(stored.Copy(t, name)))
}
func TestAStoredOutboxOpensWhole(t *testing.T) {
	var o outbox
	if err := o.load(storedDir(t, "687bd9d4/outbox.json"), []string{"0", "1"}, endNow()); err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, stored.Read(t, "687bd9d4/outbox.json"), outboxFile{Version: outboxVersion, Entries: o.list()})
}

// A record counts only while the checksum of its address is the same, so this also proves that the checksums have not changed.
func TestAStoredLogOfSentMessagesOpensWhole(t *testing.T) {
	notify := notify.ParseInstalled("page generic://phone/?template=json\ngeneric://chat/?template=json\nday generic://desk/?template=json")
	l := &New(Config{Notify: notify, Now: endNow}).sentLog
	if err := l.load(storedDir(t, "687bd9d4/sent.json"), receiversOf(notify), endNow()); err != nil {
		t.Fatal(err)
	}
	stored.WantWhole(t, stored.Read(t, "687bd9d4/sent.json"), sentLogFile{Version: sentLogVersion, Records: l.list(), Addresses: l.addresses})
}

func TestAStoredNotifyFileOpensWhole(t *testing.T) {
	var got []notify.Address
	for _, a := range notify.ParseInstalled(string(stored.Read(t, "e515c1a/notify"))) {
		got = append(got, a.Upgraded())
	}

	want := []notify.Address{
		{URL: "generic+http://127.0.0.1:8080/page?template=json"},
		{URL: "me@example.com"},
		{For: "page", URL: "ntfy://127.0.0.1:8080/topic?priority=urgent&scheme=http"},
		{For: "day", URL: "office@example.com"},
		{For: "heartbeat", URL: "http://127.0.0.1:8080/alive"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("the addresses are %#v", got)
	}
}
