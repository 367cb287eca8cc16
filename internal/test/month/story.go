// Package month plays the past of a cluster into a real Prometheus, and serves the status page on it.
//
// The past is a model: its samples are written as blocks, in the form in which an exporter with a token reports each event. The present is
// the real program, which reads a simulated Proxmox VE, and which Prometheus scrapes.
package month

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

const (
	day = 24 * time.Hour
	gib = 1 << 30

	// Database is the VMID of the guest that has the slow night, the peak and both outages. It is on the node that is lost.
	Database = 102
	// FileServer is the VMID of the VM whose file system /srv fills up.
	FileServer = 106
	// LostNode is the node that loses its power.
	LostNode = "pve3"

	// PoolUsed and FileSystemUsed are the used shares at the end. PoolGrowth and FileSystemGrowth are their growth of a day.
	PoolUsed, PoolGrowth             = 0.70, 0.005
	FileSystemUsed, FileSystemGrowth = 0.82, 0.009

	// crowdDays is how far back the guests other than Database have samples. An availability reads a month, which ends at most a month ago.
	crowdDays = 62
	// maxDrawnGuests is the number of guests that have samples of their load. No page reads the load of more than one.
	maxDrawnGuests = 30
)

// A Shape is the size of a cluster, and of its past.
type Shape struct {
	Program       string // the file of quorate
	Nodes, Guests int    // at least 3 and 10
	Days          int    // 0 for a Prometheus that has just been installed, or else at least 25
	HasLostAll    bool   // all nodes were reset three hours before the end, and the guests stayed off for an hour

	Dir, Address string // of Prometheus's data, and of the page; "" for temporary ones
}

// An Interval is a time in the model. It excludes To.
type Interval struct{ From, To time.Time }

func (i Interval) has(t time.Time) bool { return !t.Before(i.From) && t.Before(i.To) }

// Length returns the length of the interval.
func (i Interval) Length() time.Duration { return i.To.Sub(i.From) }

func lasting(from time.Time, d time.Duration) Interval { return Interval{from, from.Add(d)} }

// A Story has the true times of all events.
type Story struct {
	Whole     Interval
	Peak      Interval // of the CPU and the network of Database, 70 days ago if the story is that long
	SlowNight Interval // of Database, on the last Tuesday: it waits for its disks
	NodeLoss  Interval // of LostNode
	Crash     Interval // of Database
	NoData    Interval // Prometheus did not run
	Dark      Interval // no node answered; empty without Shape.HasLostAll

	Guests []Guest
	shape  Shape
}

// A Guest is a VM or a container, with its true past.
type Guest struct {
	ID      pve.GuestID
	Name    string
	Node    int // from 1
	HasHA   bool
	Outages []Interval
	Stopped Interval // by its owner

	away Interval // on pve1, from a failover until it was migrated back
}

// NewStory returns the story that ends at a time.
func NewStory(shape Shape, end time.Time) Story {
	at := func(daysAgo, hour, minute int) time.Time {
		return time.Date(end.Year(), end.Month(), end.Day()-daysAgo, hour, minute, 0, 0, end.Location())
	}
	sinceTuesday := (int(end.Weekday())+4)%7 + 1

	s := Story{
		shape:     shape,
		Whole:     Interval{end.Add(-time.Duration(shape.Days) * day), end},
		Peak:      lasting(at(min(70, shape.Days-1), 14, 7), 3*time.Minute),
		SlowNight: lasting(at(sinceTuesday, 1, 0), 3*time.Hour),
		NodeLoss:  lasting(at(20, 3, 12), 47*time.Minute),
		Crash:     lasting(at(12, 15, 30), 9*time.Minute),
		NoData:    lasting(at(16, 6, 0), day),
	}
	if shape.HasLostAll {
		s.Dark = lasting(end.Add(-3*time.Hour), 5*time.Minute)
	}

	names := []string{"mail", "web", "db", "dns", "wiki", "erp", "files", "gitlab", "ci", "test"}
	for i := range shape.Guests {
		g := Guest{ID: pve.IDOfVM(100 + i), Name: fmt.Sprint(names[i%len(names)], i/len(names)+1), Node: i%shape.Nodes + 1}
		g.HasHA = i/shape.Nodes%2 == 0 && i%len(names) < 8
		switch names[i%len(names)] {
		case "dns":
			g.ID.Kind = pve.KindContainer
		case "ci":
			g.Stopped = Interval{at(10, 18, 0), at(5, 8, 0)}
		case "test":
			g.Stopped = lasting(s.Whole.From, 1000*day)
		}
		s.Guests = append(s.Guests, s.withOutages(g))
	}
	return s
}

func (s Story) withOutages(g Guest) Guest {
	add := func(i Interval) {
		if !g.Stopped.has(i.From) {
			g.Outages = append(g.Outages, i)
		}
	}

	switch {
	case nodeName(g.Node) != LostNode:
	case g.HasHA:
		add(lasting(s.NodeLoss.From, 150*time.Second))
		g.away = Interval{s.NodeLoss.From.Add(2 * time.Minute), s.NodeLoss.To.Add(2 * time.Hour)}
	default:
		add(Interval{s.NodeLoss.From, s.NodeLoss.To.Add(45 * time.Second)})
	}
	if g.ID.VMID == Database {
		add(s.Crash)
	}
	if s.shape.HasLostAll {
		add(lasting(s.Dark.From, time.Hour))
	}
	return g
}

func nodeName(i int) string { return fmt.Sprint("pve", i) }

func (g Guest) runsAt(t time.Time) bool {
	for _, o := range g.Outages {
		if o.has(t) {
			return false
		}
	}
	return !g.Stopped.has(t)
}

// startBefore returns when the process of a guest that runs has started. A migration starts a new one.
func (g Guest) startBefore(t, first time.Time) time.Time {
	start := first
	note := func(at time.Time) {
		if at.After(start) && !at.After(t) {
			start = at
		}
	}

	for _, o := range g.Outages {
		note(o.To)
	}
	note(g.Stopped.To)
	note(g.away.To)
	return start
}
