// Checks a server against the types of client-go. See ../round-trip.test.ts.
//
//	round-trip filled    prints an object of every served kind with every field set, in JSON and protobuf
//	round-trip send      takes each object of the JSON list on stdin through the API, in both encodings
//	round-trip inform    runs an informer in each encoding
package main

import (
	"encoding/json"
	"log"
	"os"
	"strings"

	definitions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	services "k8s.io/kube-aggregator/pkg/apis/apiregistration/v1"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	check(definitions.AddToScheme(scheme.Scheme))
	check(services.AddToScheme(scheme.Scheme))
	config := must(clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG")))
	config.QPS = -1
	_, lists, err := must(discovery.NewDiscoveryClientForConfig(config)).ServerGroupsAndResources()
	check(err)
	served := map[schema.GroupVersionKind]metav1.APIResource{}
	for _, list := range lists {
		for _, resource := range list.APIResources {
			if !strings.Contains(resource.Name, "/") {
				served[schema.FromAPIVersionAndKind(list.GroupVersion, resource.Kind)] = resource
			}
		}
	}
	output := json.NewEncoder(os.Stdout)
	if os.Args[1] == "filled" {
		for kind := range served {
			check(output.Encode(filled(kind)))
		}
		return
	}
	if os.Args[1] == "inform" {
		check(output.Encode(inform(config, runtime.ContentTypeJSON)))
		check(output.Encode(inform(config, runtime.ContentTypeProtobuf)))
		return
	}
	var samples []json.RawMessage
	check(json.NewDecoder(os.Stdin).Decode(&samples))
	for _, sample := range samples {
		check(output.Encode(send(config, served, sample)))
	}
}
