package lab

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	disturberName = "disturber"

	frameSize = 10 + 65536 // a virtio_net_hdr and the largest frame that segmentation offload makes
	queueSize = 10000      // delayed frames; more are dropped
)

// disturbance is what happens to frames between two interfaces, in both directions.
type disturbance struct {
	First, Second string
	Delay         time.Duration // one way
	Jitter        time.Duration // a random time up to this is added to Delay; frames keep their order
	Loss          float64       // percent of frames that are dropped
}

// disturb forwards Ethernet frames between two interfaces of the switches until ctx ends. It does what tc-netem does,
// which not every kernel has.
func disturb(ctx context.Context, l *Lab, arg string, ready func()) error {
	var d disturbance
	if err := json.Unmarshal([]byte(arg), &d); err != nil {
		return err
	}
	var files []*os.File
	for _, name := range []string{d.First, d.Second} {
		file, err := inNode(l, 0, func() (*os.File, error) { return openInterface(name) })
		if err != nil {
			return err
		}
		defer file.Close()
		files = append(files, file)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var wg sync.WaitGroup
	for i, from := range files {
		queue := make(chan frame, queueSize)
		wg.Go(func() { cancel(d.receive(from, queue)) })
		wg.Go(func() { send(ctx, files[1-i], queue) })
	}
	ready()
	<-ctx.Done()
	for _, file := range files {
		file.Close() // ends the reads
	}
	wg.Wait()
	return context.Cause(ctx)
}

type frame struct {
	bytes []byte
	due   time.Time
}

func (d disturbance) receive(from *os.File, queue chan<- frame) error {
	buffer := make([]byte, frameSize)
	for {
		n, err := from.Read(buffer)
		if errors.Is(err, unix.ENETDOWN) { // the port is down; it may come up again
			continue
		}
		if err != nil {
			return err
		}
		if rand.Float64()*100 < d.Loss {
			continue
		}
		delay := d.Delay + time.Duration(rand.Float64()*float64(d.Jitter))
		select {
		case queue <- frame{append([]byte(nil), buffer[:n]...), time.Now().Add(delay)}:
		default:
		}
	}
}

func send(ctx context.Context, to *os.File, queue <-chan frame) {
	for {
		select {
		case f := <-queue:
			time.Sleep(time.Until(f.due))
			_, _ = to.Write(f.bytes) // a link may lose frames
		case <-ctx.Done():
			return
		}
	}
}
