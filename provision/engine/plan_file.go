package engine

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/ui"
)

// planVersion is the format of plan files. The first two formats have no field for it.
const planVersion = 3

// ReadPlan reads a plan that this or an earlier version of quorate has saved. It refuses a file that was edited.
func ReadPlan(r io.Reader) (*Plan, error) {
	data, err := textfile.ReadAll(r, textfile.MaxPlan)
	if err != nil {
		return nil, fmt.Errorf("read the plan: %w", err)
	}
	d := json.NewDecoder(strings.NewReader(textfile.Decode(data)))
	d.DisallowUnknownFields()
	p := &Plan{}
	if err := d.Decode(p); err != nil {
		return nil, fmt.Errorf("not a plan file: %w (write one with `quorate provision plan --out FILE`)", err)
	}
	if p.Hash != p.hash() && p.Hash != p.firstFormatHash() {
		return nil, errors.New("the plan file was edited, or belongs to a newer version of quorate: " +
			"write a new one with `quorate provision plan --out FILE`")
	}
	return p, nil
}

// Redacted returns a copy of the plan without secrets, for JSON output and files. It has its own hash, so ReadPlan accepts it.
func (p *Plan) Redacted(r *ui.Redactor) *Plan {
	out := *p
	out.Cluster = r.Clean(p.Cluster)
	out.Steps = slices.Clone(p.Steps)
	for i := range out.Steps {
		s := &out.Steps[i]
		s.Unknown = r.Clean(s.Unknown)
		s.Changes = slices.Clone(s.Changes)
		for j := range s.Changes {
			c := &s.Changes[j]
			for _, text := range []*string{&c.Node, &c.Path, &c.From, &c.To, &c.Note, &c.Text, &c.Settings} {
				*text = r.Clean(*text)
			}
			c.Impacts = slices.Clone(c.Impacts)
			for k := range c.Impacts {
				c.Impacts[k].Text = r.Clean(c.Impacts[k].Text)
			}
		}
	}
	out.Hash = out.hash()
	return &out
}

// hash returns the checksum of a plan file. It covers all fields except Made and Hash.
func (p Plan) hash() string {
	p.Made = time.Time{}
	p.Hash = ""
	return sumOfJSON(p)
}

// firstFormatHash returns the checksum that the oldest format of plan files uses. In that format, changes have no Text. The checksum covers
// the JSON of the structs below, so the names and the order of their fields must not change.
func (p Plan) firstFormatHash() string {
	type step struct {
		ID      string
		Unknown string
		Changes []Change
	}
	covered := struct {
		Cluster string
		Steps   []step
	}{Cluster: p.Cluster}
	for _, s := range p.Steps {
		covered.Steps = append(covered.Steps, step{ID: s.ID, Unknown: s.Unknown, Changes: s.Changes})
	}
	return sumOfJSON(covered)
}

func sumOfJSON(v any) string {
	data, _ := json.Marshal(v) // a plan has no value that JSON cannot encode
	return fmt.Sprintf("%x", sha256.Sum256(data))
}

// Matches returns whether p makes exactly the changes of a saved plan, and affects no guest or backup that it did not name. Titles, texts
// and notes are not compared, because another version of quorate can describe the same change in other words.
func (p *Plan) Matches(saved *Plan) bool {
	incomplete := slices.ContainsFunc(saved.Steps, func(s StepPlan) bool { return s.Unknown != "" })
	if incomplete || p.Cluster != saved.Cluster {
		return false
	}
	return slices.EqualFunc(p.Changes(Create, Update, Forbidden), saved.Changes(Create, Update, Forbidden), func(now, old Change) bool {
		hasNewImpact := slices.ContainsFunc(now.Impacts, impactsOf(old).lacks)
		return sameChange(now, old) && (saved.Version == 0 || !hasNewImpact)
	})
}

func sameChange(now, saved Change) bool {
	sameAction := now.Action == saved.Action && now.Risk == saved.Risk
	sameResult := now.To == saved.To || now.ToOfProgram
	sameSettings := now.Settings == saved.Settings || saved.Settings == ""
	sameStart := now.From == saved.From
	return now.hasSameObject(saved) && sameAction && sameStart && sameResult && sameSettings
}
