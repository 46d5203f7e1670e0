// Runs the Gateway API's conformance suite without `go test`, which would compile the dependencies of all its other tests too.
package main

import (
	"regexp"
	"testing"

	gateway "sigs.k8s.io/gateway-api/conformance"
)

func main() {
	suite := testing.InternalTest{Name: "TestConformance", F: gateway.RunConformance}
	testing.Main(regexp.MatchString, []testing.InternalTest{suite}, nil, nil)
}
