package operation

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
)

// An AlertsFile is a copy of the alerts file of an exporter with a token. An operation takes it along to the node on which it runs.
type AlertsFile struct {
	Path string `json:"path"`
	Text []byte `json:"text"`
}

// ReadNormal returns what the user has declared normal: in the alerts file in /etc/pve, or else in c.AlertsFile. It returns nil if there
// is no such file. A mistake in the file is a part of the settings, which then excuse nothing.
func (c *Cluster) ReadNormal(ctx context.Context, node string) (*normal.Settings, error) {
	text, err := nodes.Read(ctx, c.Nodes.Shell(node), alertconfig.Path)
	file := AlertsFile{Path: alertconfig.Path, Text: []byte(text)}
	switch {
	case errors.Is(err, fs.ErrNotExist) && c.AlertsFile == nil:
		return nil, nil
	case errors.Is(err, fs.ErrNotExist):
		file = *c.AlertsFile
	case err != nil:
		return nil, err
	}

	settings, err := alertconfig.ReadSettings(file.Path, file.Text)
	if err != nil {
		settings = normal.Settings{Path: file.Path, Mistake: alertconfig.MistakeOf(err)}
	}
	return &settings, nil
}

// sparesTimeout is the time limit for finding out which nodes are spares.
const sparesTimeout = 20 * time.Second

// WithSpares returns the state with the spare nodes of the alerts file, so that one that is shut down blocks no operation. The forecast
// still counts it as missing. The file is read only if a node is offline. If it cannot be read, no node is a spare.
func (c *Cluster) WithSpares(ctx context.Context, s cluster.State) cluster.State {
	if !slices.ContainsFunc(s.Nodes, func(n cluster.Node) bool { return !n.Online }) {
		return s
	}
	ctx, cancel := context.WithTimeout(ctx, sparesTimeout)
	defer cancel()

	settings, err := c.ReadNormal(ctx, s.SourceNode)
	if settings == nil || err != nil {
		return s
	}
	s.SetNormal(normal.Settings{SpareNodes: settings.SpareNodes})
	_ = c.FindCrashedSpares(ctx, &s) // after an error, s has no spares, so the refusal names the offline node
	return s
}

// FindCrashedSpares notes the failure of each offline spare that no exporter saw leave, and whose last tasks are not those of a shutdown.
// If the tasks cannot be read, it removes all spares from the state.
func (c *Cluster) FindCrashedSpares(ctx context.Context, s *cluster.State) error {
	var unseen []string
	for _, n := range s.Nodes {
		if s.IsOffAsSpare(n.Name) && s.AbsenceOf(n.Name).How == "" {
			unseen = append(unseen, n.Name)
		}
	}
	if unseen == nil {
		return nil
	}

	signs, err := watch.ReadShutdownSigns(ctx, c.Nodes.API(s.SourceNode))
	if err != nil {
		s.Normal.SpareNodes = nil
		return err
	}
	for _, node := range unseen {
		if own, hasTasks := signs[node]; hasTasks && !own.StoppedAllBefore(lastSignOfLife(*s, node, own)) {
			s.Absences = append(slices.Clip(s.Absences), cluster.Absence{Node: node, How: cluster.Failed})
		}
	}
	return nil
}

// lastSignOfLife returns the time of the last task of a node, or of the last status of its HA agent. A bulk shutdown of its guests has the
// same task as a shutdown of the node, but the node runs on.
func lastSignOfLife(s cluster.State, node string, signs pve.ShutdownSigns) time.Time {
	if s.HA != nil {
		for _, agent := range s.HA.LRMs {
			if agent.Node == node && agent.Updated.After(signs.LastTask) {
				return agent.Updated
			}
		}
	}
	return signs.LastTask
}
