/**
 * kube-apiserver's flags (1.36). Names, types and meanings are upstream's, unless a flag's `means` says otherwise.
 * src/cluster/config/api-server-settings.ts applies them.
 */

import { type ArgumentsOf, component, emulatedVersion, flag, processFlags, type SupportedFlag, type ValuesOf } from './flag.js'
import { cipherNames, tls13Ciphers } from './tls-ciphers.js'

/** The signing algorithms for ID tokens (RFC 7518). */
export const signingAlgorithms = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'PS256', 'PS384', 'PS512'] as const
/** The default `iss` claim of service account tokens. */
export const defaultIssuer = 'https://kubernetes.default.svc.cluster.local'
const modes = ['Node', 'RBAC', 'Webhook', 'AlwaysAllow', 'AlwaysDeny'] as const
const auditModes = ['batch', 'blocking', 'blocking-strict'] as const

const authentication = {
  'anonymous-auth': flag('boolean', 'true'),
  'api-audiences': flag('list', 'the issuer'),
  'authentication-config': flag('file', ''),
  'authentication-token-webhook-cache-ttl': flag('duration', '2m'),
  'authentication-token-webhook-config-file': flag('file', ''),
  'client-ca-file': flag('file', '', { means: 'The cluster CA is trusted too.' }),
  'enable-bootstrap-token-auth': flag('boolean', 'true', { means: "Upstream's default is false." }),
  'oidc-ca-file': flag('file', "the machine's CAs"),
  'oidc-client-id': flag('text', ''),
  'oidc-groups-claim': flag('text', ''),
  'oidc-groups-prefix': flag('text', ''),
  'oidc-issuer-url': flag('text', ''),
  'oidc-required-claim': flag('map', ''),
  'oidc-signing-algs': flag('list', 'RS256', { oneOf: signingAlgorithms }),
  'oidc-username-claim': flag('text', 'sub'),
  'oidc-username-prefix': flag('text', "the issuer and '#', unless the claim is email"),
  'proxy-client-cert-file': flag('file', "the cluster's own"),
  'proxy-client-key-file': flag('file', ''),
  'requestheader-allowed-names': flag('list', 'any name'),
  'requestheader-client-ca-file': flag('file', ''),
  'requestheader-extra-headers-prefix': flag('list', ''),
  'requestheader-group-headers': flag('list', ''),
  'requestheader-uid-headers': flag('list', ''),
  'requestheader-username-headers': flag('list', ''),
  'service-account-extend-token-expiration': flag('boolean', 'true'),
  'service-account-issuer': flag('list', defaultIssuer),
  'service-account-key-file': flag('list', '', { means: 'The signing key is trusted too.' }),
  'service-account-max-token-expiration': flag('duration', ''),
  'service-account-signing-key-file': flag('file', "the cluster's own"),
  'token-auth-file': flag('file', ''),
} as const

const truncation = <K extends 'log' | 'webhook'>(kind: K) =>
  ({
    [`audit-${kind}-truncate-enabled`]: flag('boolean', 'false'),
    [`audit-${kind}-truncate-max-batch-size`]: flag('integer', '10485760', { min: 1 }),
    [`audit-${kind}-truncate-max-event-size`]: flag('integer', '102400', { min: 1 }),
  }) as Record<`audit-${K}-truncate-enabled`, SupportedFlag<'boolean'>> &
    Record<`audit-${K}-truncate-max-${'batch' | 'event'}-size`, SupportedFlag<'integer'>>

const audit = {
  'audit-log-batch-buffer-size': flag('integer', '10000', { min: 1 }),
  'audit-log-batch-max-size': flag('integer', '1', { min: 1 }),
  'audit-log-batch-max-wait': flag('duration', '0'),
  'audit-log-compress': flag('boolean', 'false'),
  'audit-log-maxage': flag('integer', '366'),
  'audit-log-maxbackup': flag('integer', '100'),
  'audit-log-maxsize': flag('integer', '100'),
  'audit-log-mode': flag('text', 'blocking', { oneOf: auditModes }),
  'audit-log-path': flag('text', ''),
  ...truncation('log'),
  'audit-policy-file': flag('file', ''),
  'audit-webhook-batch-buffer-size': flag('integer', '10000', { min: 1 }),
  'audit-webhook-batch-max-size': flag('integer', '400', { min: 1 }),
  'audit-webhook-batch-max-wait': flag('duration', '30s'),
  'audit-webhook-config-file': flag('file', ''),
  'audit-webhook-initial-backoff': flag('duration', '10s'),
  'audit-webhook-mode': flag('text', 'batch', { oneOf: auditModes }),
  ...truncation('webhook'),
} as const

const requests = {
  'enable-priority-and-fairness': flag('boolean', 'true'),
  'max-mutating-requests-inflight': flag('integer', '200'),
  'max-requests-inflight': flag('integer', '400'),
  'min-request-timeout': flag('integer', '1800', { min: 1 }),
  'request-timeout': flag('duration', '1m0s'),
} as const

const serving = {
  'admission-control-config-file': flag('file', '', { means: 'Only PodSecurity and static manifests can be configured.' }),
  'advertise-address': flag('text', 'the address it listens on'),
  'authorization-config': flag('file', ''),
  'authorization-mode': flag('list', 'Node,RBAC', { oneOf: modes, means: "Upstream's default is AlwaysAllow." }),
  'authorization-webhook-cache-authorized-ttl': flag('duration', '5m'),
  'authorization-webhook-cache-unauthorized-ttl': flag('duration', '30s'),
  'authorization-webhook-config-file': flag('file', ''),
  'authorization-webhook-version': flag('text', 'v1beta1', { oneOf: ['v1beta1', 'v1'] }),
  'bind-address': flag('text', '127.0.0.1', { means: 'Alias of the `host` option.' }),
  'cert-dir': flag('text', "the cluster's data directory"),
  'cors-allowed-origins': flag('list', ''),
  'default-not-ready-toleration-seconds': flag('integer', '300'),
  'default-unreachable-toleration-seconds': flag('integer', '300'),
  'disable-admission-plugins': flag('list', ''),
  'enable-admission-plugins': flag('list', '', {
    means:
      'All supported plugins are on, except AlwaysAdmit, AlwaysPullImages, DenyServiceExternalIPs, ExtendedResourceToleration, LimitPodHardAntiAffinityTopology, NamespaceExists, OwnerReferencesPermissionEnforcement, PodNodeSelector.',
  }),
  'enable-garbage-collector': flag('boolean', 'true', { means: 'If false, also pass `--disable garbage-collector-controller`.' }),
  'encryption-provider-config': flag('file', ''),
  'etcd-compaction-interval': flag('duration', '5m0s'),
  'emulated-version': emulatedVersion,
  'event-ttl': flag('duration', '1h0m0s'),
  'feature-gates': flag('map', ''),
  'goaway-chance': flag('number', '0', { max: 0.02 }),
  'http2-max-streams-per-connection': flag('integer', '100', { min: 1 }),
  'kubelet-certificate-authority': flag('file', '', { means: 'Without it, only nodes added by `troupe join` are verified.' }),
  'kubelet-client-certificate': flag('file', "the cluster's own"),
  'kubelet-client-key': flag('file', ''),
  'kubelet-port': flag('integer', '10250', { min: 1, max: 65_535 }),
  'kubelet-preferred-address-types': flag('list', 'InternalIP,ExternalIP,Hostname,InternalDNS,ExternalDNS'),
  'kubelet-timeout': flag('duration', '5s'),
  'livez-grace-period': flag('duration', '0s'),
  'runtime-config': flag('map', ''),
  'secure-port': flag('integer', 'any that is free', { max: 65_535, means: 'Alias of `--port`.' }),
  'service-cluster-ip-range': flag('text', '10.96.0.0/16; 127.(n).0.0/16 on the process runtime', {
    means: 'Only the sim runtime accepts a second, IPv6 range.',
  }),
  'service-node-port-range': flag('text', '30000-32767'),
  'shutdown-delay-duration': flag('duration', '0s'),
  'strict-transport-security-directives': flag('list', ''),
  'tls-cert-file': flag('file', "the cluster's own"),
  'tls-cipher-suites': flag('list', "Node's choice", { oneOf: [...tls13Ciphers, ...Object.keys(cipherNames)] }),
  'tls-min-version': flag('text', 'VersionTLS12', { oneOf: ['VersionTLS12', 'VersionTLS13'] }),
  'tls-private-key-file': flag('file', ''),
  'tls-sni-cert-key': flag('repeated', ''),
} as const

export const kubeApiServer = component(
  'kube-apiserver',
  { ...authentication, ...audit, ...requests, ...serving },
  {
    'aggregator-reject-forwarding-redirect': { value: 'true', because: 'redirects from aggregated API servers are never forwarded' },
    'aggregator-reject-forwarding-redirects': { value: 'true', because: 'redirects from aggregated API servers are never forwarded' },
    'allow-privileged': { value: 'true', because: 'pods may be privileged unless PodSecurity or a policy says otherwise' },
    'audit-log-format': { value: 'json', because: 'the legacy format is deprecated upstream' },
    'audit-log-version': { value: 'audit.k8s.io/v1', because: 'it is the only version' },
    'audit-webhook-version': { value: 'audit.k8s.io/v1', because: 'it is the only version' },
    'authentication-token-webhook-version': { value: 'v1', because: 'v1beta1 is deprecated' },
    'delete-collection-workers': { value: '1', because: 'the API server runs on one thread' },
    'enable-aggregator-routing': { value: 'true', because: "extension servers are reached at their Services' endpoints" },
    'enable-logs-handler': { value: 'false', because: '/logs is deprecated' },
    'encryption-provider-config-automatic-reload': { value: 'false', because: 'keys are read when the cluster starts' },
    'etcd-prefix': { value: '/registry', because: 'tools that read the store expect this prefix' },
    'service-account-lookup': { value: 'true', because: 'tokens of deleted service accounts are always rejected' },
    'storage-backend': { value: 'etcd3', because: 'the store implements the etcd v3 API' },
    'storage-media-type': { value: 'application/json', because: 'objects are stored as JSON' },
    'watch-cache': { value: 'true', because: 'reads and watches always use the watch cache' },
  },
  [
    ...processFlags,
    [
      'the store is built in; for an external etcd use `troupe up --store`',
      'etcd-servers etcd-servers-overrides etcd-cafile etcd-certfile etcd-keyfile etcd-count-metric-poll-period etcd-db-metric-poll-interval etcd-healthcheck-timeout etcd-readycheck-timeout storage-initialization-timeout lease-reuse-duration-seconds',
    ],
    ['the watch cache has no per-resource sizes', 'default-watch-cache-size watch-cache-sizes'],
    ['the API server uses only the HTTPS port of kubelets', 'kubelet-read-only-port'],
    ['the API server always connects directly', 'egress-selector-config-file'],
    [
      'each API server registers itself as an endpoint of the kubernetes Service and never contacts its peers',
      'apiserver-count endpoint-reconciler-type peer-advertise-ip peer-advertise-port peer-ca-file',
    ],
    ['ABAC is not implemented; use RBAC', 'authorization-policy-file'],
    ['plugins are chosen by enable-admission-plugins and disable-admission-plugins', 'admission-control'],
    [
      'audit batches are sent sequentially, without throttling',
      'audit-log-batch-throttle-burst audit-log-batch-throttle-enable audit-log-batch-throttle-qps audit-webhook-batch-throttle-burst audit-webhook-batch-throttle-enable audit-webhook-batch-throttle-qps',
    ],
    [
      'a cluster serves only the APIs of its own version',
      'emulation-forward-compatible runtime-config-emulation-forward-compatible min-compatibility-version',
    ],
    ['HTTP/2 is always available', 'disable-http2-serving'],
    ['OpenTelemetry traces are not exported; use `troupe trace export`', 'tracing-config-file'],
    [
      'the API server is reachable only at its own listen address and port',
      'external-hostname kubernetes-service-node-port permit-address-sharing permit-port-sharing',
    ],
    [
      'shutdown takes at most five seconds: watches are closed and requests in flight finish',
      'shutdown-send-retry-after shutdown-watch-termination-grace-period',
    ],
    [
      'the API server signs tokens itself and publishes its keys at /openid/v1/jwks',
      'service-account-api-audiences service-account-jwks-uri service-account-signing-endpoint',
    ],
    [
      'coordinated leader election is not used',
      'coordinated-leadership-lease-duration coordinated-leadership-renew-deadline coordinated-leadership-retry-period',
    ],
    ['use `troupe trace` and `troupe ps` for debugging', 'debug-socket-path max-connection-bytes-per-sec'],
  ],
)

export type KubeApiServerArguments = ArgumentsOf<typeof kubeApiServer>
export type KubeApiServerValues = ValuesOf<typeof kubeApiServer>
