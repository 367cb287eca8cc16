package journal

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func TestParseReadsEachFormOfAField(t *testing.T) {
	for value, want := range map[string]string{
		`"text"`: "text", `[27,91,255]`: "\x1b[\xff", `[ 104, 105 ]`: "hi", `null`: "", `[]`: "", `["a",[98],null]`: "a\nb\n",
	} {
		got, damaged := Parse(`{"__REALTIME_TIMESTAMP":"1700000000000001","__MONOTONIC_TIMESTAMP":"2000000","_BOOT_ID":"b",` +
			`"_COMM":"cron","_PID":"7","_UID":"0","MESSAGE":` + value + "}\n")
		entry := Entry{Time: time.UnixMicro(1700000000000001).UTC(), Uptime: 2 * time.Second, Boot: "b", Program: "cron", PID: 7, Root: true, Message: want}
		if damaged != 0 || len(got) != 1 || got[0] != entry {
			t.Errorf("%s: %+v, %d damaged", value, got, damaged)
		}
	}
}

func TestEachLineIsAnEntryOrCountsAsDamaged(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		message := make([]byte, r.IntN(20))
		numbers := make([]int, len(message))
		for i := range message {
			message[i] = byte(r.IntN(256))
			numbers[i] = int(message[i])
		}
		array, _ := json.Marshal(numbers)
		line := fmt.Sprintf(`{"__REALTIME_TIMESTAMP":"5","MESSAGE":%s}`, array)
		broken := []byte(line)
		broken[r.IntN(len(broken))] = `[]{}",: 0x`[r.IntN(10)]
		entries, damaged := Parse(strings.Join([]string{line, line[:r.IntN(len(line))], string(broken)}, "\n"))
		if damaged == 0 || len(entries)+damaged != 3 || entries[0].Message != string(message) {
			t.Fatalf("%s, %s: %+v, %d damaged", line, broken, entries, damaged)
		}
	}
}

func TestParseBoots(t *testing.T) {
	boots, err := ParseBoots(`[{"index":0,"boot_id":"ab","first_entry":1000000,"last_entry":3000000}]`)
	if err != nil || len(boots) != 1 || boots[0] != (Boot{"ab", time.Unix(1, 0).UTC(), time.Unix(3, 0).UTC()}) {
		t.Errorf("%v, %v", boots, err)
	}
	for _, text := range []string{"", "[]", "null", " 0 ab Mon 2026-03-02"} {
		if _, err := ParseBoots(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
