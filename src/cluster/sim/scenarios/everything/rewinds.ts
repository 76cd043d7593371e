/** The two ways in which a cluster goes back to an earlier state: a reset to a checkpoint, and a restore of the store from a backup. */
import { defined } from '../../../../base/assert.js'
import { sleep, type TaskKind } from '../../../../base/clock.js'
import { codeOf } from '../../../../base/errors.js'
import { namesWithRole } from '../../../../faults/plan/random-faults.js'
import { violationsOfBusy } from '../../../../faults/rest/check.js'
import { barrier } from '../../../../kubernetes/client/barrier.js'
import { pods } from '../../../../kubernetes/client/resources.js'
import { ignoreNotFound } from '../../../../kubernetes/client/status-error.js'
import type { StoreProtocol } from '../../../../store/protocol.js'
import { Phases } from '../../../threads/handle/reset/phases.js'
import { Reset } from '../../../threads/handle/reset/reset.js'
import type { ResetNode, ResetTarget } from '../../../threads/handle/reset/target.js'
import { createStoreWriter } from '../../../threads/store/store-writer.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { mustHold } from '../scenario.js'
import type { Run } from './run.js'
import { wipeDisk } from './wipe-disk.js'

type Rewind = () => Promise<void>

const restingKinds: readonly TaskKind[] = ['cache', 'work', 'removal', 'container']
const resetMsMax = 120_000

/** Saves the current state, and resolves with the function that goes back to it. `onRestore` is called before a new Raft group starts. */
export async function prepareRewind(run: Run, onRestore: () => void): Promise<Rewind | undefined> {
  if (run.shape.rewind === 'none') return undefined
  return run.shape.rewind === 'reset' ? takeCheckpoint(run) : takeBackup(run, onRestore)
}

/**
 * Waits until no actor has work left, and resolves with a resourceVersion that all of them have seen. A checkpoint needs such a version.
 */
async function mustSettle({ context, supervisor }: ScenarioContext): Promise<string> {
  const { clock, signal } = context
  const { resourceVersion, busy } = await barrier({ context, supervisor, clock }, { kinds: restingKinds, signal, patienceMs: resetMsMax })
  mustHold(violationsOfBusy(busy))
  return resourceVersion
}

const nodesOf = ({ faultTarget }: ScenarioContext): ResetNode[] =>
  namesWithRole(faultTarget.actors(), 'kubelet').map((name) => ({ name: name.replace(/^kubelet-/, ''), running: true }))

/** Adapts the simulation for Reset. Much of it is constant, because a run resets only when all nodes run and no fault is active. */
function resetTargetOf(sim: ScenarioContext): ResetTarget<ResetNode> {
  const { context, supervisor, client } = sim
  return {
    context,
    supervisor,
    clock: context.clock,
    stopping: context.signal,
    nodes: { list: () => nodesOf(sim), stopOthers: async () => [], start: async () => {} },
    isHub: false,
    restingKinds,
    hasFaults: () => false,
    patienceMs: () => resetMsMax,
    clockOffsetMs: () => 0,
    newUid: () => context.ids.uid(),
    onRestored: () => {},
    untilPod: (namespace, name, check) =>
      sim.until(`pod ${name} runs again`, async () => check(await client.get(pods, name, { namespace }).catch(ignoreNotFound))),
  }
}

async function takeCheckpoint({ sim, components }: Run): Promise<Rewind> {
  const { context, supervisor, replicas } = sim
  const { clock, signal } = context
  const keyspace = new components.RegistryKeyspace({ context, clock }, replicas)
  const phases = new Phases(supervisor, clock, createStoreWriter(context, replicas))
  // With frequent compaction, the revision at which the cluster settled can be gone before it is read.
  const readSettled = async (retriesLeft: number): ReturnType<typeof keyspace.read> =>
    keyspace.read(signal, Number(await mustSettle(sim))).catch((error: unknown) => {
      if (codeOf(error) !== 'Compacted' || retriesLeft === 0) throw error
      return readSettled(retriesLeft - 1)
    })
  const read = await readSettled(5)
  await phases.announceCheckpoint()
  const saved = { ...read, isSettled: true, nodes: nodesOf(sim), faults: [], podChanges: 0, clockOffsetMs: 0 }
  return async () => {
    sim.recordFault('cluster', 'reset')
    const late = new AbortController()
    let step = ''
    const timer = clock.after(resetMsMax, () => late.abort(new Error(`The reset did not end within ${resetMsMax / 1000} s (${step})`)))
    const call = { signal: late.signal, onStep: (next: string) => void (step = next) }
    await new Reset({ cluster: resetTargetOf(sim), keyspace, phases, changedPods: new Map() }, saved, call)
      .run()
      .finally(() => timer.cancel())
  }
}

async function takeBackup({ sim, log, components }: Run, onRestore: () => void): Promise<Rewind> {
  const { context, supervisor, replicas, faultTarget } = sim
  const receiver = components.createSnapshotReceiver()
  for await (const chunk of context.actor<StoreProtocol>(await sim.leader()).stream('backup', {})) receiver.chunk(chunk)
  const copy = { state: receiver.finish(), marker: defined(receiver.marker, 'a complete snapshot has a marker') }
  return async () => {
    sim.recordFault('cluster', 'restore from a backup')
    const machines = await Promise.all(nodesOf(sim).map(({ name }) => faultTarget.machines?.powerOff(name, false)))
    const groups = ['store', 'api', 'control-plane']
    for (const group of groups.toReversed()) await supervisor.stopChild(group)
    // Let the watchers receive the last events from before the restore.
    await sleep(context.clock, 200)
    onRestore()
    log.rewindTo(copy.state.keyspace.revision)
    components.skipLaterRevisions(copy.state, context.clock.now())
    for (const [i, name] of replicas.entries()) await components.writeReplica(await wipeDisk(sim, name), copy, i + 1, replicas.length)
    for (const group of groups) await supervisor.restart(group)
    await Promise.all(machines.map((machine) => (machine ? machine.undo() : undefined)))
  }
}
