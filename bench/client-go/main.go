// Asks an API server as controllers do: client-go's typed client with its defaults, but no rate limit.
// Reads lines of "CASE CLIENTS COUNT" and answers each with the processor seconds that it spent itself.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/tools/clientcmd"
)

const watches = 10

var (
	ctx    = context.Background()
	serial atomic.Int64
	client *typed.CoreV1Client
	// The pods p0, p1, ... in the namespace "default". New ones go to "other".
	pods  int64
	model core.PodSpec
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func anyPod() string { return fmt.Sprint("p", serial.Add(1)%pods) }

func get() { must(client.Pods("default").Get(ctx, anyPod(), meta.GetOptions{})) }

func list() {
	if found := len(must(client.Pods("default").List(ctx, meta.ListOptions{})).Items); int64(found) != pods {
		log.Fatalf("listed %d pods of %d", found, pods)
	}
}

func patch() {
	body := fmt.Appendf(nil, `{"metadata":{"annotations":{"changed":"%d"}}}`, time.Now().UnixNano())
	must(client.Pods("default").Patch(ctx, anyPod(), types.MergePatchType, body, meta.PatchOptions{}))
}

func create() {
	pod := core.Pod{ObjectMeta: meta.ObjectMeta{Name: fmt.Sprint("c", serial.Add(1))}, Spec: model}
	must(client.Pods("other").Create(ctx, &pod, meta.CreateOptions{}))
}

func repeat(ask func(), clients int, count int64) {
	var group sync.WaitGroup
	var begun atomic.Int64
	for range clients {
		group.Go(func() {
			for begun.Add(1) <= count {
				ask()
			}
		})
	}
	group.Wait()
}

// Patches until each of the watches has heard of every patch.
func patchWatched(clients int, count int64) {
	version := must(client.Pods("default").List(ctx, meta.ListOptions{Limit: 1})).ResourceVersion
	var group sync.WaitGroup
	for range watches {
		watcher := must(client.Pods("default").Watch(ctx, meta.ListOptions{ResourceVersion: version}))
		group.Go(func() {
			defer watcher.Stop()
			for range count {
				if event := <-watcher.ResultChan(); event.Type != watch.Modified {
					log.Fatalf("a watch ended early: %v", event)
				}
			}
		})
	}
	repeat(patch, clients, count)
	group.Wait()
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

func main() {
	config := must(clientcmd.BuildConfigFromFlags("", os.Args[1]))
	config.QPS = -1
	client = must(typed.NewForConfig(config))
	pods = must(strconv.ParseInt(os.Args[2], 10, 64))
	model = must(client.Pods("default").Get(ctx, "p0", meta.GetOptions{})).Spec
	cases := map[string]func(){"get": get, "list": list, "patch": patch, "create": create}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var name string
		var clients int
		var count int64
		must(fmt.Sscan(lines.Text(), &name, &clients, &count))
		before := cpuSeconds()
		if name == "watched" {
			patchWatched(clients, count)
		} else {
			repeat(cases[name], clients, count)
		}
		fmt.Println(cpuSeconds() - before)
	}
}
