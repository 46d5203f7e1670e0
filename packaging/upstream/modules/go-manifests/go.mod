// Pins the modules whose CustomResourceDefinitions come with k8sd. Nothing is compiled here.
module k8sd.test/manifests

go 1.26.0

require (
	go.universe.tf/metallb v0.16.2
	sigs.k8s.io/gateway-api v1.6.1
)
