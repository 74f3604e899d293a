// Loads a running etcd through its own Go client and prints one line of JSON: how many operations ended in the measured
// time, and how long they took. packages/bench/src/load/etcd-loader.ts builds this program in GOPATH mode against the library
// that the distribution packages.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand"
	"os"
	"sort"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.uber.org/zap"
)

const (
	connections     = 8
	fillOutstanding = 512
	dialTimeout     = 10 * time.Second
	loadTimeMax     = time.Minute
	// These three are the same as in packages/bench/src/load.
	lightPeriod  = 100 * time.Millisecond
	mixPeriod    = 10
	zipfExponent = 0.99
)

type task struct {
	kind        string
	outstanding int
	rate        int
	keys        int
	value       string
	warm        time.Duration
	measured    time.Duration
	seed        int64
}

type result struct {
	PerSecond int     `json:"perSecond"`
	P50Ms     float64 `json:"p50Ms"`
	P99Ms     float64 `json:"p99Ms"`
	MaxMs     float64 `json:"maxMs"`
	Failed    int     `json:"failed"`
	// The index of the endpoint that leads.
	Leader int `json:"leader"`
	// The reads of the light client that succeeded.
	LightReads int `json:"lightReads"`
}

func main() {
	endpoints := flag.String("endpoints", "", "host:port,...")
	kind := flag.String("kind", "write", "write, read (linearizable), mix (nine reads for each write, on skewed keys) or fill (every key once)")
	outstanding := flag.Int("outstanding", 1, "operations in flight")
	clientCount := flag.Int("clients", 1, "clients with one connection each; a single client has eight")
	rate := flag.Int("rate", 0, "operations a second that start whether or not earlier ones have ended; 0 keeps a fixed number in flight")
	keys := flag.Int("keys", 10000, "distinct keys")
	valueBytes := flag.Int("value", 128, "value size in bytes")
	warm := flag.Duration("warm", time.Second, "warm-up time")
	measured := flag.Duration("measured", 4*time.Second, "measured time")
	seed := flag.Int64("seed", 1, "random seed for choosing keys")
	light := flag.Bool("light", false, "whether another client reads ten times a second")
	flag.Parse()
	if *measured > loadTimeMax || *warm > loadTimeMax {
		fail(fmt.Errorf("the load must not last longer than %v", loadTimeMax))
	}
	value := make([]byte, *valueBytes)
	rand.New(rand.NewSource(*seed)).Read(value)
	addresses := strings.Split(*endpoints, ",")
	if *clientCount == 1 {
		*clientCount = connections
	}
	clients := connect(addresses, *clientCount)
	if *kind == "fill" {
		fill(clients, *keys, keyName, string(value))
		return
	}
	lightReads := make(chan int, 1)
	if *light {
		go func() { lightReads <- readLightly(connect(addresses, 1)[0], *keys, *warm+*measured) }()
	} else {
		lightReads <- 0
	}
	answer := load(clients, task{*kind, *outstanding, *rate, *keys, string(value), *warm, *measured, *seed})
	answer.LightReads = <-lightReads
	answer.Leader = leaderOf(clients[0], addresses)
	if err := json.NewEncoder(os.Stdout).Encode(answer); err != nil {
		fail(err)
	}
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// Spreads the connections over the members, as clients of a real cluster are spread.
func connect(addresses []string, count int) []*clientv3.Client {
	clients := make([]*clientv3.Client, count)
	// The client would log a warning for each failed call, thousands a second under overload.
	logging := zap.NewProductionConfig()
	logging.Level.SetLevel(zap.ErrorLevel)
	for i := range clients {
		config := clientv3.Config{Endpoints: []string{addresses[i%len(addresses)]}, DialTimeout: dialTimeout, LogConfig: &logging}
		client, err := clientv3.New(config)
		if err != nil {
			fail(err)
		}
		clients[i] = client
	}
	return clients
}

func keyName(number int) string {
	return fmt.Sprintf("key-%08d", number)
}

func fill(clients []*clientv3.Client, keys int, nameOf func(int) string, value string, options ...clientv3.OpOption) {
	var workers sync.WaitGroup
	for worker := 0; worker < fillOutstanding; worker++ {
		workers.Add(1)
		go func(worker int) {
			defer workers.Done()
			for key := worker; key < keys; key += fillOutstanding {
				if _, err := clients[worker%len(clients)].Put(context.Background(), nameOf(key), value, options...); err != nil {
					fail(err)
				}
			}
		}(worker)
	}
	workers.Wait()
}

// Returns how many reads succeeded.
func readLightly(client *clientv3.Client, keys int, duration time.Duration) int {
	ticker := time.NewTicker(lightPeriod)
	defer ticker.Stop()
	succeeded := 0
	for key, end := 0, time.Now().Add(duration); time.Now().Before(end); key++ {
		if _, err := client.Get(context.Background(), keyName(key%keys)); err == nil {
			succeeded++
		}
		<-ticker.C
	}
	return succeeded
}

// Returns a function that draws the number of a key. The Zipf generator of Go's library takes only exponents above 1.
func keyChooser(work task) func(*rand.Rand) int {
	if work.kind != "mix" {
		return func(random *rand.Rand) int { return random.Intn(work.keys) }
	}
	cumulative := make([]float64, work.keys)
	total := 0.0
	for number := range cumulative {
		total += math.Pow(float64(number+1), -zipfExponent)
		cumulative[number] = total
	}
	return func(random *rand.Rand) int { return sort.SearchFloat64s(cumulative, random.Float64()*total) }
}

func load(clients []*clientv3.Client, work task) result {
	chooseKey := keyChooser(work)
	begin := time.Now().Add(work.warm)
	end := begin.Add(work.measured)
	latencies := make([][]time.Duration, work.outstanding)
	failures := make([]int, work.outstanding)
	var workers sync.WaitGroup
	for worker := 0; worker < work.outstanding; worker++ {
		workers.Add(1)
		go func(worker int) {
			defer workers.Done()
			random := rand.New(rand.NewSource(work.seed*1000003 + int64(worker)))
			client := clients[worker%len(clients)]
			// At a fixed rate, several operations of one worker can end at once.
			var tally sync.Mutex
			run := func(isWrite bool, key string) {
				started := time.Now()
				err := operate(client, isWrite, key, work.value)
				ended := time.Now()
				if ended.Before(begin) || ended.After(end) {
					return
				}
				tally.Lock()
				defer tally.Unlock()
				if err != nil {
					failures[worker]++
				} else {
					latencies[worker] = append(latencies[worker], ended.Sub(started))
				}
			}
			for due := time.Now(); time.Now().Before(end); {
				isWrite := work.kind == "write" || (work.kind == "mix" && random.Intn(mixPeriod) == 0)
				key := keyName(chooseKey(random))
				if work.rate == 0 {
					run(isWrite, key)
					continue
				}
				// The gaps are those of a Poisson process, as in packages/bench/src/load/schedule.ts.
				meanGap := float64(time.Second) * float64(work.outstanding) / float64(work.rate)
				due = due.Add(time.Duration(random.ExpFloat64() * meanGap))
				time.Sleep(time.Until(due))
				workers.Add(1)
				go func() {
					defer workers.Done()
					run(isWrite, key)
				}()
			}
		}(worker)
	}
	workers.Wait()
	return summarise(latencies, failures, work.measured)
}

func operate(client *clientv3.Client, isWrite bool, key string, value string) error {
	if isWrite {
		_, err := client.Put(context.Background(), key, value)
		return err
	}
	_, err := client.Get(context.Background(), key)
	return err
}

func summarise(latencies [][]time.Duration, failures []int, measured time.Duration) result {
	var all []time.Duration
	failed := 0
	for worker, some := range latencies {
		all = append(all, some...)
		failed += failures[worker]
	}
	if len(all) == 0 {
		fail(fmt.Errorf("no operation succeeded"))
	}
	sort.Slice(all, func(i, j int) bool { return all[i] < all[j] })
	at := func(share float64) float64 {
		return float64(all[int(float64(len(all)-1)*share)].Microseconds()) / 1000
	}
	return result{
		PerSecond: int(float64(len(all)) / measured.Seconds()),
		P50Ms:     at(0.5), P99Ms: at(0.99), MaxMs: at(1), Failed: failed,
	}
}

func leaderOf(client *clientv3.Client, addresses []string) int {
	for i, address := range addresses {
		status, err := client.Status(context.Background(), address)
		if err == nil && status.Header.MemberId == status.Leader {
			return i
		}
	}
	return -1
}
