/** The code that mutants can change. The build bundles a patched copy of this module as patched.mjs. Get either with loadComponents(). */
import { controllerNames } from '../../controllers/catalog.js'
import { loadController } from '../../controllers/loader.js'
import { loadDeviceSelectors } from '../../scheduler/actor.js'

export { apiServerActor } from '../../apiserver/actor.js'
export { createInformer } from '../../client/informer.js'
export { Keyspace as RegistryKeyspace } from '../../cluster/handle/keyspace.js'
export { controllerActor } from '../../controllers/actor.js'
export { kubeletActor } from '../../node/kubelet/actor.js'
export { createRaftNode } from '../../raft/node.js'
export { schedulerActor } from '../../scheduler/actor.js'
export { storeActor } from '../../store/actor.js'
export { mostUpToDate, readReplica, replay } from '../../store/backup/replica-copy.js'
export { skipLaterRevisions } from '../../store/backup/rewind.js'
export { defragment, writeReplica } from '../../store/backup/write-replica.js'
export { createStoreClient } from '../../store/client.js'
export { createSnapshotReceiver } from '../../store/snapshot-file.js'
export { contestLease } from '../scenarios/tour/lease.js'

/** Loads the modules that threads load on demand, because a simulation must not wait for the real event loop. */
export async function preload(): Promise<void> {
  for (const name of controllerNames) await loadController(name)
  await loadDeviceSelectors()
}
