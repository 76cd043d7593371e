/**
 * The store alone, in trouble drawn from the seed (store/trouble.ts): clients write, compare and read a few keys, now and in the
 * past, and watch them (store/clients.ts). Everything that was seen must be explained by one order of all operations,
 * watches must keep etcd's guarantees, and the replicas Raft's, each after each of its rounds (store/members.ts).
 */

import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { createRandom } from '../../base/random.js'
import type { FaultType } from '../../chaos/catalogue.js'
import { createHistoryRecorder } from '../../chaos/history.js'
import type { RecordedEvent, StoreInput, StoreOutput, StoreWatchRequest } from '../../chaos/invariants/store-history.js'
import { judgeStore } from '../../chaos/invariants/store-judge.js'
import type { Violation } from '../../chaos/invariants/violation.js'
import { runPlan } from '../../chaos/nemesis.js'
import { randomPlan } from '../../chaos/random-plan.js'
import { createStoreClient } from '../../store/client.js'
import type { Stagehand } from '../stagehand.js'
import { mustHold, mustPass, type Scenario } from './scenario.js'
import { compactSometimes, operate, watchEverything } from './store/clients.js'
import { type Members, watchMembers } from './store/members.js'
import { makeTrouble } from './store/trouble.js'

const clients = 5
/** Between two operations of one client; drawn from the seed. */
const operationEveryMs = [15, 45, 90]
const faultsMs = 3_000
/** How long it may take until all goes well again; an election takes a fifth of a second. */
const recoveryMs = 8_000
const stepsMax = 5
/** What its supervisor bears (30 in 5 s) is shared with the trouble, which takes up to 18. */
const endsMax = 12
/** The search for an order of all operations may take so many steps: one that takes more is not judged. */
const stepsOfSearchMax = 300_000

/** What the plan may have besides the trouble: what trouble.ts does not do. */
const kinds: readonly FaultType[] = ['hang', 'restart-storm', 'clog', 'partition', 'delay', 'pause']

export const store: Scenario = {
  name: 'store',
  description: 'runs store clients under random faults; checks linearizability, watch guarantees and Raft invariants',
  cast: 'store',
  world: storeOf,
  async play(hand, { seed, plan: given, draw = randomPlan, onPlan, onResult, onJudged, onUnchecked }) {
    const { context, stage } = hand
    const recorder = createHistoryRecorder<StoreInput, StoreOutput, StoreWatchRequest, RecordedEvent>(() => context.clock.monotonic())
    const members = watchMembers(hand)
    const over = new AbortController()
    const known = { revision: 1 }
    const plan = given ?? draw({ seed, stage: 'sim', actors: stage.actors(), durationMs: faultsMs, stepsMax, endsMax, kinds })
    onPlan?.(plan)
    const played = async (): Promise<void> => {
      await hand.leader()
      const everyMs = createRandom(`clients/${seed}`).pick(operationEveryMs)
      const untilMs = context.clock.monotonic() + faultsMs
      watchEverything({ hand, recorder, known }, over.signal)
      compactSometimes({ hand, known }, over.signal)
      const working = Array.from({ length: clients }, (_, i) =>
        operate({ hand, name: `client-${i + 1}`, recorder, known }, everyMs, untilMs),
      )
      const trouble = makeTrouble(hand, members, seed, untilMs)
      const result = await runPlan(stage, plan, { workload: false })
      onResult?.(result)
      mustPass(result)
      await Promise.all([...working, trouble])
      await recovered(hand, members)
      await operate({ hand, name: 'client-after', recorder, known }, 10, context.clock.monotonic() + 100)
      // What the watches have not seen yet is on its way.
      await sleep(context.clock, 400)
    }
    await Promise.race([played(), members.broken]).finally(() => over.abort())
    const history = recorder.history()
    const judgement = judgeStore(history, { stepsMax: stepsOfSearchMax })
    onJudged?.(judgement.linearizability.verdict === 'unknown' ? 0 : history.operations.length)
    if (judgement.linearizability.verdict === 'unknown') onUnchecked?.(`The linearizability check gave up after ${stepsOfSearchMax} steps`)
    for (const violation of inTime(judgement.violations)) hand.violated(violation)
    mustHold([...members.violations, ...judgement.violations])
  },
}

/**
 * When the last fault is over every member answers again, and takes writes, soon. Who is in no configuration need not.
 * Rejects with code 'Violated'.
 */
async function recovered({ context, replicas }: Stagehand, { leader, views }: Members): Promise<void> {
  const deadline = context.clock.monotonic() + recoveryMs
  for (const name of replicas)
    for (;;) {
      const { voters = [], match = {} } = views.get(leader() ?? '') ?? {}
      const id = replicas.indexOf(name) + 1
      if (voters.length > 0 && !voters.flat().includes(id) && match[id] === undefined) break
      const client = createStoreClient(context, [name])
      const failure = await Promise.all([
        client.range({ key: 'k/' }, { timeoutMs: 500 }),
        client.txn({ compare: [], success: [{ type: 'range', key: 'k/' }], failure: [] }, { timeoutMs: 500 }),
      ]).then(() => undefined, messageOf)
      if (failure === undefined) break
      if (context.clock.monotonic() > deadline)
        throw new CodedError('Violated', `Recovers: ${name} is not responding ${recoveryMs} ms after the faults ended: ${failure}`)
      await sleep(context.clock, 50)
    }
}

function inTime(violations: readonly Violation[]): Violation[] {
  return [...violations].sort((a, b) => (a.timeMs ?? Number.POSITIVE_INFINITY) - (b.timeMs ?? Number.POSITIVE_INFINITY))
}

/** Three or five replicas that take snapshots often, or never; drawn from the seed. */
function storeOf(seed: string): { replicas: number; store: Readonly<Record<string, unknown>> } {
  const random = createRandom(`store/${seed}`)
  const snapshotEntries = random.pick([7, 25, 100, 10_000])
  return {
    replicas: random.pick([3, 3, 3, 5]),
    store: {
      snapshotEntries,
      catchUpEntries: random.pick([0, 3, 20]),
      segmentBytesMax: random.pick([4_096, 1_048_576]),
      leaderLossHint: random.chance(0.2),
      progressMs: 300,
    },
  }
}
