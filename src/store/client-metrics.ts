/**
 * The Prometheus metrics that etcd has for its gRPC server and its network. They count the store's operations under the names of etcd's
 * methods, whether a request came as an actor message or by gRPC.
 */
import { codeOf } from '../base/errors.js'
import { exponentialBuckets, type Labels } from '../base/metrics.js'
import { getOwn } from '../base/records.js'
import type { Context } from '../kernel/context.js'
import type { ReplicaId } from './peers.js'
import type { StoreProtocol } from './protocol.js'
import type { StoreService } from './service.js'

const methods = {
  range: ['KV', 'Range'],
  txn: ['KV', 'Txn'],
  compact: ['KV', 'Compact'],
  leaseGrant: ['Lease', 'LeaseGrant'],
  leaseRevoke: ['Lease', 'LeaseRevoke'],
  leaseTimeToLive: ['Lease', 'LeaseTimeToLive'],
  leaseKeepAlive: ['Lease', 'LeaseKeepAlive', 'bidi_stream'],
  watch: ['Watch', 'Watch', 'bidi_stream'],
} as const

/** The gRPC status that etcd would return for each of the store's error codes. Any other error counts as 'Unknown'. */
const grpcCodes: Readonly<Record<string, string>> = {
  InvalidRequest: 'InvalidArgument',
  KeyNotFound: 'InvalidArgument',
  AuthRefused: 'InvalidArgument',
  Cancelled: 'Canceled',
  ActorDown: 'Canceled',
  Compacted: 'OutOfRange',
  FutureRevision: 'OutOfRange',
  LeaseNotFound: 'NotFound',
  LeaseExists: 'FailedPrecondition',
  NotLeader: 'FailedPrecondition',
  NoSpace: 'ResourceExhausted',
  Overloaded: 'ResourceExhausted',
  NoLeader: 'Unavailable',
  LeaderChanged: 'Unavailable',
  DeadlineExceeded: 'Unavailable',
}

/** Wraps the service's operations to count their calls. The wrappers return the original promises, so that counting reorders no events. */
export function countOperations(service: StoreService, { metrics }: Context): void {
  const started = metrics.counter('grpc_server_started_total', 'Requests started.')
  const handled = metrics.counter('grpc_server_handled_total', 'Requests completed, by status.')
  const failedProposals = metrics.counter('etcd_server_proposals_failed_total', 'Transactions that failed for lack of a leader.')
  failedProposals.add(0)
  for (const [name, [group, method, type = 'unary']] of Object.entries(methods)) {
    const labels: Labels = { grpc_service: `etcdserverpb.${group}`, grpc_method: method, grpc_type: type }
    const starts = started.series(labels)
    const successes = handled.series({ ...labels, grpc_code: 'OK' })
    for (const series of [starts, successes, handled.series({ ...labels, grpc_code: 'Unavailable' })]) series.add(0)
    const succeeded = (): void => successes.add()
    const failed = (error: unknown): void => {
      const code = getOwn(grpcCodes, codeOf(error) ?? '') ?? 'Unknown'
      handled.add(1, { ...labels, grpc_code: code })
      if (name === 'txn' && code === 'Unavailable') failedProposals.add()
    }
    const run = service[name as keyof typeof methods] as (...parameters: unknown[]) => Promise<unknown>
    const counted = (...parameters: unknown[]): Promise<unknown> => {
      const result = run(...parameters)
      starts.add()
      result.then(succeeded, failed)
      return result
    }
    Object.assign(service, { [name]: counted })
  }
}

/**
 * Reports the bytes that the replica sends and receives. Each scrape also times a call to every peer, and the next scrape shows the result.
 */
export function collectNetwork(context: Context, replicas: readonly ReplicaId[]): void {
  const { metrics, steadyClock, self } = context
  const peers = replicas.map(({ name }) => name).filter((name) => name !== self.name)
  const counter = (name: string, help: string) => metrics.total(`etcd_network_${name}_bytes_total`, help)
  metrics.onCollect('network', () => {
    const clients = { sent: 0, received: 0 }
    for (const [name, { sent, received }] of context.traffic())
      if (peers.includes(name)) {
        counter('peer_sent', 'Bytes sent to a replica.').set(sent, { To: name })
        counter('peer_received', 'Bytes received from a replica.').set(received, { From: name })
      } else {
        clients.sent += sent
        clients.received += received
      }
    counter('client_grpc_sent', 'Bytes sent to other actors.').set(clients.sent)
    counter('client_grpc_received', 'Bytes received from other actors.').set(clients.received)

    const buckets = exponentialBuckets(0.0001, 2, 16)
    const roundTrips = metrics.histogram('etcd_network_peer_round_trip_time_seconds', 'Round trip to a replica.', buckets)
    for (const name of peers) {
      const startedAt = steadyClock.monotonic()
      const observe = (): void => roundTrips.observe((steadyClock.monotonic() - startedAt) / 1000, { To: name })
      context
        .actor<StoreProtocol>(name)
        .call('status', {})
        .then(observe, () => {})
    }
  })
}
