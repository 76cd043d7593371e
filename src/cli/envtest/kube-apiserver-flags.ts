/** The flags that the `kube-apiserver` launcher accepts besides those of src/kubernetes/flags/kube-apiserver.ts, and what it adds for envtest. */
import { CodedError } from '../../base/errors.js'
import { kubeApiServer } from '../../kubernetes/flags/kube-apiserver.js'
import { dropHarmless, type FlagTable, harmlessTable, readArguments, type Warn } from './flags.js'

export const harmlessApiServerFlags: FlagTable = harmlessTable([
  [
    'Troupe has its own log',
    {
      integer: 'v',
      boolean: 'log-json-split-stream log-text-split-stream',
      duration: 'log-flush-frequency',
      text: 'vmodule logging-format log-json-info-buffer-size log-text-info-buffer-size',
    },
  ],
  ['there is no Go runtime to profile', { boolean: 'profiling contention-profiling', text: 'debug-socket-path' }],
  [
    'all metrics are always exposed',
    { text: 'show-hidden-metrics-for-version disabled-metrics allow-metric-labels allow-metric-labels-manifest' },
  ],
  [
    "it tunes upstream's storage layer",
    {
      integer: 'lease-reuse-duration-seconds default-watch-cache-size delete-collection-workers',
      boolean: 'watch-cache',
      duration:
        'etcd-count-metric-poll-period etcd-db-metric-poll-interval etcd-healthcheck-timeout etcd-readycheck-timeout storage-initialization-timeout',
      text: 'watch-cache-sizes',
    },
  ],
  [
    'there is one API server, and it is always the endpoint of the kubernetes Service',
    {
      integer: 'apiserver-count peer-advertise-port',
      duration: 'coordinated-leadership-lease-duration coordinated-leadership-renew-deadline coordinated-leadership-retry-period',
      text: 'endpoint-reconciler-type peer-advertise-ip peer-ca-file',
    },
  ],
  [
    'audit batches are not throttled',
    {
      integer: 'audit-log-batch-throttle-burst audit-webhook-batch-throttle-burst',
      boolean: 'audit-log-batch-throttle-enable audit-webhook-batch-throttle-enable',
      number: 'audit-log-batch-throttle-qps audit-webhook-batch-throttle-qps',
    },
  ],
  [
    "it tunes upstream's listener and shutdown",
    {
      boolean: 'permit-address-sharing permit-port-sharing shutdown-send-retry-after',
      number: 'max-connection-bytes-per-sec',
      duration: 'shutdown-watch-termination-grace-period',
      text: 'external-hostname',
    },
  ],
  ["extension servers are always reached at their Services' endpoints or external names", { boolean: 'enable-aggregator-routing' }],
  ['only HTTPS is used', { integer: 'kubelet-read-only-port', text: 'insecure-bind-address' }],
])

/** With a real etcd these are not harmless, because a test can read the keys and values. */
export const storageFormatFlags: FlagTable = harmlessTable([
  ['tests cannot read the built-in store', { text: 'etcd-prefix storage-media-type' }],
])

/** Unsupported flags that are accepted with the value that turns their feature off. */
export const offValues: Readonly<Record<string, string>> = {
  'disable-http2-serving': 'false',
  'emulation-forward-compatible': 'false',
  'insecure-port': '0',
  'kubernetes-service-node-port': '0',
  'runtime-config-emulation-forward-compatible': 'false',
}

/** Returns the flags without the harmless ones. Throws 'InvalidOption'. */
export function readApiServerFlags(args: readonly string[], warn: Warn): Record<string, string> {
  const given = readArguments({ ...kubeApiServer, acts: { ...kubeApiServer.acts, ...harmlessApiServerFlags } }, args)
  const flags = dropHarmless(kubeApiServer.name, harmlessApiServerFlags, given, warn)
  for (const [name, value] of Object.entries(offValues)) if (flags[name] === value) delete flags[name]
  if (flags['insecure-port'])
    throw new CodedError('InvalidOption', '--insecure-port was removed in Kubernetes 1.24. Use controller-runtime 0.9 or newer')

  // envtest enables only RBAC. Troupe also requires the Node authorizer, which affects only kubelets.
  const modes = flags['authorization-mode']
  if (modes && !modes.split(',').includes('Node')) flags['authorization-mode'] = `Node,${modes}`
  // Troupe's clusters have NodeRestriction by default, but upstream's kube-apiserver does not.
  if (!flags['enable-admission-plugins']?.includes('NodeRestriction'))
    flags['disable-admission-plugins'] = `${flags['disable-admission-plugins'] ?? ''},NodeRestriction`
  const apis = flags['runtime-config']
  if (apis)
    flags['runtime-config'] = apis
      .split(',')
      .map((item) => wholeVersion(item, warn))
      .join(',')
  if (flags['feature-gates']) flags['feature-gates'] = withoutPeerProxy(flags['feature-gates'])
  return flags
}

/**
 * Suites turn APIServerIdentity off to avoid long host names in its Lease. Since 1.36, upstream then also requires them to turn off the
 * proxy to other API servers, of which envtest has none.
 */
function withoutPeerProxy(gates: string): string {
  const [, prefix] = /(?:^|,)\s*((?:kube:)?)APIServerIdentity=(?:false|f|0)(?:,|$)/i.exec(gates) ?? []
  const proxy = 'UnknownVersionInteroperabilityProxy'
  return prefix === undefined || gates.includes(proxy) ? gates : `${gates},${prefix}${proxy}=false`
}

/** Upstream can enable one resource of an API version, and reads a name without a value as true. */
function wholeVersion(item: string, warn: Warn): string {
  const [, version] = /^([^/=]+\/v[^/=]+)\/[^/=]+(?:=true|=)?$/.exec(item) ?? []
  if (version) warn(`--runtime-config=${item} enables all resources of ${version}`)
  return version || (item && !item.includes('=')) ? `${version ?? item}=true` : item
}
