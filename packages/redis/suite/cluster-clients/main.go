// go-redis for the run `redis-growth`. The argument is a port.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

func report(err error) {
	if err != nil {
		fmt.Println("error", err)
	}
}

func list(ctx context.Context, cluster *redis.ClusterClient) (keys []string) {
	var lock sync.Mutex
	report(cluster.ForEachMaster(ctx, func(ctx context.Context, node *redis.Client) error {
		scan := node.Scan(ctx, 0, "", 1000).Iterator()
		for scan.Next(ctx) {
			lock.Lock()
			keys = append(keys, scan.Val())
			lock.Unlock()
		}
		return scan.Err()
	}))
	return keys
}

func main() {
	ctx := context.Background()
	cluster := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{"127.0.0.1:" + os.Args[1]}})
	for at := 0; at < 30; at++ {
		messages := cluster.SSubscribe(ctx, fmt.Sprint("room:", at)).Channel()
		go func() {
			for message := range messages {
				fmt.Println("message", message.Payload)
			}
		}()
	}
	go func() {
		for at := 0; ; at++ {
			report(cluster.Get(ctx, fmt.Sprint("key:", at%20)).Err())
			time.Sleep(50 * time.Millisecond)
		}
	}()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		fmt.Println("keys", strings.Join(list(ctx, cluster), " "))
	}
}
