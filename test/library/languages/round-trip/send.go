package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/diff"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/retry"
)

var ctx = context.Background()

// An endpoint reads and writes one resource in one encoding, and accepts no other.
type endpoint struct {
	client   *rest.RESTClient
	resource metav1.APIResource
}

func newEndpoint(base *rest.Config, kind schema.GroupVersionKind, resource metav1.APIResource, encoding string) endpoint {
	config := rest.CopyConfig(base)
	config.GroupVersion = new(kind.GroupVersion())
	config.APIPath = "/apis"
	if kind.Group == "" {
		config.APIPath = "/api"
	}
	config.ContentType, config.AcceptContentTypes = encoding, encoding
	config.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	config.WarningHandler = rest.NoWarnings{}
	return endpoint{must(rest.RESTClientFor(config)), resource}
}

func (e endpoint) request(verb string) *rest.Request {
	return e.client.Verb(verb).NamespaceIfScoped("default", e.resource.Namespaced).Resource(e.resource.Name)
}

// send creates the sample in protobuf and leaves it in the cluster. It returns the kind, and what went wrong.
func send(config *rest.Config, served map[schema.GroupVersionKind]metav1.APIResource, sample []byte) map[string]string {
	object, kind, err := scheme.Codecs.UniversalDeserializer().Decode(sample, nil, nil)
	check(err)
	text := newEndpoint(config, *kind, served[*kind], runtime.ContentTypeJSON)
	binary := newEndpoint(config, *kind, served[*kind], runtime.ContentTypeProtobuf)
	result := map[string]string{"kind": kind.GroupVersion().String() + " " + kind.Kind}
	if err := roundTrip(object, text, binary); err != nil {
		result["error"] = err.Error()
	}
	return result
}

func roundTrip(object runtime.Object, text, binary endpoint) error {
	if _, err := text.request("POST").Param("dryRun", "All").Param("fieldValidation", "Strict").Body(object).Do(ctx).Get(); err != nil {
		return fmt.Errorf("create in JSON: %w", err)
	}
	created, err := binary.request("POST").Body(object).Do(ctx).Get()
	if err != nil || !slices.Contains(text.resource.Verbs, "get") {
		return err
	}
	name := must(meta.Accessor(created)).GetName()
	// The server's own controllers write the status of some kinds.
	isRace := func(err error) bool { return strings.Contains(err.Error(), "modified") }
	return retry.OnError(retry.DefaultRetry, isRace, func() error {
		if err := compareReads(name, text, binary); err != nil {
			return err
		}
		return compareReads(name, binary, text)
	})
}

// compareReads requires that every way to read the object through `second` gives what `first` gave, also after writing it back.
func compareReads(name string, first, second endpoint) error {
	want, err := first.request("GET").Name(name).Do(ctx).Get()
	if err != nil {
		return err
	}
	selected := func() *rest.Request { return second.request("GET").Param("fieldSelector", "metadata.name="+name) }
	reads := map[string]func() (runtime.Object, error){
		"get":    func() (runtime.Object, error) { return second.request("GET").Name(name).Do(ctx).Get() },
		"update": func() (runtime.Object, error) { return second.request("PUT").Name(name).Body(want).Do(ctx).Get() },
		"list":   func() (runtime.Object, error) { return must(meta.ExtractList(must(selected().Do(ctx).Get())))[0], nil },
		"watch": func() (runtime.Object, error) {
			watcher := must(selected().Param("watch", "true").Watch(ctx))
			defer watcher.Stop()
			return (<-watcher.ResultChan()).Object, nil
		},
	}
	for _, verb := range []string{"get", "list", "watch", "update"} {
		got, err := reads[verb]()
		if err != nil {
			return fmt.Errorf("%s: %w", verb, err)
		}
		if versionOf(got) != versionOf(want) {
			return fmt.Errorf("%s: the object was modified: %s", verb, diff.Diff(want, got))
		}
		if !equality.Semantic.DeepEqual(withoutKinds(want), withoutKinds(got)) {
			return fmt.Errorf("%s: %s", verb, diff.Diff(want, got))
		}
	}
	return nil
}

// withoutKinds removes what only JSON carries.
func withoutKinds(original runtime.Object) runtime.Object {
	object := original.DeepCopyObject()
	object.GetObjectKind().SetGroupVersionKind(schema.GroupVersionKind{})
	if set, ok := object.(*apps.StatefulSet); ok {
		for i := range set.Spec.VolumeClaimTemplates {
			set.Spec.VolumeClaimTemplates[i].TypeMeta = metav1.TypeMeta{}
		}
	}
	return object
}

func versionOf(object runtime.Object) string {
	return must(meta.Accessor(object)).GetResourceVersion()
}
