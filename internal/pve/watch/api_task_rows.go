package watch

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/quorate/quorate/internal/pve"
)

// A taskRow has those fields of a task that its UPID lacks. pve.Task checks each field by itself, which took a quarter of a scrape.
type taskRow struct {
	UPID    string          `json:"upid"`
	EndTime pve.Int         `json:"endtime"`
	Status  json.RawMessage `json:"status"`
}

// readNodeTasks reads a task list of the API.
func readNodeTasks(ctx context.Context, api pve.API, path string) ([]NodeTask, error) {
	rows, err := pve.ReadOften[[]taskRow](ctx, api, path)
	if err != nil {
		return nil, err
	}

	tasks := make([]NodeTask, len(rows))
	for i, row := range rows {
		if tasks[i], err = row.task(); err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
	}
	return tasks, nil
}

func (row taskRow) task() (NodeTask, error) {
	id, err := pve.ParseUPID(row.UPID)
	if err != nil {
		return NodeTask{}, err
	}

	listed := pve.Task{StartTime: pve.Int{V: id.Start.Unix(), Known: true}, EndTime: row.EndTime}
	switch {
	case row.Status == nil:
	case string(row.Status) == "null" && row.EndTime.Known:
		return NodeTask{}, fmt.Errorf("the task %s has ended without a status", row.UPID)
	default:
		if err := listed.Status.UnmarshalJSON(row.Status); err != nil {
			return NodeTask{}, fmt.Errorf("the status of the task %s: %w", row.UPID, err)
		}
	}

	t := NodeTask{UPID: row.UPID, Node: id.Node, Type: id.Type, ID: id.ID, Start: id.Start}
	if !listed.Runs() {
		t.End = listed.End()
		t.Status = string(listed.Status)
	}
	return t, nil
}
