package slipstream_test

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"slipstream.example/slipstream"
)

// The test runs itself as a child, whose member reaches no controller.
func TestWarningsReachStderrWithoutOnNotice(t *testing.T) {
	if logDir := os.Getenv("LOG_DIR_OF_CHILD"); logDir != "" {
		options := slipstream.Options{BrokerID: 1, ClusterID: "go", LogDir: logDir, Listen: "127.0.0.1:0"}
		defer value(slipstream.OpenMember(slipstream.MemberOptions{Replicas: options})).Close()
		_, _ = io.Copy(io.Discard, os.Stdin) // ends with the parent
		return
	}

	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "LOG_DIR_OF_CHILD="+t.TempDir())
	input, output := value(child.StdinPipe()), value(child.StderrPipe())
	must(t, child.Start())
	defer child.Wait()
	defer input.Close()
	defer time.AfterFunc(2*time.Minute, func() { _ = input.Close() }).Stop()

	for lines := bufio.NewScanner(output); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "slipstream: ") && strings.Contains(lines.Text(), "controller") {
			return
		}
	}
	t.Error("stderr has no warning about the controller")
}
