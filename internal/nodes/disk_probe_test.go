package nodes

import (
	"math/rand/v2"
	"reflect"
	"testing"
)

func TestAProbeIsReadCompletelyOrNotAtAll(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	values := []string{"", "end", "device /dev/sdb", "kvm"}
	for range 50 {
		out := ""
		lines := func(key string) (all []string) {
			for range random.IntN(3) {
				all = append(all, values[random.IntN(len(values))])
				out += key + " " + all[len(all)-1] + "\n"
			}
			return all
		}
		want := make([]DiskProbe, 1+random.IntN(3))
		for i := range want {
			out += "device /dev/sda\n"
			want[i] = DiskProbe{
				Device: "/dev/sda", Claimed: lines("claimed") != nil, Programs: lines("program"), Guests: lines("guest"),
				Unreadable: lines("unreadable") != nil, Signatures: lines("signature"), Partitions: lines("partition"), OSDs: lines("osd"),
			}
		}
		out += "end\n"

		if got, err := parseDiskProbes(out, len(want)); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%q: %+v, %v; want %+v", out, got, err, want)
		}
		if _, err := parseDiskProbes(out, len(want)+1); err == nil {
			t.Fatalf("%q is accepted for one more device", out)
		}
		for length := range len(out) {
			if _, err := parseDiskProbes(out[:length], len(want)); err == nil {
				t.Fatalf("%q is accepted", out[:length])
			}
		}
	}
}
