// A correct controller-runtime operator that prints what its Reconcile sees. It gives each labelled Widget a Secret and a pod.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

const watchedLabel = "watched"

type witness struct {
	cached client.Client
	live   client.Reader
	// The last generation of each Widget that this process reconciled.
	seen map[types.UID]int64
}

func report(format string, values ...any) {
	fmt.Printf(format+"\n", values...)
}

func newWidget() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": "example.com/v1", "kind": "Widget"}}
}

func childOf(widget client.Object) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Name:            widget.GetName(),
		Namespace:       widget.GetNamespace(),
		Labels:          map[string]string{watchedLabel: "yes"},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(widget, newWidget().GroupVersionKind())},
	}
}

func (w *witness) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	err := w.reconcile(ctx, request.NamespacedName)
	if err != nil {
		report("error (%s): %v", apierrors.ReasonForError(err), err)
	}
	return ctrl.Result{}, err
}

func (w *witness) reconcile(ctx context.Context, key client.ObjectKey) error {
	widget, current := newWidget(), newWidget()
	if err := w.cached.Get(ctx, key, widget); err != nil {
		return client.IgnoreNotFound(err)
	}
	if err := w.live.Get(ctx, key, current); err != nil {
		return client.IgnoreNotFound(err)
	}
	if last := w.seen[widget.GetUID()]; last != widget.GetGeneration() {
		report("generation %d after %d, stored is %d", widget.GetGeneration(), last, current.GetGeneration())
		w.seen[widget.GetUID()] = widget.GetGeneration()
	}
	if widget.GetUID() != current.GetUID() || widget.GetGeneration() != current.GetGeneration() {
		return nil // The event of the newer version brings another pass.
	}
	if err := w.ensureSecret(ctx, key, widget); err != nil {
		return err
	}
	return w.ensurePod(ctx, key, widget)
}

func (w *witness) ensureSecret(ctx context.Context, key client.ObjectKey, widget client.Object) error {
	secret, wanted := &corev1.Secret{}, fmt.Sprint(widget.GetGeneration())
	err := w.cached.Get(ctx, key, secret)
	if apierrors.IsNotFound(err) {
		return w.createSecret(ctx, key, &corev1.Secret{ObjectMeta: childOf(widget), StringData: map[string]string{"generation": wanted}})
	}
	if err != nil {
		return err
	}
	if found := string(secret.Data["generation"]); found != wanted {
		report("updating the secret from %s", found)
		secret.StringData = map[string]string{"generation": wanted}
		return w.cached.Update(ctx, secret)
	}
	if len(secret.Annotations) > 0 {
		return nil
	}
	// This only looks like a conditional write.
	return w.cached.Patch(ctx, secret, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"resourceVersion":"none"}}}`)))
}

func (w *witness) createSecret(ctx context.Context, key client.ObjectKey, secret *corev1.Secret) error {
	report("creating the secret")
	began := time.Now()
	if err := w.cached.Create(ctx, secret); err != nil {
		return err
	}
	report("response after %d ms, already cached: %t", time.Since(began).Milliseconds(), w.cached.Get(ctx, key, &corev1.Secret{}) == nil)
	current := newWidget()
	if err := w.live.Get(ctx, key, current); err != nil {
		return err
	}
	report("created the secret for %s, stored is %d", secret.Data["generation"], current.GetGeneration())
	return nil
}

func (w *witness) ensurePod(ctx context.Context, key client.ObjectKey, widget client.Object) error {
	pod := &corev1.Pod{}
	err := w.cached.Get(ctx, key, pod)
	if apierrors.IsNotFound(err) {
		spec := corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "nginx"}}}
		return client.IgnoreAlreadyExists(w.cached.Create(ctx, &corev1.Pod{ObjectMeta: childOf(widget), Spec: spec}))
	}
	if err == nil && pod.Spec.NodeName == "" {
		report("the pod is unscheduled at generation %d", widget.GetGeneration())
	}
	return err
}

func run() error {
	manager, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		Cache:                   cache.Options{DefaultLabelSelector: labels.SelectorFromSet(labels.Set{watchedLabel: "yes"})},
		Client:                  client.Options{Cache: &client.CacheOptions{Unstructured: true}},
		Metrics:                 metrics.Options{BindAddress: "0"},
		LeaderElection:          true,
		LeaderElectionID:        "witness",
		LeaderElectionNamespace: "default",
		LeaseDuration:           new(6 * time.Second),
		RenewDeadline:           new(5 * time.Second),
		RetryPeriod:             new(250 * time.Millisecond),
	})
	if err != nil {
		return err
	}
	reconciler := &witness{cached: manager.GetClient(), live: manager.GetAPIReader(), seen: map[types.UID]int64{}}
	if err := ctrl.NewControllerManagedBy(manager).For(newWidget()).Owns(&corev1.Secret{}).Owns(&corev1.Pod{}).Complete(reconciler); err != nil {
		return err
	}
	return manager.Start(context.Background())
}

func main() {
	ctrl.SetLogger(logr.Discard())
	report("stopped: %v", run())
	os.Exit(1)
}
