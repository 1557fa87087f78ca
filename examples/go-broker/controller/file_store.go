package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"slipstream.example/slipstream"
)

// fileStore is a directory with a file for each piece. A process keeps its lock until it ends, so writes need no further check.
type fileStore struct {
	dir      *os.File
	keptFrom int64 // the pieces below are deleted
}

func openFileStore(path string) (Store, error) {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, err
	}
	dir, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	return &fileStore{dir: dir}, syscall.Flock(int(dir.Fd()), syscall.LOCK_EX)
}

func (s *fileStore) path(name string) string { return filepath.Join(s.dir.Name(), name) }

// eachPiece visits the files in the order of their numbers.
func (s *fileStore) eachPiece(visit func(name string) error) error {
	entries, err := os.ReadDir(s.dir.Name())
	for _, entry := range entries {
		if isPiece, _ := filepath.Match("piece-*[0-9]", entry.Name()); isPiece && err == nil {
			err = visit(entry.Name())
		}
	}
	return err
}

func (s *fileStore) Pieces() (pieces [][]byte, err error) {
	err = s.eachPiece(func(name string) error {
		piece, err := os.ReadFile(s.path(name))
		pieces = append(pieces, piece)
		return err
	})
	return pieces, err
}

func (s *fileStore) Append(piece slipstream.Piece) error {
	if err := s.write(pieceName(piece.Number), piece.Bytes); err != nil || piece.KeepFrom <= s.keptFrom {
		return err
	}
	s.keptFrom = piece.KeepFrom
	return s.eachPiece(func(name string) error {
		if name < pieceName(piece.KeepFrom) {
			return os.Remove(s.path(name))
		}
		return nil
	})
}

func (s *fileStore) Transactions() ([]byte, error) {
	state, err := os.ReadFile(s.path("transactions.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return state, err
}

func (s *fileStore) SetTransactions(state []byte) error { return s.write("transactions.json", state) }

// write creates or replaces a file atomically.
func (s *fileStore) write(name string, content []byte) error {
	file, err := os.Create(s.path(name + ".new"))
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return errors.Join(os.Rename(file.Name(), s.path(name)), s.dir.Sync())
}
