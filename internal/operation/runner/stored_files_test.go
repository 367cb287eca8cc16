package runner

import (
	"path"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
	"github.com/quorate/quorate/internal/ui/progress"
)

func wantWholeFile[T any](t *testing.T, file, name, key string) {
	t.Helper()
	text := stored.Read(t, file)
	m := newMachine(t, nil)
	m.files["/var/lib/quorate/operations/a/"+path.Base(file)] = string(text)

	var value T
	if found, err := readFile(t.Context(), directory{shell: m, id: "a"}, name, key, &value); !found || err != nil {
		t.Fatalf("%s: found is %t, error %v", file, found, err)
	}
	stored.WantWhole(t, text, value)
}

func TestTheStoredFilesOfAnOperationOpenWhole(t *testing.T) {
	wantWholeFile[Request](t, "8a97bdc/request.json", requestFile, "id")
	wantWholeFile[Request](t, "1355c151/request.json", requestFile, "id")
	wantWholeFile[starts](t, "8a97bdc/starts.json", startsFile, "count")
	wantWholeFile[Result](t, "8a97bdc/result.json", resultFile, "exit")

	text := stored.Read(t, "8a97bdc/quorate-operation-rolling-update.json")
	records, err := progress.Parse(text)
	if err != nil || len(records) != 1 {
		t.Fatal(records, err)
	}
	stored.WantWhole(t, text, records[0])
	if file := records[0].Kind.File(); file != "priv/quorate-operation-rolling-update.json" {
		t.Errorf("no release has stored the record in %s", file)
	}
}
