/**
 * The leader of three real store replicas is partitioned, and the others elect a new one. Two leaders are harmless only if the old one
 * cannot serve requests. With the bug, it keeps serving reads.
 */
import { sleep } from '../base/clock.js'
import { codeOf } from '../base/errors.js'
import { createHistoryRecorder } from '../chaos/history.js'
import { checkStoreHistory } from '../chaos/invariants/check-store.js'
import { recordStore } from '../chaos/invariants/recorded-store.js'
import type { RecordedEvent, StoreInput, StoreOutput, StoreWatchRequest } from '../chaos/invariants/store-history.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import type { ScenarioContext } from '../sim/scenario-context.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { createStoreClient } from '../store/client.js'
import { actorOf, startActors } from './actors.js'
import { createChecker, type Lesson } from './lesson.js'

interface ClientProtocol extends Protocol {
  calls: {
    /** Reads through these replicas only. The value is '' if none responds. */
    read: { params: { readonly replicas: readonly string[] }; result: { readonly value: string } }
    write: { params: { readonly replicas: readonly string[]; readonly value: string }; result: Record<string, never> }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}

const key = 'x'
/** The timeout of one request. It is long enough for several elections. */
const patienceMs = 3_000

type Recorder = ReturnType<typeof createHistoryRecorder<StoreInput, StoreOutput, StoreWatchRequest, RecordedEvent>>

export const splitBrain: Lesson = {
  name: 'split-brain',
  title: 'Split brain',
  bug: {
    name: 'old-leader-answers',
    about: 'a leader that lost its quorum does not step down, and serves reads without confirming its leadership',
  },
  question: 'Without exchanging any message, could the old leader have known that its value was stale?',
  hints: ['run-to cut', 'state store-1', 'state store-2', 'run-to violation', 'back 1', 'list'],
  repair:
    'A leader confirms its leadership with a majority before serving a read (ReadIndex), and steps down if it loses contact with the majority (CheckQuorum). Clients of an isolated replica must then wait: consistency costs availability.',
  topology: 'store',
  replicas: 3,
  mutants: ['leader-never-steps-down', 'read-unconfirmed'],
  seed: '1',
  diagram: {
    actors: ['left', 'right', 'store-1', 'store-2', 'store-3'],
    types: ['call', 'result', 'failure'],
    methods: ['range', 'txn', 'read', 'write'],
  },
  async run(sim, _options) {
    const { context, replicas } = sim
    const checker = createChecker(sim)
    const recorder: Recorder = createHistoryRecorder(() => context.clock.monotonic())
    await startActors(sim, { left: clientOf(recorder), right: clientOf(recorder) })
    const [left, right] = [context.actor<ClientProtocol>('left'), context.actor<ClientProtocol>('right')]
    const old = await sim.leader()
    const others = replicas.filter((name) => name !== old)
    await right.call('write', { replicas: [old], value: 'one' })
    const heal = await cut(sim, old, others)
    await right.call('write', { replicas: others, value: 'two' })
    // The write was acknowledged, so no later read may return the old value.
    const { value } = await left.call('read', { replicas: [old] })
    if (value === 'one')
      checker.report(
        { invariant: 'Linearizable', objects: [`key ${key}`], message: `${old} returned "one" after the write of "two" was acknowledged` },
        old,
      )
    await heal()
    await sim.until('both sides agree', async () => (await left.call('read', { replicas })).value === 'two')
    mustHold([...checker.violations, ...checkStoreHistory(recorder.history()).violations])
  },
}

function clientOf(recorder: Recorder) {
  return actorOf<ClientProtocol>((context: Context) => {
    const store = (replicas: readonly string[]) => recordStore(createStoreClient(context, replicas), context.self.name, recorder)
    return {
      calls: {
        async read({ replicas }) {
          try {
            const { items } = await store(replicas).range({ key }, { timeoutMs: patienceMs })
            return { value: new TextDecoder().decode(items[0]?.value) }
          } catch (error) {
            if (codeOf(error) === undefined) throw error
            return { value: '' }
          }
        },
        async write({ replicas, value }) {
          const put = { type: 'put', key, value: new TextEncoder().encode(value) } as const
          await store(replicas).txn({ compare: [], success: [put], failure: [] }, { timeoutMs: patienceMs })
          return {}
        },
      },
    }
  })
}

/**
 * Partitions `one` from the other replicas, but not from the clients, and waits for a new election. Returns a function that heals the
 * partition.
 */
async function cut({ faultTarget, context }: ScenarioContext, one: string, others: readonly string[]): Promise<() => Promise<void>> {
  const { faults } = faultTarget
  const fault = (peers: readonly string[]) => ({ id: 'partition', layer: 'message', type: 'cut', peers }) as const
  await faults.fault(one, fault(others))
  for (const other of others) await faults.fault(other, fault([one]))
  await sleep(context.clock, patienceMs / 2)
  return async () => {
    for (const name of [one, ...others]) await faults.heal(name, 'partition')
  }
}
