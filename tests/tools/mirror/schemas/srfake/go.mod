module slipstream.test/srfake

go 1.27

require github.com/twmb/franz-go/pkg/sr v1.10.1
