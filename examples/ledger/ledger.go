package main

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"slipstream.example/slipstream"
)

// Money comes from this account, which may be overdrawn.
const bank = "bank"

var errRefused = errors.New("the amount is not from 1 to the payer's balance")

func serveLedger(accounts slipstream.NodeTable) {
	http.HandleFunc("GET /balance/{account}", func(w http.ResponseWriter, r *http.Request) {
		value, err := accounts.Get(r.Context(), "balance/"+r.PathValue("account"))
		respond(w, balanceOf(value), err)
	})

	// A client that has no response sends the same name again, to any node.
	http.HandleFunc("PUT /transfer/{name}/{from}/{to}/{amount}", func(w http.ResponseWriter, r *http.Request) {
		respond(w, "done", accounts.Update(r.Context(), func(tx *slipstream.Tx) error {
			return transfer(tx, r.PathValue("name"), r.PathValue("from"), r.PathValue("to"), number(r.PathValue("amount")))
		}))
	})
}

func transfer(tx *slipstream.Tx, name, from, to string, amount int64) error {
	if tx.Get("transfer/"+name) != nil {
		return nil
	}
	if amount < 1 || from != bank && balanceOf(tx.Get("balance/"+from)) < amount {
		return errRefused
	}
	add(tx, "balance/"+from, -amount)
	add(tx, "balance/"+to, amount)
	tx.Put("transfer/"+name, fmt.Append(nil, from, " ", to, " ", amount))
	return nil
}

func add(tx *slipstream.Tx, key string, amount int64) {
	tx.Put(key, fmt.Append(nil, balanceOf(tx.Get(key))+amount))
}

func balanceOf(value []byte) int64 {
	balance, _ := strconv.ParseInt(string(value), 10, 64) // 0 for an account without one
	return balance
}

// number returns -1 for a text that is no number below 2^31.
func number(text string) int64 {
	value, err := strconv.ParseInt(text, 10, 32)
	if err != nil {
		return -1
	}
	return value
}

func respond(w http.ResponseWriter, result any, err error) {
	switch {
	case err == nil:
		fmt.Fprintln(w, result)
	case errors.Is(err, slipstream.ErrUnavailable), errors.Is(err, slipstream.ErrOutcomeUnknown), errors.Is(err, slipstream.ErrClosed):
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		http.Error(w, err.Error(), http.StatusConflict)
	}
}
