// Responds to one HTTP challenge, with the flags that cert-manager's controller passes.
package main

import (
	"flag"
	"log"

	"github.com/cert-manager/cert-manager/pkg/issuer/acme/http/solver"
	"github.com/go-logr/logr"
)

func main() {
	var server solver.HTTP01Solver
	flag.IntVar(&server.ListenPort, "listen-port", 8089, "port")
	flag.StringVar(&server.Domain, "domain", "", "host of the challenge")
	flag.StringVar(&server.Token, "token", "", "token of the challenge")
	flag.StringVar(&server.Key, "key", "", "response")
	flag.Parse()
	log.Fatal(server.Listen(logr.Discard()))
}
