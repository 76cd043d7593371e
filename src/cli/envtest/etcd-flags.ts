/** The flags of etcd 3.4 to 3.6, as the `etcd` launcher treats them. An "experimental-" prefix is left out. */
import { CodedError } from '../../base/errors.js'
import { component, flag } from '../../kubernetes/flags/flag.js'
import { readValues } from '../../kubernetes/flags/parse.js'
import { dropHarmless, type FlagTable, harmlessTable, readArguments, type Warn } from './flags.js'

export const useRealEtcd = 'Set TEST_ASSET_ETCD to the path of a real etcd to use it'

export const harmlessEtcdFlags: FlagTable = harmlessTable([
  [
    'the store has one member',
    {
      integer: 'heartbeat-interval election-timeout max-learners snapshot-catchup-entries snapshot-catch-up-entries',
      boolean: 'initial-election-tick-advance pre-vote strict-reconfig-check force-new-cluster',
      duration: 'raft-read-timeout raft-write-timeout downgrade-check-time',
      text: 'name initial-advertise-peer-urls initial-cluster initial-cluster-state initial-cluster-token',
    },
  ],
  [
    'the store has no peers to connect to',
    {
      boolean: 'peer-auto-tls peer-client-cert-auth peer-skip-client-san-verification',
      text: `peer-cert-file peer-key-file peer-client-cert-file peer-client-key-file peer-trusted-ca-file peer-crl-file peer-cert-allowed-cn
        peer-cert-allowed-hostname`,
    },
  ],
  [
    "it tunes etcd's storage engine",
    {
      integer: 'max-snapshots max-wals backend-batch-limit max-txn-ops bootstrap-defrag-threshold-megabytes',
      number: 'snapshot-count quota-backend-bytes max-request-bytes',
      boolean: `unsafe-no-fsync memory-mlock initial-corrupt-check compact-hash-check-enabled enable-lease-checkpoint
        enable-lease-checkpoint-persist stop-grpc-service-on-defrag txn-mode-write-with-shared-buffer`,
      duration: 'backend-batch-interval corrupt-check-time compact-hash-check-time',
      text: 'wal-dir backend-bbolt-freelist-type feature-gates',
    },
  ],
  [
    "the API server compacts the store; see kube-apiserver's --etcd-compaction-interval",
    { integer: 'compaction-batch-limit', duration: 'compaction-sleep-interval', text: 'auto-compaction-mode auto-compaction-retention' },
  ],
  [
    'the API server reaches the store without a connection',
    {
      number: 'max-concurrent-streams',
      boolean: 'socket-reuse-address socket-reuse-port enable-grpc-gateway enable-v2',
      duration: 'grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout watch-progress-notify-interval',
      text: 'cors host-whitelist v2-deprecation enable-v2v3',
    },
  ],
  [
    'Troupe has its own log, metrics and traces',
    {
      integer: 'distributed-tracing-sampling-rate',
      boolean: 'debug enable-log-rotation enable-pprof enable-distributed-tracing',
      duration: 'warning-apply-duration warning-unary-request-duration',
      text: `logger log-level log-format log-outputs log-output log-package-levels log-rotation-config-json metrics distributed-tracing-address
        distributed-tracing-instance-id distributed-tracing-service-name`,
    },
  ],
])

export const etcd = component(
  'etcd',
  {
    'data-dir': flag('text', '', { means: 'The store keeps its data in the subdirectory `troupe`.' }),
    'listen-client-urls': flag('text', 'http://localhost:2379', {
      means: 'http URLs at which /health is served. 0.0.0.0 listens only on loopback.',
    }),
    'advertise-client-urls': flag('text', '', { means: 'Passed by envtest. There are no clients to advertise to.' }),
    'listen-peer-urls': flag('text', '', { means: 'Passed by envtest. There are no peers to listen for.' }),
  },
  {},
  [
    [
      'the launcher serves only /health, over HTTP and without authentication',
      `listen-client-http-urls listen-metrics-urls cert-file key-file client-cert-file client-key-file client-cert-auth client-crl-file
      client-cert-allowed-hostname trusted-ca-file auto-tls self-signed-cert-validity cipher-suites tls-min-version tls-max-version
      auth-token auth-token-ttl bcrypt-cost`,
    ],
    [
      'the store cannot join or proxy an etcd cluster',
      `discovery discovery-fallback discovery-proxy discovery-srv discovery-srv-name discovery-token discovery-endpoints discovery-cacert
      discovery-cert discovery-key discovery-user discovery-password discovery-dial-timeout discovery-request-timeout
      discovery-keepalive-time discovery-keepalive-timeout discovery-insecure-transport discovery-insecure-skip-tls-verify proxy
      proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout`,
    ],
    ['the launcher reads only flags', 'config-file'],
  ],
)

/** The MiB from which a size limit is harmless. A test could reach a smaller one. The API server's largest request has 3 MiB. */
export const harmlessLimits: Readonly<Record<string, number>> = { 'max-request-bytes': 3, 'quota-backend-bytes': 100 }

/** Returns the supported flags. Throws 'InvalidOption'. */
export function readEtcdFlags(args: readonly string[], warn: Warn): Record<string, string> {
  const all = { ...etcd, acts: { ...etcd.acts, ...harmlessEtcdFlags } }
  const given = readArguments(
    all,
    args.map((arg) => arg.replace(/^--?experimental-/, '--')),
  )
  const unsupported = (name: string, because: string): never => {
    throw new CodedError('InvalidOption', `--${name}=${given[name]} is not supported: ${because}. ${useRealEtcd}.`)
  }
  for (const [name, because] of Object.entries(etcd.refused)) if (name in given) unsupported(name, because)
  for (const [name, mebibytes] of Object.entries(harmlessLimits))
    if (Number(given[name]) > 0 && Number(given[name]) < mebibytes * 2 ** 20)
      unsupported(name, `the store's limit is fixed, and a test could reach one below ${mebibytes} MiB`)
  readValues(all, given, [])
  return dropHarmless(etcd.name, harmlessEtcdFlags, given, warn)
}
