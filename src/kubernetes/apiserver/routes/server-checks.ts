/** The health checks behind /healthz, /livez and /readyz. */
import type { Clock } from '../../../base/clock.js'
import type { Readiness } from '../pipeline/readiness.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { HealthCheck } from './health.js'

/** Upstream's post-start hooks, in order. Here they all pass once the watch cache has synced and the bootstrap objects exist. */
const startHooks = [
  'start-apiserver-admission-initializer',
  'generic-apiserver-start-informers',
  'priority-and-fairness-config-consumer',
  'priority-and-fairness-filter',
  'storage-object-count-tracker-hook',
  'start-apiextensions-informers',
  'start-apiextensions-controllers',
  'crd-informer-synced',
  'start-system-namespaces-controller',
  'start-cluster-authentication-info-controller',
  'start-kube-apiserver-identity-lease-controller',
  'start-kube-apiserver-identity-lease-garbage-collector',
  'storage-readiness',
  'start-legacy-token-tracking-controller',
  'start-service-ip-repair-controllers',
  'rbac/bootstrap-roles',
  'scheduling/bootstrap-system-priority-classes',
  'priority-and-fairness-config-producer',
  'bootstrap-controller',
  'start-kubernetes-service-cidr-controller',
  'start-kube-aggregator-informers',
  'apiservice-status-local-available-controller',
  'apiservice-status-remote-available-controller',
  'apiservice-registration-controller',
  'apiservice-discovery-controller',
  'kube-apiserver-autoregistration',
  'apiservice-openapi-controller',
  'apiservice-openapiv3-controller',
]

/** For `livezGraceMs` from now, /livez treats unfinished post-start hooks as passing. */
export function serverChecks(
  lookup: Pick<Lookup, 'refresh'>,
  readiness: Pick<Readiness, 'isReady' | 'checkOpen'>,
  clock: Pick<Clock, 'monotonic'>,
  livezGraceMs = 0,
): HealthCheck[] {
  const graceEnd = clock.monotonic() + livezGraceMs
  const all = ['healthz', 'livez', 'readyz'] as const
  const fine = (): void => {}
  const started = (): void => {
    if (!readiness.isReady) throw new Error('not finished')
  }
  const store = (): Promise<void> => lookup.refresh()
  return [
    { name: 'ping', of: all, check: fine },
    { name: 'log', of: all, check: fine },
    { name: 'etcd', of: all, check: store },
    { name: 'etcd-readiness', of: ['readyz'], check: store },
    { name: 'informer-sync', of: ['readyz'], check: started },
    ...[...startHooks.map((hook) => `poststarthook/${hook}`), 'autoregister-completion'].flatMap((name): HealthCheck[] => [
      { name, of: ['healthz', 'readyz'], check: started },
      { name, of: ['livez'], check: () => (clock.monotonic() < graceEnd ? undefined : started()) },
    ]),
    { name: 'shutdown', of: ['readyz'], check: () => readiness.checkOpen() },
  ]
}
