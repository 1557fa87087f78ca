module slipstream.example/ledger

go 1.27

require slipstream.example/slipstream v0.0.0

replace slipstream.example/slipstream => ../../embed/go
