// Package load keeps writes in flight, and answers the commands that ../../replicas.py describes.
package load

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// Leader is the id of the replica that has the writers.
const Leader = 1

// Check ends the program after an error.
func Check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// Load has the program's arguments, in their order, and counts its writes.
type Load struct {
	Directory                                           string
	ID, FirstPort, Durable, Bytes, InFlight, Partitions int

	Payload []byte
	Blocks  bool // each write in flight has a goroutine

	acknowledged             atomic.Int64
	isRecording, isFinishing atomic.Bool
	unfinished               sync.WaitGroup
	writers                  []Writer
}

// Writer has one write in flight.
type Writer struct {
	Partition int

	load      *Load
	first     int
	began     time.Time
	latencies []time.Duration
}

// FromArguments reads the command line and the variable WRITERS.
func FromArguments() *Load {
	l := &Load{Blocks: os.Getenv("WRITERS") == "goroutines"}
	numbers := []*int{&l.ID, &l.FirstPort, &l.Durable, &l.Bytes, &l.InFlight, &l.Partitions}
	if len(os.Args) != 2+len(numbers) {
		Check(fmt.Errorf("usage: %s DIRECTORY ID FIRST_PORT DURABLE BYTES IN_FLIGHT PARTITIONS", os.Args[0]))
	}
	l.Directory = os.Args[1]
	for i, number := range numbers {
		var err error
		*number, err = strconv.Atoi(os.Args[2+i])
		Check(err)
	}

	l.Payload = make([]byte, l.Bytes)
	rand.Read(l.Payload)
	return l
}

// Address returns where a replica is on this host.
func (l *Load) Address(host string, id int) string { return fmt.Sprint(host, ":", l.FirstPort+id-1) }

// Writers returns all writers. The caller begins their first writes at once.
func (l *Load) Writers() []Writer {
	l.writers = make([]Writer, l.InFlight)
	l.unfinished.Add(l.InFlight)
	for i := range l.writers {
		// Has room for most windows, so that no write waits for a copy.
		latencies := make([]time.Duration, 0, 8<<20/l.InFlight)
		l.writers[i] = Writer{Partition: i % l.Partitions, load: l, first: i % l.Partitions, began: time.Now(), latencies: latencies}
	}
	return l.writers
}

// Acknowledged counts a write, and returns true if the writer must begin another one.
func (w *Writer) Acknowledged() bool {
	now := time.Now()
	w.load.acknowledged.Add(1)
	if w.load.isRecording.Load() {
		w.latencies = append(w.latencies, now.Sub(w.began))
	}
	if w.load.isFinishing.Load() {
		w.load.unfinished.Done()
		return false
	}

	w.began = now
	if w.Partition += w.load.InFlight; w.Partition >= w.load.Partitions {
		w.Partition = w.first
	}
	return true
}

// WriteFromGoroutines gives each writer a goroutine, which calls write until the load ends.
func (l *Load) WriteFromGoroutines(write func(partition int) error) {
	writers := l.Writers()
	for i := range writers {
		go func() {
			for goesOn := true; goesOn; goesOn = writers[i].Acknowledged() {
				Check(write(writers[i].Partition))
			}
		}()
	}
}

func (l *Load) finish() {
	l.isFinishing.Store(true)
	l.unfinished.Wait()

	var all []time.Duration
	for _, writer := range l.writers {
		all = append(all, writer.latencies...)
	}
	if len(all) == 0 {
		Check(fmt.Errorf("no write was acknowledged in the window"))
	}
	slices.Sort(all)
	fmt.Println(l.acknowledged.Load(), all[len(all)/2].Nanoseconds(), all[len(all)*99/100].Nanoseconds())
}

// Serve answers commands until the input ends. A follower counts what it has in stored.
func (l *Load) Serve(start func(), stored *atomic.Int64) {
	if l.ID == Leader {
		stored = &l.acknowledged
	}
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		switch command := commands.Text(); command {
		case "count":
		case "write":
			start()
		case "record", "stop":
			l.isRecording.Store(command == "record")
		case "finish":
			l.finish()
			continue
		default:
			Check(fmt.Errorf("unknown command '%s'", command))
		}
		fmt.Println(stored.Load())
	}
}
