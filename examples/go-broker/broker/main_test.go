package main

import (
	"strings"
	"testing"
)

func TestOnlyLoopbackIsAllowedWithoutPlaintext(t *testing.T) {
	for _, address := range []string{":0", "0.0.0.0:0", "[::]:0"} {
		if _, err := listenAt(address, false); err == nil || !strings.Contains(err.Error(), "-plaintext") {
			t.Errorf("%s: got %v", address, err)
		}
	}
	listener, err := listenAt("127.0.0.1:0", false)
	if err != nil {
		t.Fatal(err)
	}
	_ = listener.Close()
}
