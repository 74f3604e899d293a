// Sends the requests of `run production`, which it reads from a file, so that etcd gets the same requests as the other
// systems. It executes the commands of packages/bench/src/load/etcd-loader.ts, as lines of JSON on stdin and stdout.
package main

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const (
	// The keys of this period share a lease. A lease for each key would add two log entries to each write. With a long
	// period, the revocation of one lease would stall a member.
	leasePeriod = 100 * time.Millisecond
	// In etcd 3.4, a put gets slower with each key that its lease already has.
	keysPerLease = 256
	// The default of Quorate's client.
	callTimeout = 5 * time.Second
)

type request struct {
	DueMs   float64
	IsWrite bool
	Key     string
}

type script struct {
	Preloaded           []string
	PreloadedTtlSeconds int64
	TtlSeconds          int64
	InFlightMax         int
	Requests            []request
}

type report struct {
	AtMs      float64 `json:"atMs"`
	Completed int     `json:"completed"`
	Failed    int     `json:"failed"`
	Dropped   int     `json:"dropped"`
	// Only the answers to `report` and `stop` have the latencies, because sorting them stalls the load.
	P50Ms float64 `json:"p50Ms,omitempty"`
	P99Ms float64 `json:"p99Ms,omitempty"`
	MaxMs float64 `json:"maxMs,omitempty"`
}

type replay struct {
	script
	clients    []*clientv3.Client
	value      string
	began      time.Time
	lease      atomic.Int64
	isStopping atomic.Bool
	running    sync.WaitGroup
	// Guards the fields below.
	mutex     sync.Mutex
	inFlight  int
	counts    report
	latencies []float64
}

func serveReplay(clients []*clientv3.Client, value string) {
	load := replay{clients: clients, value: value}
	var command struct{ Do, File string }
	for commands := json.NewDecoder(os.Stdin); commands.Decode(&command) == nil; {
		switch command.Do {
		case "start":
			load.start(command.File)
		case "stop":
			load.isStopping.Store(true)
			load.running.Wait()
		}
		must(json.NewEncoder(os.Stdout).Encode(load.answer(command.Do)))
	}
}

func (load *replay) start(file string) {
	text, err := os.ReadFile(file)
	must(err)
	must(json.Unmarshal(text, &load.script))
	for first := 0; first < len(load.Preloaded); first += keysPerLease {
		keys := load.Preloaded[first:]
		if len(keys) > keysPerLease {
			keys = keys[:keysPerLease]
		}
		must(load.grant(load.PreloadedTtlSeconds))
		fill(load.clients, len(keys), func(at int) string { return keys[at] }, load.value, load.withLease())
	}
	must(load.grant(load.TtlSeconds))
	go func() {
		for range time.Tick(leasePeriod) {
			// If an overloaded member refuses, the writes keep the previous lease.
			_ = load.grant(load.TtlSeconds)
		}
	}()
	load.began = time.Now()
	load.running.Add(1)
	go load.sendAll()
}

func (load *replay) grant(seconds int64) error {
	limited, cancel := context.WithTimeout(context.Background(), dialTimeout)
	defer cancel()
	granted, err := load.clients[0].Grant(limited, seconds)
	if err == nil {
		load.lease.Store(int64(granted.ID))
	}
	return err
}

func (load *replay) withLease() clientv3.OpOption {
	return clientv3.WithLease(clientv3.LeaseID(load.lease.Load()))
}

func (load *replay) nowMs() float64 {
	return float64(time.Since(load.began)) / float64(time.Millisecond)
}

func (load *replay) sendAll() {
	defer load.running.Done()
	writes := 0
	for at, next := range load.Requests {
		time.Sleep(time.Duration((next.DueMs - load.nowMs()) * float64(time.Millisecond)))
		if load.isStopping.Load() {
			return
		}
		load.mutex.Lock()
		if load.inFlight < load.InFlightMax {
			load.inFlight++
			load.running.Add(1)
			go load.send(load.clients[at%len(load.clients)], next)
			if next.IsWrite {
				writes++
				if writes%keysPerLease == 0 {
					// The timer waits for each grant, so under overload one of its leases would get thousands of keys.
					go load.grant(load.TtlSeconds)
				}
			}
		} else {
			load.counts.Dropped++
		}
		load.mutex.Unlock()
	}
	panic("the requests ran out before the measurement ended")
}

func (load *replay) send(client *clientv3.Client, next request) {
	defer load.running.Done()
	limited, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	var err error
	if next.IsWrite {
		_, err = client.Put(limited, next.Key, load.value, load.withLease())
	} else {
		_, err = client.Get(limited, next.Key)
	}
	load.mutex.Lock()
	defer load.mutex.Unlock()
	load.inFlight--
	load.latencies = append(load.latencies, load.nowMs()-next.DueMs)
	if err == nil {
		load.counts.Completed++
	} else {
		load.counts.Failed++
	}
}

func (load *replay) answer(command string) report {
	load.mutex.Lock()
	defer load.mutex.Unlock()
	if command == "reset" {
		load.counts, load.latencies = report{}, nil
	}
	answer := load.counts
	answer.AtMs = load.nowMs()
	if all := load.latencies; (command == "report" || command == "stop") && len(all) > 0 {
		sort.Float64s(all)
		at := func(share float64) float64 { return all[int(math.Ceil(float64(len(all))*share))-1] }
		answer.P50Ms, answer.P99Ms, answer.MaxMs = at(0.5), at(0.99), at(1)
	}
	return answer
}

func must(err error) {
	if err != nil {
		fail(err)
	}
}
