// Command pictures draws the pictures of the manual as SVG, from the output of real runs.
//
//	go run ./tests/bench failover-3 failover-2 | go run ./tests/pictures chart > failover.svg
//	go run ./tests/demo | go run ./tests/pictures recording > demo.svg
package main

import (
	"errors"
	"fmt"
	"os"
	"time"
)

func main() {
	picture, err := draw(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "pictures:", err)
		os.Exit(1)
	}
	fmt.Print(picture)
}

func draw(args []string) (string, error) {
	switch {
	case len(args) == 1 && args[0] == "chart":
		return drawChart(os.Stdin)
	case len(args) == 1 && args[0] == "recording":
		lines, err := record(os.Stdin, time.Now)
		if err != nil {
			return "", err
		}
		return drawRecording(lines), nil
	}
	return "", errors.New("usage: pictures chart|recording < INPUT > FILE.svg")
}
