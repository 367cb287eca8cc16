package nodes

import (
	"fmt"
	"testing"
)

func TestOnlyAddressesThatOthersReachAreRead(t *testing.T) {
	const out = `[
{"ifname":"lo","flags":["LOOPBACK","UP","LOWER_UP"],"address":"00:00:00:00:00:00","addr_info":[
 {"family":"inet","local":"127.0.0.1","prefixlen":8,"scope":"host"},{"family":"inet","local":"10.15.15.50","prefixlen":32,"label":"lo:0"},
 {"family":"inet6","local":"::1","prefixlen":128,"scope":"host"}]},
{"ifname":"eno1","flags":["BROADCAST","UP"],"addr_info":[{"family":"inet","local":"198.51.100.7","address":"198.51.100.1","prefixlen":32},{},
 {"family":"inet6","local":"fd00::abcd","prefixlen":64,"temporary":true},{"family":"inet6","local":"fd00::1","prefixlen":64},
 {"family":"inet6","local":"fe80::1","prefixlen":64,"scope":"link"}]},
{"ifname":"eno2","flags":["BROADCAST"],"addr_info":[{"family":"inet","local":"10.9.9.9","prefixlen":24}]}]`
	got, err := parseAddresses(out)
	if want := "[10.15.15.50/32 198.51.100.7/32 fd00::1/64]"; err != nil || fmt.Sprint(got) != want {
		t.Errorf("%v, %v; want %s", got, err, want)
	}
	for length := range len(out) {
		if got, err := parseAddresses(out[:length]); err == nil {
			t.Fatalf("the first %d bytes are read as %v", length, got)
		}
	}
}
