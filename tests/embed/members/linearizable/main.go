// Reads the calls on some accounts as JSON, and prints whether one order explains all that they saw.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

type balances = map[string]int

// A call sees some balances, and then changes some, at one moment between Begin and End.
type call struct {
	Begin, End int64
	Saw, Adds  balances
}

func step(state, input, _ any) (bool, any) {
	before, made := state.(balances), input.(call)
	for account, balance := range made.Saw {
		if before[account] != balance {
			return false, before
		}
	}

	after := maps.Clone(before)
	for account, amount := range made.Adds {
		after[account] += amount
	}
	return true, after
}

func main() {
	var calls []call
	if err := json.NewDecoder(os.Stdin).Decode(&calls); err != nil {
		log.Fatal(err)
	}

	var history []porcupine.Operation
	for _, made := range calls {
		history = append(history, porcupine.Operation{Input: made, Call: made.Begin, Return: made.End})
	}
	accounts := porcupine.Model{
		Init:  func() any { return balances{} },
		Step:  step,
		Equal: func(a, b any) bool { return maps.Equal(a.(balances), b.(balances)) },
	}
	fmt.Println(porcupine.CheckOperationsTimeout(accounts, history, 2*time.Minute))
}
