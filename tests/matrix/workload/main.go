// Command workload is a process of the fault matrix's services: "workload ROLE PORT".
//
// It registers with the witness outside the nodes, and keeps that connection until it dies. It closes its standard
// output when it is ready, and then answers each TCP connection with the name of its node.
package main

import (
	"fmt"
	"net"
	"os"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: workload ROLE PORT")
		os.Exit(64)
	}
	fmt.Fprintln(os.Stderr, "workload:", serveRole(os.Args[1], os.Args[2]))
	os.Exit(1)
}

func serveRole(role, port string) error {
	node, err := os.Hostname()
	if err != nil {
		return err
	}
	witness, err := net.Dial("unix", "/run/lab/witness.sock")
	if err != nil {
		return err
	}
	defer witness.Close()
	fmt.Fprintln(witness, role, node)
	if _, err := witness.Read(make([]byte, 1)); err != nil {
		return fmt.Errorf("cannot register with the witness: %w", err)
	}
	listener, err := net.Listen("tcp", ":"+port)
	if err != nil {
		return err
	}
	fmt.Println("ready")
	os.Stdout.Close()
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		fmt.Fprintln(conn, node)
		conn.Close()
	}
}
