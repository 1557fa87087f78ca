package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"slipstream.example/slipstream"
)

// upgrade takes over a cluster whose state is in cluster.json, and returns once pieces have replaced that file.
// The brokers' logs have all that the file has, so Adopt reads it there. transactions.json stays as it is.
func (c *Controller) upgrade(dir string) {
	path := filepath.Join(dir, "cluster.json")
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	exitOn(err)
	var old struct {
		ClusterID string
		Brokers   map[int32]struct{}
	}
	exitOn(json.Unmarshal(text, &old))

	brokers := slices.Sorted(maps.Keys(old.Brokers))
	log.Printf("upgrading %s: start the brokers %v once with -upgrade %s", path, brokers, old.ClusterID)
	for said := ""; len(brokers) > 0; time.Sleep(100 * time.Millisecond) {
		_, err := c.Adopt(slipstream.Adoption{Brokers: brokers})
		c.step()
		if failure, ok := errors.AsType[*slipstream.Error](err); !ok || failure.Code != slipstream.Unavailable {
			exitOn(err)
			break
		}
		if said != err.Error() {
			said = err.Error()
			log.Printf("%s; if a broker is gone for good, remove it from Brokers in %s and start again", said, path)
		}
	}
	exitOn(os.Rename(path, path+".upgraded")) // the store's next write syncs the directory
}
