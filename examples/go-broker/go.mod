module slipstream.example/go-broker

go 1.26.0

require (
	github.com/twmb/franz-go v1.22.4
	github.com/twmb/franz-go/pkg/kmsg v1.15.2
	slipstream.example/slipstream v0.0.0
)

replace slipstream.example/slipstream => ../../embed/go
