// Asks Porcupine whether each key of a history (docs/history.md) is linearizable.
//
// A key is not a plain register: concurrent writes stay as siblings. So the model's state is a set
// of values. A write removes the values that its context covers and adds its own, a delete only
// removes, and a read must return exactly the set.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

// The search for a linearization can take exponential time, so each key has a time limit.
const timeoutPerKey = 10 * time.Second

type line struct {
	Index, Process int64
	Type, F, Key   string
	Value          values
	Context        *int64
}

// values holds the value of a write, or the siblings that a read returned.
type values []string

func (v *values) UnmarshalJSON(text []byte) error {
	if text[0] == '"' {
		*v = values{""}
		return json.Unmarshal(text, &(*v)[0])
	}
	return json.Unmarshal(text, (*[]string)(v))
}

type set map[string]bool

func setOf(v values) set {
	all := set{}
	for _, value := range v {
		all[value] = true
	}
	return all
}

type request struct {
	line
	// The values that this operation's context covers: those that the operation which returned the
	// context read or wrote. Older values that they replaced are already gone from the state.
	covered set
}

var siblings = porcupine.Model{
	Init:  func() any { return set{} },
	Equal: reflect.DeepEqual,
	Step: func(state, input, output any) (bool, any) {
		held, asked := state.(set), input.(request)
		if asked.F == "read" {
			read := output.(values)
			return len(read) == len(held) && reflect.DeepEqual(setOf(read), held), held
		}
		if asked.F == "delete" && asked.Context == nil {
			return true, set{}
		}
		next := setOf(asked.Value)
		for value := range held {
			if !asked.covered[value] {
				next[value] = true
			}
		}
		return true, next
	},
}

// Pairs the history's lines into operations. The order of the lines serves as the clock, because
// their times can be equal.
func operationsByKey(text []byte) (map[string][]porcupine.Operation, error) {
	byKey := map[string][]porcupine.Operation{}
	open := map[int64]request{}
	contexts := map[int64]set{}
	add := func(asked request, read values, end int64) {
		operation := porcupine.Operation{Input: asked, Call: asked.Index, Output: read, Return: end}
		byKey[asked.Key] = append(byKey[asked.Key], operation)
	}
	// A write of unknown outcome may take effect at any later time, even after all other operations.
	addUnknown := func(asked request) {
		if asked.F != "read" {
			add(asked, nil, math.MaxInt64)
		}
	}
	for i, row := range bytes.Split(text, []byte("\n")) {
		if len(bytes.TrimSpace(row)) == 0 {
			continue
		}
		var l line
		if err := json.Unmarshal(row, &l); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		asked, isOpen := open[l.Process]
		delete(open, l.Process)
		switch {
		case l.F != "read" && l.F != "write" && l.F != "delete":
			return nil, fmt.Errorf("line %d: f must be read, write or delete: it is %q", i+1, l.F)
		case l.Type == "invoke" && isOpen:
			return nil, fmt.Errorf("line %d: process %d has an operation open", i+1, l.Process)
		case l.Type == "invoke":
			asked = request{line: l}
			if l.Context != nil {
				if asked.covered = contexts[*l.Context]; asked.covered == nil {
					return nil, fmt.Errorf("line %d: context %d is no earlier ok line", i+1, *l.Context)
				}
			}
			open[l.Process] = asked
		case !isOpen || l.Index <= asked.Index:
			return nil, fmt.Errorf("line %d: process %d has invoked nothing before", i+1, l.Process)
		case l.Type == "ok":
			contexts[l.Index] = setOf(l.Value)
			add(asked, l.Value, l.Index)
		case l.Type == "info":
			addUnknown(asked)
		case l.Type != "fail":
			return nil, fmt.Errorf("line %d: type must be invoke, ok, fail or info: it is %q", i+1, l.Type)
		}
	}
	for _, asked := range open {
		addUnknown(asked)
	}
	if len(contexts) == 0 {
		return nil, errors.New("no operation succeeded")
	}
	return byKey, nil
}

func exitIf(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "Cannot check the history:", err)
		os.Exit(2)
	}
}

func main() {
	if len(os.Args) != 2 {
		exitIf(errors.New("give one file, as written by --history"))
	}
	text, err := os.ReadFile(os.Args[1])
	exitIf(err)
	byKey, err := operationsByKey(text)
	exitIf(err)
	keys := []string{}
	for key := range byKey {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	counts := map[porcupine.CheckResult]int{}
	for _, key := range keys {
		result := porcupine.CheckOperationsTimeout(siblings, byKey[key], timeoutPerKey)
		counts[result]++
		if result == porcupine.Illegal {
			fmt.Printf("%s: not linearizable\n", key)
		} else if result == porcupine.Unknown {
			fmt.Printf("%s: undecided after %s\n", key, timeoutPerKey)
		}
	}
	fmt.Printf("keys: %d linearizable, %d not, %d undecided\n",
		counts[porcupine.Ok], counts[porcupine.Illegal], counts[porcupine.Unknown])
	if counts[porcupine.Ok] < len(keys) {
		os.Exit(1)
	}
}
