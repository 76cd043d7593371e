/**
 * The actor of one store replica. It opens the replica (replica.ts), which holds all state, and maps StoreProtocol messages to the store
 * service (service.ts).
 */
import { codeOf } from '../base/errors.js'
import type { Behaviour } from '../kernel/behaviour.js'
import type { Context } from '../kernel/context.js'
import { sendBackup } from './backup/send-backup.js'
import { collectNetwork, countOperations } from './client-metrics.js'
import { startCompactor } from './compactor.js'
import { type EtcdListener, replicaSettings, type StoreReplicaConfig } from './config.js'
import type { Disk } from './disk.js'
import { createFaultyDisk } from './faults/faulty-disk.js'
import { openReplica } from './open-replica.js'
import type { PeerMessage } from './peer-message.js'
import type { StoreProtocol } from './protocol.js'
import type { RaftProbe } from './raft-probe.js'
import { createMemberOperations } from './repair/member-operations.js'
import { joiningInstance, rejoinOrThrow } from './repair/rejoin.js'
import { Replica } from './replica.js'
import { createStoreService, type StoreService } from './service.js'

export interface StorePorts {
  openDisk(directory: string, options: { readonly syncs: boolean }): Promise<Disk>
  /** Lets the simulator observe Raft. Absent on threads. */
  readonly probe?: RaftProbe
  /** Serves etcd's API, loading the code on first use. Absent where there are no sockets. */
  serveEtcd?(context: Context, service: StoreService, listener: EtcdListener): Promise<{ close(): Promise<void> }>
}

export const storeActor: Behaviour<StoreProtocol, StoreReplicaConfig, StorePorts> = {
  role: 'store-replica',
  async init(context, config, ports) {
    const settings = replicaSettings(config)
    const { faults, clock, random } = context
    const disk = createFaultyDisk(await ports.openDisk(settings.directory, settings), { faults, clock, random })
    const replica = await openReplica(context, settings, disk, ports.probe).catch((error) => rejoinOrThrow(context, settings, disk, error))
    if (!(replica instanceof Replica)) return joiningInstance(replica)
    const operations = createMemberOperations(context, settings, replica)
    const service = createStoreService(context, settings, replica, operations)
    countOperations(service, context)
    // The simulator may skip the encoding of messages, so their size must not be observable there.
    if (!ports.probe) collectNetwork(context, settings.peers)
    if (settings.autoCompaction)
      startCompactor({
        clock,
        autoCompaction: settings.autoCompaction,
        revision: () => (replica.lessor.isPrimary ? replica.keyspace.revision : undefined),
        compact: (revision) => service.compact(revision),
      })
    context.activity.declare(() => replica.watches.owners().map((what) => ({ kind: 'watch', what })), context.signal)
    const etcd = settings.etcd && (await ports.serveEtcd?.(context, service, settings.etcd))
    return {
      calls: {
        range: (params) => service.range(params),
        // A transaction without nesting has a result without nesting.
        txn: (params) => service.txn(params) as Promise<StoreProtocol['calls']['txn']['result']>,
        openSession: async () => ({ session: await service.openSession() }),
        resolveWrite: (id) => service.resolveWrite(id),
        async readRevision(_params, { from }) {
          await replica.readBarrier()
          const { revision } = replica.keyspace
          // The caller will probably wait for its watches to reach this revision, so send them a progress notification.
          queueMicrotask(() => replica.watches.progress(from.name))
          return { revision }
        },
        compact: async ({ revision }) => ({ revision: await service.compact(revision) }),
        leaseGrant: (params) => service.leaseGrant(params),
        leaseRevoke: async ({ id }) => ({ revision: await service.leaseRevoke(id) }),
        leaseKeepAlive: ({ id, local }) =>
          service.leaseKeepAlive(id, local).then(
            (ttl) => ({ ttl, revision: service.revision }),
            (error) => {
              if (codeOf(error) !== 'LeaseNotFound') throw error
              return { ttl: -1, revision: service.revision }
            },
          ),
        leaseTimeToLive: (params) => service.leaseTimeToLive(params),
        leases: () => ({ ids: service.leases() }),
        alarm: async ({ action, member = 0, type }) => ({
          alarms: action === 'get' ? service.alarms() : await service.alarm(action, member, type),
        }),
        hash: ({ revision = 0 }) => service.hash(revision),
        status: () => replica.status(),
        members: () => operations.members(),
        changeMember: (params) => operations.changeMember(params),
        defragment() {
          replica.takeSnapshot()
          return { walBytes: replica.walBytes }
        },
        async transferLeadership({ to }) {
          await service.transferLeadership(to)
          return {}
        },
      },
      casts: {
        raft: ({ messages, stamp }, { from }) => replica.receive(from.name, messages as readonly PeerMessage[], stamp),
      },
      streams: {
        watch: (params, stream, { from }) => service.watch(params, stream, from.name),
        backup: (_params, stream) => sendBackup(replica, stream),
        snapshot: ({ index, begin }, stream, { from }) => replica.serveSnapshot({ index, begin: begin ?? 0 }, stream, from.name),
      },
      async terminate() {
        await etcd?.close()
        await replica.close()
      },
      // The simulator observes Raft through its probe, and `troupe step` prints all of this.
      inspect: () => ({ ...replica.status(), ...(!ports.probe && replica.raftDetails()), watchers: replica.watches.watchers }),
    }
  },
}
