package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log"
	"os"
	"path/filepath"
)

// load leaves value as it is if the file does not exist.
func load(path string, value any) {
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, value)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Fatalf("cannot read %s: %v", path, err)
	}
}

// store returns when value is on the disk: what a broker or client has heard must still hold after a power cut.
// A controller that cannot store its decisions exits.
func store(path string, value any) {
	text, err := json.Marshal(value)
	exitOn(err)
	exitOn(os.WriteFile(path+".new", text, 0o644))
	exitOn(fsync(path + ".new"))
	exitOn(os.Rename(path+".new", path))
	exitOn(fsync(filepath.Dir(path)))
}

func fsync(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
