package main

import (
	"context"
	"net/http"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
)

// A gzipSpy reports, for each response, whether the transport had to decompress it.
type gzipSpy struct {
	next       http.RoundTripper
	compressed chan bool
}

func (s gzipSpy) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := s.next.RoundTrip(request)
	s.compressed <- err == nil && response.Uncompressed
	return response, err
}

// inform syncs an informer, and then creates ConfigMaps one by one. Each must arrive with no later event or bookmark to push it through.
func inform(config *rest.Config, encoding string) map[string]any {
	kind, resource := core.SchemeGroupVersion.WithKind("ConfigMap"), metav1.APIResource{Name: "configmaps", Namespaced: true}
	compressed, added := make(chan bool, 100), make(chan bool, 100)
	spied := rest.CopyConfig(config)
	spied.Wrap(func(next http.RoundTripper) http.RoundTripper { return gzipSpy{next, compressed} })
	source := cache.NewListWatchFromClient(newEndpoint(spied, kind, resource, encoding).client, resource.Name, "default", fields.Everything())
	informer := cache.NewSharedInformer(source, &core.ConfigMap{}, 0)
	must(informer.AddEventHandler(cache.ResourceEventHandlerDetailedFuncs{AddFunc: func(_ any, isInitial bool) {
		if !isInitial {
			added <- true
		}
	}}))
	limited, stop := context.WithTimeout(ctx, 30*time.Second)
	defer stop()
	go informer.RunWithContext(limited)
	cache.WaitForCacheSync(limited.Done(), informer.HasSynced)
	initial := len(informer.GetStore().List())
	for range 3 {
		object := &core.ConfigMap{ObjectMeta: metav1.ObjectMeta{GenerateName: "informed-"}}
		check(newEndpoint(config, kind, resource, encoding).request("POST").Body(object).Do(limited).Error())
		select {
		case <-added:
		case <-limited.Done():
			check(limited.Err())
		}
	}
	requests := len(compressed)
	return map[string]any{"initial": initial, "requests": requests, "compressed": <-compressed}
}
