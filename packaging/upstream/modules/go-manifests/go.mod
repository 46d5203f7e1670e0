// Pins the modules whose CustomResourceDefinitions come with k8sd. Nothing is compiled here.
module k8sd.test/manifests

go 1.26.0

require (
	github.com/cert-manager/cert-manager v1.21.3
	github.com/traefik/traefik/v3 v3.7.13
	go.universe.tf/metallb v0.16.2
	sigs.k8s.io/gateway-api v1.6.1
)
