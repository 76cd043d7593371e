/**
 * kube-apiserver's flags (1.36). Names, types and defaults are upstream's, unless a flag's description says otherwise.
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
  'anonymous-auth': flag('boolean', 'true', 'Accept requests without credentials as system:anonymous.'),
  'api-audiences': flag('list', 'the issuer', 'Accepted token audiences.'),
  'authentication-config': flag(
    'file',
    '',
    'AuthenticationConfiguration: OIDC issuers, claim rules and mappings, and paths open to anonymous requests.',
  ),
  'authentication-token-webhook-cache-ttl': flag('duration', '2m', 'How long to cache responses of the token webhook.'),
  'authentication-token-webhook-config-file': flag('file', '', 'Kubeconfig of the webhook that verifies bearer tokens (TokenReview).'),
  'client-ca-file': flag('file', '', 'CA bundle (PEM) used to verify client certificates, in addition to the cluster CA.'),
  'enable-bootstrap-token-auth': flag(
    'boolean',
    'true',
    'Accept bootstrap tokens from Secrets of type bootstrap.kubernetes.io/token (upstream default: false).',
  ),
  'oidc-ca-file': flag('file', "the machine's CAs", 'CA bundle (PEM) used to verify the OIDC issuer.'),
  'oidc-client-id': flag('text', '', 'The audience that ID tokens must have.'),
  'oidc-groups-claim': flag('text', '', "Claim that holds the user's groups, as a string or a list."),
  'oidc-groups-prefix': flag('text', '', 'Prefix added to group names.'),
  'oidc-issuer-url': flag('text', '', 'HTTPS URL of the OIDC issuer.'),
  'oidc-required-claim': flag('map', '', 'Claims that ID tokens must have, with their values.'),
  'oidc-signing-algs': flag('list', 'RS256', 'Accepted signing algorithms.', {
    oneOf: signingAlgorithms,
  }),
  'oidc-username-claim': flag('text', 'sub', "The claim with the user's name."),
  'oidc-username-prefix': flag('text', "the issuer and '#', unless the claim is email", "Prefix added to user names; '-' disables it."),
  'proxy-client-cert-file': flag('file', "the cluster's own", 'Client certificate (PEM) presented to aggregated API servers.'),
  'proxy-client-key-file': flag('file', '', 'Private key (PEM) of proxy-client-cert-file.'),
  'requestheader-allowed-names': flag('list', 'any name', 'Common names of the front proxies.'),
  'requestheader-client-ca-file': flag(
    'file',
    '',
    'CA bundle (PEM) used to verify front proxies. Without it their headers are not trusted.',
  ),
  'requestheader-extra-headers-prefix': flag('list', '', 'Prefixes of the headers with extra user attributes, such as X-Remote-Extra-.'),
  'requestheader-group-headers': flag('list', '', 'Headers with groups, such as X-Remote-Group.'),
  'requestheader-uid-headers': flag('list', '', 'Headers with the uid, such as X-Remote-Uid.'),
  'requestheader-username-headers': flag('list', '', 'Headers with the name, such as X-Remote-User.'),
  'service-account-extend-token-expiration': flag(
    'boolean',
    'true',
    "Extend a pod's default token to one year, for clients that do not reload it.",
  ),
  'service-account-issuer': flag(
    'list',
    defaultIssuer,
    'Issuer (iss) of service account tokens. The first is used for new tokens; all are accepted.',
  ),
  'service-account-key-file': flag('list', '', 'Additional key files (PEM) used to verify service account tokens.'),
  'service-account-max-token-expiration': flag(
    'duration',
    '',
    'Maximum token lifetime, at least 1h. Longer requests are shortened with a warning.',
  ),
  'service-account-signing-key-file': flag('file', "the cluster's own", 'PEM of the private key that signs tokens.'),
  'token-auth-file': flag('file', '', 'CSV of tokens: token,user,uid,"group1,group2".'),
} as const

const truncation = <K extends 'log' | 'webhook'>(kind: K) =>
  ({
    [`audit-${kind}-truncate-enabled`]: flag(
      'boolean',
      'false',
      'Remove the objects from oversized events, and drop events that are still too large.',
    ),
    [`audit-${kind}-truncate-max-batch-size`]: flag('integer', '10485760', 'Maximum batch size in bytes.', { min: 1 }),
    [`audit-${kind}-truncate-max-event-size`]: flag('integer', '102400', 'Maximum event size in bytes.', { min: 1 }),
  }) as Record<`audit-${K}-truncate-enabled`, SupportedFlag<'boolean'>> &
    Record<`audit-${K}-truncate-max-${'batch' | 'event'}-size`, SupportedFlag<'integer'>>

const audit = {
  'audit-log-batch-buffer-size': flag('integer', '10000', 'Number of events to buffer; further events are dropped.', { min: 1 }),
  'audit-log-batch-max-size': flag('integer', '1', 'Maximum events per batch.', { min: 1 }),
  'audit-log-batch-max-wait': flag('duration', '0', 'How long a batch waits to be filled.'),
  'audit-log-compress': flag('boolean', 'false', 'Whether rotated files are compressed.'),
  'audit-log-maxage': flag('integer', '366', 'Days to keep rotated files; 0 keeps them forever.'),
  'audit-log-maxbackup': flag('integer', '100', 'Number of rotated files to keep; 0 keeps all.'),
  'audit-log-maxsize': flag('integer', '100', 'Megabytes at which the file is rotated; 0: never.'),
  'audit-log-mode': flag('text', 'blocking', 'Whether a request waits for its audit event to be written.', { oneOf: auditModes }),
  'audit-log-path': flag('text', '', "Audit log file, one JSON event per line; '-' is standard output."),
  ...truncation('log'),
  'audit-policy-file': flag('file', '', 'The audit.k8s.io/v1 Policy: what is recorded, and how much of it.'),
  'audit-webhook-batch-buffer-size': flag('integer', '10000', 'Number of events to buffer; further events are dropped.', { min: 1 }),
  'audit-webhook-batch-max-size': flag('integer', '400', 'Maximum events per batch.', { min: 1 }),
  'audit-webhook-batch-max-wait': flag('duration', '30s', 'How long a batch waits to be filled.'),
  'audit-webhook-config-file': flag('file', '', 'Kubeconfig of the webhook that receives audit events (EventList).'),
  'audit-webhook-initial-backoff': flag('duration', '10s', 'Delay before the first retry of a failed batch.'),
  'audit-webhook-mode': flag('text', 'batch', 'Whether a request waits for its audit event to be sent.', { oneOf: auditModes }),
  ...truncation('webhook'),
} as const

const requests = {
  'enable-priority-and-fairness': flag('boolean', 'true', 'Queue requests according to FlowSchemas and PriorityLevelConfigurations.'),
  'max-mutating-requests-inflight': flag(
    'integer',
    '200',
    'Maximum concurrent writes; 0 is unlimited. Priority and fairness divides the sum of both limits among its levels.',
  ),
  'max-requests-inflight': flag('integer', '400', 'Maximum concurrent reads; 0 is unlimited.'),
  'min-request-timeout': flag('integer', '1800', 'A watch without timeoutSeconds ends after between one and two times this many seconds.', {
    min: 1,
  }),
  'request-timeout': flag('duration', '1m0s', 'Timeout for requests other than watches.'),
} as const

const serving = {
  'admission-control-config-file': flag(
    'file',
    '',
    'AdmissionConfiguration with the default PodSecurity levels for unlabelled namespaces.',
  ),
  'advertise-address': flag('text', 'the address it listens on', 'The address in the endpoints of default/kubernetes.'),
  'authorization-config': flag('file', '', 'AuthorizationConfiguration: the authorizer chain, including webhooks with match conditions.'),
  'authorization-mode': flag('list', 'Node,RBAC', 'Authorizers, in order (upstream default: AlwaysAllow).', { oneOf: modes }),
  'authorization-webhook-cache-authorized-ttl': flag('duration', '5m', 'How long to cache allowed responses of the authorization webhook.'),
  'authorization-webhook-cache-unauthorized-ttl': flag(
    'duration',
    '30s',
    'How long to cache other responses of the authorization webhook.',
  ),
  'authorization-webhook-config-file': flag('file', '', 'Kubeconfig of the authorization webhook (SubjectAccessReview).'),
  'authorization-webhook-version': flag('text', 'v1beta1', 'API version of the SubjectAccessReviews sent to the webhook.', {
    oneOf: ['v1beta1', 'v1'],
  }),
  'bind-address': flag('text', '127.0.0.1', "Listen address; the same as the library's host option."),
  'cert-dir': flag('text', "the cluster's data directory", 'Directory of apiserver.crt and apiserver.key. They are created if missing.'),
  'cors-allowed-origins': flag('list', '', "Regular expressions for allowed CORS origins, anchored to the host: '//example\\.com(:|$)'."),
  'default-not-ready-toleration-seconds': flag('integer', '300', 'Default seconds for which pods tolerate a NotReady node.'),
  'default-unreachable-toleration-seconds': flag('integer', '300', 'Default seconds for which pods tolerate an unreachable node.'),
  'disable-admission-plugins': flag('list', '', 'Admission plugins to disable.'),
  'enable-admission-plugins': flag(
    'list',
    '',
    'Admission plugins to enable. Off by default: AlwaysAdmit, AlwaysPullImages, DenyServiceExternalIPs, ExtendedResourceToleration, LimitPodHardAntiAffinityTopology, NamespaceExists, OwnerReferencesPermissionEnforcement, PodNodeSelector. The other supported plugins are on.',
  ),
  'enable-garbage-collector': flag(
    'boolean',
    'true',
    'If false, deletions add no orphan or foregroundDeletion finalizer. Also pass --disable garbage-collector-controller.',
  ),
  'encryption-provider-config': flag('file', '', 'The EncryptionConfiguration: what is encrypted in the store, and with which keys.'),
  'etcd-compaction-interval': flag(
    'duration',
    '5m0s',
    'Interval between compactions. The store keeps one to two intervals of history; 0 disables compaction.',
  ),
  'emulated-version': emulatedVersion,
  'event-ttl': flag('duration', '1h0m0s', 'How long to keep Events.'),
  'feature-gates': flag('map', '', '[Feature gates](feature-gates.md), as name=true|false pairs.'),
  'goaway-chance': flag('number', '0', 'Probability that an HTTP/2 request is followed by GOAWAY.', { max: 0.02 }),
  'http2-max-streams-per-connection': flag('integer', '100', 'Maximum concurrent streams per HTTP/2 connection.', { min: 1 }),
  'kubelet-certificate-authority': flag(
    'file',
    '',
    'CA bundle (PEM) used to verify kubelets. Without it, only nodes added by `troupe join` are verified.',
  ),
  'kubelet-client-certificate': flag('file', "the cluster's own", 'Client certificate (PEM) presented to kubelets.'),
  'kubelet-client-key': flag('file', '', 'Private key (PEM) of kubelet-client-certificate.'),
  'kubelet-port': flag('integer', '10250', 'Kubelet port for Nodes that report none.', { min: 1, max: 65_535 }),
  'kubelet-preferred-address-types': flag(
    'list',
    'InternalIP,ExternalIP,Hostname,InternalDNS,ExternalDNS',
    'Node address types used to reach kubelets, in order.',
  ),
  'kubelet-timeout': flag('duration', '5s', 'Timeout for connecting to a kubelet; 0 disables it.'),
  'livez-grace-period': flag('duration', '0s', 'Time after start during which /livez ignores unfinished start-up hooks.'),
  'runtime-config': flag(
    'map',
    '',
    "API versions to enable or disable: 'resource.k8s.io/v1beta1=true', 'policy/v1=false', 'api/beta=true'.",
  ),
  'secure-port': flag('integer', 'any that is free', 'The port to listen on; the same as --port.', { max: 65_535 }),
  'service-cluster-ip-range': flag(
    'text',
    '10.96.0.0/16; 127.(n).0.0/16 on the process runtime',
    'IPv4 range for Service cluster IPs. On the sim runtime, a comma and an IPv6 range may follow.',
  ),
  'service-node-port-range': flag('text', '30000-32767', 'The range of node ports.'),
  'shutdown-delay-duration': flag('duration', '0s', 'How long to keep serving during shutdown while /readyz reports failure.'),
  'strict-transport-security-directives': flag(
    'list',
    '',
    "Directives of the Strict-Transport-Security header: 'max-age=31536000,includeSubDomains'.",
  ),
  'tls-cert-file': flag('file', "the cluster's own", 'Serving certificate (PEM), followed by its chain.'),
  'tls-cipher-suites': flag('list', "Node's choice", 'Ciphers of TLS 1.2, by their names in Go.', {
    oneOf: [...tls13Ciphers, ...Object.keys(cipherNames)],
  }),
  'tls-min-version': flag('text', 'VersionTLS12', 'Minimum TLS version.', { oneOf: ['VersionTLS12', 'VersionTLS13'] }),
  'tls-private-key-file': flag('file', '', 'Private key (PEM) of tls-cert-file.'),
  'tls-sni-cert-key': flag('repeated', '', "Certificate and key to serve for the given SNI names: 'a.crt,a.key:a.example,*.b.example'."),
} as const

export const kubeApiServer = component(
  'kube-apiserver',
  { ...authentication, ...audit, ...requests, ...serving },
  {
    'aggregator-reject-forwarding-redirect': { value: 'true', because: 'redirects from aggregated API servers are never forwarded' },
    'aggregator-reject-forwarding-redirects': { value: 'true', because: 'another spelling of the previous flag' },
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
