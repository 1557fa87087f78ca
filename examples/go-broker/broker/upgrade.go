package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slipstream.example/slipstream"
)

// upgradeLogs gives the logs of a cluster that had a random id to this cluster.
func upgradeLogs(options slipstream.NodeOptions, oldID string) error {
	if oldID == "" {
		return nil
	}
	return slipstream.AdoptCopy(slipstream.Options{BrokerID: options.ID, ClusterID: clusterID, LogDir: filepath.Join(options.Dir, "log")}, oldID)
}

// setUp begins the coordinator's table, with what the separate controller of an earlier release has stored.
// Only a broker that can see that store may do so: an empty table would give out its producer ids again.
func (b *broker) setUp(options slipstream.NodeOptions) {
	if options.Controller != "" && !strings.HasPrefix(options.Controller, fmt.Sprint(options.ID, "@")) {
		return
	}
	store := filepath.Join(options.Dir, "controller")
	stored := func() ([]byte, error) { return readIfThere(filepath.Join(store, "transactions.json")) }
	if options.Etcd.URLs != nil {
		stored = func() ([]byte, error) { return readFromEtcd(options.Etcd.URLs, "/"+clusterID+"/transactions") }
	}

	retry(func() error { return b.adopt(filepath.Join(store, "cluster.json")) })
	retry(func() error { return b.coordinator.Begin(stored) })
}

func retry(step func() error) {
	for said := ""; ; time.Sleep(200 * time.Millisecond) {
		err := step()
		if err == nil || errors.Is(err, slipstream.ErrClosed) {
			return
		}
		if said != err.Error() {
			said = err.Error()
			log.Print(said)
		}
	}
}

// adopt takes over a cluster whose state is in cluster.json. The brokers' logs have all that this file has.
func (b *broker) adopt(path string) error {
	text, err := readIfThere(path)
	if text == nil {
		return err
	}
	var old struct {
		ClusterID string
		Brokers   map[int32]struct{}
	}
	if err := json.Unmarshal(text, &old); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	if brokers := slices.Sorted(maps.Keys(old.Brokers)); len(brokers) > 0 {
		if _, err := b.node.Adopt(context.Background(), slipstream.Adoption{Brokers: brokers}); err != nil {
			return fmt.Errorf("upgrading %s: %w; start the brokers %v once with -upgrade %s, and remove from Brokers those that are gone for good",
				path, err, brokers, old.ClusterID)
		}
	}
	return os.Rename(path, path+".upgraded") // the store's next write syncs the directory
}

func readIfThere(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// readFromEtcd returns nil if the key does not exist.
func readFromEtcd(urls []string, key string) (value []byte, err error) {
	for _, url := range urls {
		if value, err = readFromMember(url, key); err == nil {
			break
		}
	}
	return value, err
}

func readFromMember(url, key string) ([]byte, error) {
	request, _ := json.Marshal(map[string][]byte{"key": []byte(key)}) // cannot fail
	client := http.Client{Timeout: 3 * time.Second}
	response, err := client.Post(url+"/v3/kv/range", "application/json", bytes.NewReader(request))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", url, response.Status)
	}

	var found struct{ Kvs []struct{ Value []byte } }
	if err := json.NewDecoder(response.Body).Decode(&found); err != nil || len(found.Kvs) == 0 {
		return nil, err
	}
	return found.Kvs[0].Value, nil
}
