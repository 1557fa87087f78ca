module slipstream.example/go-broker

go 1.27

require (
	github.com/twmb/franz-go v1.22.6
	github.com/twmb/franz-go/pkg/kmsg v1.15.3
	slipstream.example/slipstream v0.0.0
)

replace slipstream.example/slipstream => ../../embed/go
