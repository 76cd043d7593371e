/** Assembles etcd's v3 API on top of one replica, independently of the transport. drivers/grpc.ts serves it over gRPC. */
import type { Context } from '../../kernel/context.js'
import type { EtcdListener } from '../config.js'
import type { StoreService } from '../service.js'
import { createAuth } from './auth.js'
import type { EtcdApi } from './call.js'
import { createCluster } from './cluster.js'
import { createElection } from './election.js'
import { createKv } from './kv.js'
import { createLease } from './lease.js'
import { createLock } from './lock.js'
import { createMaintenance } from './maintenance.js'
import { createAccess, type EtcdServer, type Secrets } from './server-context.js'
import { createWatch } from './watch.js'

export function createEtcdApi(
  context: Context,
  store: StoreService,
  { secrets, clientUrls }: { readonly secrets: Secrets } & Pick<EtcdListener, 'clientUrls'>,
): EtcdApi {
  const server: EtcdServer = {
    context,
    store,
    secrets,
    clusterId: clusterIdOf(store.peers),
    access: createAccess(store),
    header: (revision = store.revision) => ({
      cluster_id: server.clusterId,
      member_id: store.id,
      revision,
      raft_term: store.term,
    }),
    members: () =>
      store.members().map(({ id, ordinal, name, peerUrls, isLearner }) => ({
        ID: id,
        name,
        peerURLs: peerUrls,
        clientURLs: clientUrls[ordinal] ?? [],
        isLearner,
      })),
  }
  return {
    ...createKv(server),
    ...createWatch(server),
    ...createLease(server),
    ...createCluster(server),
    ...createMaintenance(server),
    ...createAuth(server),
    ...createLock(server),
    ...createElection(server),
  }
}

/** Derives the cluster id from the replicas' names, so that it is stable and the same on all of them. */
function clusterIdOf(peers: StoreService['peers']): number {
  let a = 0x811c9dc5
  let b = 0x01000193
  for (const { id, name } of peers)
    for (const unit of `${id}=${name};`) {
      a = Math.imul(a ^ unit.charCodeAt(0), 0x01000193)
      b = Math.imul(b ^ unit.charCodeAt(0), 0x85ebca6b)
    }
  return (a >>> 0) * 2 ** 20 + ((b >>> 0) % 2 ** 20)
}
