/** The code that mutants can change. The build bundles a patched copy of this module as patched.mjs. Get either with loadComponents(). */
import { controllerNames } from '../../../kubernetes/controllers/catalog.js'
import { loadController } from '../../../kubernetes/controllers/loader.js'
import { loadDeviceSelectors } from '../../../kubernetes/scheduler/actor.js'

export { apiServerActor } from '../../../kubernetes/apiserver/actor.js'
export { createReadYourWrites } from '../../../kubernetes/client/consistency.js'
export { createInformer } from '../../../kubernetes/client/informer.js'
export { KeptWatches } from '../../../kubernetes/client/kept-watches.js'
export { createWorkQueue } from '../../../kubernetes/client/workqueue.js'
export { controllerActor } from '../../../kubernetes/controllers/actor.js'
export { kubeletActor } from '../../../kubernetes/node/kubelet/actor.js'
export { schedulerActor } from '../../../kubernetes/scheduler/actor.js'
export { storeActor } from '../../../store/actor.js'
export { mostUpToDate, readReplica, replay } from '../../../store/backup/replica-copy.js'
export { skipLaterRevisions } from '../../../store/backup/rewind.js'
export { defragment, writeReplica } from '../../../store/backup/write-replica.js'
export { createStoreClient } from '../../../store/client.js'
export { createRaftNode } from '../../../store/raft/node.js'
export { createSnapshotReceiver } from '../../../store/snapshot-file.js'
export { Keyspace as RegistryKeyspace } from '../../threads/handle/keyspace.js'
export { contestLease } from '../scenarios/tour/lease.js'

/** Loads the modules that threads load on demand, because a simulation must not wait for the real event loop. */
export async function preload(): Promise<void> {
  for (const name of controllerNames) await loadController(name)
  await loadDeviceSelectors()
}
