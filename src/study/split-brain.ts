/**
 * A leader is cut off from the others, who elect another. For a while there are two; that is no harm as long as the old one can do
 * nothing. With the real store: three replicas, two clients, and a leader that goes on answering.
 */
import { sleep } from '../base/clock.js'
import { codeOf } from '../base/errors.js'
import { createHistoryRecorder } from '../chaos/history.js'
import { recordStore } from '../chaos/invariants/recorded-store.js'
import type { RecordedEvent, StoreInput, StoreOutput, StoreWatchRequest } from '../chaos/invariants/store-history.js'
import { judgeStore } from '../chaos/invariants/store-judge.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import type { Stagehand } from '../sim/stagehand.js'
import { createStoreClient } from '../store/client.js'
import { actorOf, enter } from './actors.js'
import { createJudge, type Lesson } from './lesson.js'

interface ClientProtocol extends Protocol {
  calls: {
    /** Reads through these replicas only; '' when nobody answered. */
    read: { params: { readonly replicas: readonly string[] }; result: { readonly value: string } }
    write: { params: { readonly replicas: readonly string[]; readonly value: string }; result: Record<string, never> }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}

const key = 'x'
/** What a client waits for one answer: some elections. */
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
  cast: 'store',
  replicas: 3,
  mutants: ['leader-never-steps-down', 'read-unconfirmed'],
  seed: '1',
  diagram: {
    actors: ['left', 'right', 'store-1', 'store-2', 'store-3'],
    types: ['call', 'result', 'failure'],
    methods: ['range', 'txn', 'read', 'write'],
  },
  async play(hand, _options) {
    const { context, replicas } = hand
    const judge = createJudge(hand)
    const recorder: Recorder = createHistoryRecorder(() => context.clock.monotonic())
    await enter(hand, { left: clientOf(recorder), right: clientOf(recorder) })
    const [left, right] = [context.actor<ClientProtocol>('left'), context.actor<ClientProtocol>('right')]
    const old = await hand.leader()
    const others = replicas.filter((name) => name !== old)
    await right.call('write', { replicas: [old], value: 'one' })
    const heal = await cut(hand, old, others)
    await right.call('write', { replicas: others, value: 'two' })
    // The write was acknowledged: from here on nobody may read anything else.
    const { value } = await left.call('read', { replicas: [old] })
    if (value === 'one')
      judge.broken(
        { invariant: 'Linearizable', objects: [`key ${key}`], message: `${old} returned "one" after the write of "two" was acknowledged` },
        old,
      )
    await heal()
    await hand.until('both sides agree', async () => (await left.call('read', { replicas })).value === 'two')
    mustHold([...judge.violations, ...judgeStore(recorder.history()).violations])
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

/** Nothing gets from `one` to the others or back; clients reach everybody. Resolves with what heals it, when another leads. */
async function cut({ stage, context }: Stagehand, one: string, others: readonly string[]): Promise<() => Promise<void>> {
  const { faults } = stage
  const fault = (peers: readonly string[]) => ({ id: 'partition', layer: 'message', type: 'cut', peers }) as const
  await faults.fault(one, fault(others))
  for (const other of others) await faults.fault(other, fault([one]))
  await sleep(context.clock, patienceMs / 2)
  return async () => {
    for (const name of [one, ...others]) await faults.heal(name, 'partition')
  }
}
