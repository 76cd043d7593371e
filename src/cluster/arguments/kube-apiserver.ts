/**
 * kube-apiserver's flags (1.36). Names, forms and standard values are upstream's; where a standard value differs, the text
 * says so. What they do is in api-server-settings.ts.
 */

import { type ActingFlag, type ArgumentsOf, act, component, ofEveryProcess, type ValuesOf } from './flag.js'
import { cipherNames, ciphersAlways } from './tls-ciphers.js'

/** Signatures of ID tokens that there are (RFC 7518). */
export const signingAlgorithms = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'PS256', 'PS384', 'PS512'] as const
/** The iss of service-account tokens, unless another is said. */
export const standardIssuer = 'https://kubernetes.default.svc.cluster.local'
const modes = ['Node', 'RBAC', 'Webhook', 'AlwaysAllow', 'AlwaysDeny'] as const
const auditModes = ['batch', 'blocking', 'blocking-strict'] as const

const authentication = {
  'anonymous-auth': act('boolean', 'true', 'Accept requests without credentials as system:anonymous.'),
  'api-audiences': act('list', 'the issuer', 'Accepted token audiences.'),
  'authentication-config': act(
    'file',
    '',
    'AuthenticationConfiguration: OIDC issuers, claim rules and mappings, and paths open to anonymous requests.',
  ),
  'authentication-token-webhook-cache-ttl': act('duration', '2m', 'How long to cache responses of the token webhook.'),
  'authentication-token-webhook-config-file': act('file', '', 'Kubeconfig of the webhook that verifies bearer tokens (TokenReview).'),
  'client-ca-file': act('file', '', 'CA bundle (PEM) used to verify client certificates, in addition to the cluster CA.'),
  'enable-bootstrap-token-auth': act(
    'boolean',
    'true',
    'Accept bootstrap tokens from Secrets of type bootstrap.kubernetes.io/token (upstream default: false).',
  ),
  'oidc-ca-file': act('file', "the machine's CAs", 'CA bundle (PEM) used to verify the OIDC issuer.'),
  'oidc-client-id': act('text', '', 'The audience that ID tokens must have.'),
  'oidc-groups-claim': act('text', '', "Claim that holds the user's groups, as a string or a list."),
  'oidc-groups-prefix': act('text', '', 'Prefix added to group names.'),
  'oidc-issuer-url': act('text', '', 'HTTPS URL of the OIDC issuer.'),
  'oidc-required-claim': act('map', '', 'Claims that ID tokens must have, with their values.'),
  'oidc-signing-algs': act('list', 'RS256', 'Accepted signing algorithms.', {
    oneOf: signingAlgorithms,
  }),
  'oidc-username-claim': act('text', 'sub', "The claim with the user's name."),
  'oidc-username-prefix': act('text', "the issuer and '#', unless the claim is email", "Prefix added to user names; '-' disables it."),
  'proxy-client-cert-file': act('file', "the cluster's own", 'Client certificate (PEM) presented to aggregated API servers.'),
  'proxy-client-key-file': act('file', '', 'Private key (PEM) of proxy-client-cert-file.'),
  'requestheader-allowed-names': act('list', 'any name', 'Common names of the front proxies.'),
  'requestheader-client-ca-file': act(
    'file',
    '',
    'CA bundle (PEM) used to verify front proxies. Without it their headers are not trusted.',
  ),
  'requestheader-extra-headers-prefix': act('list', '', 'Prefixes of the headers with extra user attributes, such as X-Remote-Extra-.'),
  'requestheader-group-headers': act('list', '', 'Headers with groups, such as X-Remote-Group.'),
  'requestheader-uid-headers': act('list', '', 'Headers with the uid, such as X-Remote-Uid.'),
  'requestheader-username-headers': act('list', '', 'Headers with the name, such as X-Remote-User.'),
  'service-account-extend-token-expiration': act(
    'boolean',
    'true',
    "Extend a pod's default token to one year, for clients that do not reload it.",
  ),
  'service-account-issuer': act(
    'list',
    standardIssuer,
    'Issuer (iss) of service account tokens. The first is used for new tokens; all are accepted.',
  ),
  'service-account-key-file': act('list', '', 'Additional key files (PEM) used to verify service account tokens.'),
  'service-account-max-token-expiration': act(
    'duration',
    '',
    'Maximum token lifetime, at least 1h. Longer requests are shortened with a warning.',
  ),
  'service-account-signing-key-file': act('file', "the cluster's own", 'PEM of the private key that signs tokens.'),
  'token-auth-file': act('file', '', 'CSV of tokens: token,user,uid,"group1,group2".'),
} as const

const truncation = <K extends 'log' | 'webhook'>(kind: K) =>
  ({
    [`audit-${kind}-truncate-enabled`]: act(
      'boolean',
      'false',
      'Remove the objects from oversized events, and drop events that are still too large.',
    ),
    [`audit-${kind}-truncate-max-batch-size`]: act('integer', '10485760', 'Maximum batch size in bytes.', { min: 1 }),
    [`audit-${kind}-truncate-max-event-size`]: act('integer', '102400', 'Maximum event size in bytes.', { min: 1 }),
  }) as Record<`audit-${K}-truncate-enabled`, ActingFlag<'boolean'>> &
    Record<`audit-${K}-truncate-max-${'batch' | 'event'}-size`, ActingFlag<'integer'>>

const audit = {
  'audit-log-batch-buffer-size': act('integer', '10000', 'Number of events to buffer; further events are dropped.', { min: 1 }),
  'audit-log-batch-max-size': act('integer', '1', 'Maximum events per batch.', { min: 1 }),
  'audit-log-batch-max-wait': act('duration', '0', 'How long a batch waits to be filled.'),
  'audit-log-compress': act('boolean', 'false', 'Whether rotated files are compressed.'),
  'audit-log-maxage': act('integer', '366', 'Days to keep rotated files; 0 keeps them forever.'),
  'audit-log-maxbackup': act('integer', '100', 'Number of rotated files to keep; 0 keeps all.'),
  'audit-log-maxsize': act('integer', '100', 'Megabytes at which the file is rotated; 0: never.'),
  'audit-log-mode': act('text', 'blocking', 'Whether a request waits for its audit event to be written.', { oneOf: auditModes }),
  'audit-log-path': act('text', '', "Audit log file, one JSON event per line; '-' is standard output."),
  ...truncation('log'),
  'audit-policy-file': act('file', '', 'The audit.k8s.io/v1 Policy: what is recorded, and how much of it.'),
  'audit-webhook-batch-buffer-size': act('integer', '10000', 'Number of events to buffer; further events are dropped.', { min: 1 }),
  'audit-webhook-batch-max-size': act('integer', '400', 'Maximum events per batch.', { min: 1 }),
  'audit-webhook-batch-max-wait': act('duration', '30s', 'How long a batch waits to be filled.'),
  'audit-webhook-config-file': act('file', '', 'Kubeconfig of the webhook that receives audit events (EventList).'),
  'audit-webhook-initial-backoff': act('duration', '10s', 'Delay before the first retry of a failed batch.'),
  'audit-webhook-mode': act('text', 'batch', 'Whether a request waits for its audit event to be sent.', { oneOf: auditModes }),
  ...truncation('webhook'),
} as const

const requests = {
  'enable-priority-and-fairness': act('boolean', 'true', 'Queue requests according to FlowSchemas and PriorityLevelConfigurations.'),
  'max-mutating-requests-inflight': act(
    'integer',
    '200',
    'Maximum concurrent writes; 0 is unlimited. Priority and fairness divides the sum of both limits among its levels.',
  ),
  'max-requests-inflight': act('integer', '400', 'Maximum concurrent reads; 0 is unlimited.'),
  'min-request-timeout': act('integer', '1800', 'A watch without timeoutSeconds ends after between one and two times this many seconds.', {
    min: 1,
  }),
  'request-timeout': act('duration', '1m0s', 'Timeout for requests other than watches.'),
} as const

const serving = {
  'admission-control-config-file': act('file', '', 'AdmissionConfiguration with the default PodSecurity levels for unlabelled namespaces.'),
  'advertise-address': act('text', 'the address it listens on', 'The address in the endpoints of default/kubernetes.'),
  'authorization-config': act('file', '', 'AuthorizationConfiguration: the authorizer chain, including webhooks with match conditions.'),
  'authorization-mode': act('list', 'Node,RBAC', 'Authorizers, in order (upstream default: AlwaysAllow).', { oneOf: modes }),
  'authorization-webhook-cache-authorized-ttl': act('duration', '5m', 'How long to cache allowed responses of the authorization webhook.'),
  'authorization-webhook-cache-unauthorized-ttl': act('duration', '30s', 'How long to cache other responses of the authorization webhook.'),
  'authorization-webhook-config-file': act('file', '', 'Kubeconfig of the authorization webhook (SubjectAccessReview).'),
  'authorization-webhook-version': act('text', 'v1beta1', 'API version of the SubjectAccessReviews sent to the webhook.', {
    oneOf: ['v1beta1', 'v1'],
  }),
  'bind-address': act('text', '127.0.0.1', "Listen address; the same as the library's host option."),
  'cert-dir': act('text', "the cluster's data directory", 'Directory of apiserver.crt and apiserver.key. They are created if missing.'),
  'cors-allowed-origins': act('list', '', "Regular expressions for allowed CORS origins, anchored to the host: '//example\\.com(:|$)'."),
  'default-not-ready-toleration-seconds': act('integer', '300', 'Default seconds for which pods tolerate a NotReady node.'),
  'default-unreachable-toleration-seconds': act('integer', '300', 'Default seconds for which pods tolerate an unreachable node.'),
  'disable-admission-plugins': act('list', '', 'Admission plugins to disable.'),
  'enable-admission-plugins': act('list', '', 'Admission plugins to enable. All supported plugins are on by default.'),
  'encryption-provider-config': act('file', '', 'The EncryptionConfiguration: what is encrypted in the store, and with which keys.'),
  'etcd-compaction-interval': act(
    'duration',
    '5m0s',
    'Interval between compactions. The store keeps one to two intervals of history; 0 disables compaction.',
  ),
  'event-ttl': act('duration', '1h0m0s', 'How long to keep Events.'),
  'feature-gates': act('map', '', 'See Feature gates below.'),
  'goaway-chance': act('number', '0', 'Probability that an HTTP/2 request is followed by GOAWAY.', { max: 0.02 }),
  'http2-max-streams-per-connection': act('integer', '100', 'Maximum concurrent streams per HTTP/2 connection.', { min: 1 }),
  'kubelet-certificate-authority': act(
    'file',
    '',
    'CA bundle (PEM) used to verify kubelets. Without it, only nodes added by `troupe join` are verified.',
  ),
  'kubelet-client-certificate': act('file', "the cluster's own", 'Client certificate (PEM) presented to kubelets.'),
  'kubelet-client-key': act('file', '', 'Private key (PEM) of kubelet-client-certificate.'),
  'kubelet-port': act('integer', '10250', 'Kubelet port for Nodes that report none.', { min: 1, max: 65_535 }),
  'kubelet-preferred-address-types': act(
    'list',
    'InternalIP,ExternalIP,Hostname,InternalDNS,ExternalDNS',
    'Node address types used to reach kubelets, in order.',
  ),
  'kubelet-timeout': act('duration', '5s', 'Timeout for connecting to a kubelet; 0 disables it.'),
  'livez-grace-period': act('duration', '0s', 'Time after start during which /livez ignores unfinished start-up hooks.'),
  'runtime-config': act(
    'map',
    '',
    "API versions to enable or disable: 'resource.k8s.io/v1beta1=true', 'policy/v1=false', 'api/beta=true'.",
  ),
  'secure-port': act('integer', 'any that is free', 'The port to listen on; the same as --port.', { max: 65_535 }),
  'service-cluster-ip-range': act('text', '10.96.0.0/16; 127.(n).0.0/16 on the process runtime', 'IPv4 range for Service cluster IPs.'),
  'service-node-port-range': act('text', '30000-32767', 'The range of node ports.'),
  'shutdown-delay-duration': act('duration', '0s', 'How long to keep serving during shutdown while /readyz reports failure.'),
  'strict-transport-security-directives': act(
    'list',
    '',
    "Directives of the Strict-Transport-Security header: 'max-age=31536000,includeSubDomains'.",
  ),
  'tls-cert-file': act('file', "the cluster's own", 'Serving certificate (PEM), followed by its chain.'),
  'tls-cipher-suites': act('list', "Node's choice", 'Ciphers of TLS 1.2, by their names in Go.', {
    oneOf: [...ciphersAlways, ...Object.keys(cipherNames)],
  }),
  'tls-min-version': act('text', 'VersionTLS12', 'Minimum TLS version.', { oneOf: ['VersionTLS12', 'VersionTLS13'] }),
  'tls-private-key-file': act('file', '', 'Private key (PEM) of tls-cert-file.'),
  'tls-sni-cert-key': act('repeated', '', "Certificate and key to serve for the given SNI names: 'a.crt,a.key:a.example,*.b.example'."),
} as const

export const kubeApiServer = component(
  'kube-apiserver',
  { ...authentication, ...audit, ...requests, ...serving },
  {
    'aggregator-reject-forwarding-redirects': { value: 'true', because: 'redirects from aggregated API servers are never forwarded' },
    'allow-privileged': { value: 'true', because: 'pods may be privileged unless PodSecurity or a policy says otherwise' },
    'audit-log-format': { value: 'json', because: 'the legacy format is deprecated upstream' },
    'audit-log-version': { value: 'audit.k8s.io/v1', because: 'it is the only version' },
    'audit-webhook-version': { value: 'audit.k8s.io/v1', because: 'it is the only version' },
    'authentication-token-webhook-version': { value: 'v1', because: 'v1beta1 is deprecated' },
    'delete-collection-workers': { value: '1', because: 'the API server runs on one thread' },
    'enable-aggregator-routing': { value: 'true', because: "extension servers are reached at their Services' endpoints" },
    'enable-garbage-collector': { value: 'true', because: 'leave the controller out with --disable garbage-collector-controller' },
    'enable-logs-handler': { value: 'false', because: '/logs is deprecated' },
    'encryption-provider-config-automatic-reload': { value: 'false', because: 'keys are read when the cluster starts' },
    'etcd-prefix': { value: '/registry', because: 'tools that read the store expect this prefix' },
    'service-account-lookup': { value: 'true', because: 'tokens of deleted service accounts are always rejected' },
    'storage-backend': { value: 'etcd3', because: 'the store implements the etcd v3 API' },
    'storage-media-type': { value: 'application/json', because: 'objects are stored as JSON' },
    'watch-cache': { value: 'true', because: 'reads and watches always use the watch cache' },
  },
  [
    ...ofEveryProcess,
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
      'one version is served: 1.36',
      'emulated-version emulation-forward-compatible runtime-config-emulation-forward-compatible min-compatibility-version',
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
