module slipstream.example/slipstream

// A newer version here would stop the build of each program whose own go.mod names an older one.
go 1.24
