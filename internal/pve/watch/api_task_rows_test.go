package watch

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestARowOfATaskListHasAnEndOnlyIfItsTaskHasEnded(t *testing.T) {
	for fields, want := range map[string]string{
		``:                                "runs",
		`,"status":null`:                  "runs",
		`,"status":"RUNNING"`:             "runs",
		`,"endtime":300,"status":"OK"`:    "OK at 300",
		`,"endtime":"300","status":"bad"`: "bad at 300",
		`,"status":"unexpected status"`:   "unexpected status at 256",
		`,"endtime":300,"status":null`:    "error",
		`,"endtime":300,"status":["OK"]`:  "error",
	} {
		var row taskRow
		if err := json.Unmarshal([]byte(`{"upid":"UPID:pve1:00000001:00000001:00000100:qmstop:100:root@pam:"`+fields+`}`), &row); err != nil {
			t.Fatal(err)
		}

		task, err := row.task()
		got := fmt.Sprintf("%s at %d", task.Status, task.End.Unix())
		switch {
		case err != nil:
			got = "error"
		case task.End.IsZero():
			got = "runs"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", fields, got, want)
		}
	}
}
