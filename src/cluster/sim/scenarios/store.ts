/**
 * Runs the store alone under random faults (store/random-faults.ts). Clients write, compare, read and watch a few keys, at current and past
 * revisions (store/clients.ts). The history must be linearizable, watches must keep etcd's guarantees, and every replica must keep Raft's
 * invariants after every round (store/members.ts). Finally, the store must keep serving while a minority stays broken (liveness/).
 */

import { sleep } from '../../../base/clock.js'
import { createRandom } from '../../../base/random.js'
import type { FaultType } from '../../../faults/catalog.js'
import { runPlan } from '../../../faults/nemesis.js'
import { randomPlan } from '../../../faults/plan/random-plan.js'
import { createHistoryRecorder } from '../../../faults/verdicts/history.js'
import type { RecordedEvent, StoreInput, StoreOutput, StoreWatchRequest } from '../../../faults/verdicts/invariants/store-history.js'
import { pickMinority } from './liveness/minority.js'
import { storeMustServe } from './liveness/store.js'
import { mustHold, mustPass, type Scenario } from './scenario.js'
import { checkHistory, fewestVoters, recovered } from './store/checks.js'
import { compactSometimes, operate, watchEverything } from './store/clients.js'
import { watchMembers } from './store/members.js'
import { injectRandomFaults } from './store/random-faults.js'

const clients = 5
/** Mean intervals between a client's operations. The seed selects one. */
const operationEveryMs = [15, 45, 90]
const faultsMs = 3_000
/** The time allowed for recovery after the faults. An election takes about 200 ms. */
const recoveryMs = 8_000
const stepsMax = 5
/** The most actor exits that the plan may cause. The supervisor tolerates 30 in 5 s, and random-faults.ts causes up to 18. */
const endsMax = 12

/** The fault types of the random plan, which runs in addition to random-faults.ts. */
const kinds: readonly FaultType[] = ['hang', 'restart-storm', 'clog', 'partition', 'delay', 'pause']

export const store: Scenario = {
  name: 'store',
  description: 'runs store clients under random faults; checks linearizability, watch guarantees and Raft invariants',
  topology: 'store',
  settings: storeOf,
  async run(sim, { seed, plan: given, draw = randomPlan, reporter }) {
    const { context, faultTarget } = sim
    const recorder = createHistoryRecorder<StoreInput, StoreOutput, StoreWatchRequest, RecordedEvent>(() => context.clock.monotonic())
    const members = watchMembers(sim)
    const over = new AbortController()
    const known = { revision: 1 }
    const plan = given ?? draw({ seed, stage: 'sim', actors: faultTarget.actors(), durationMs: faultsMs, stepsMax, endsMax, kinds })
    reporter.planStarted(plan)
    const steps = async (): Promise<void> => {
      await sim.leader()
      const everyMs = createRandom(`clients/${seed}`).pick(operationEveryMs)
      const untilMs = context.clock.monotonic() + faultsMs
      watchEverything({ sim, recorder, known }, over.signal)
      compactSometimes({ sim, known }, over.signal)
      const working = Array.from({ length: clients }, (_, i) =>
        operate({ sim, name: `client-${i + 1}`, recorder, known }, everyMs, untilMs),
      )
      const faults = injectRandomFaults(sim, members, seed, untilMs)
      const result = await runPlan(faultTarget, plan, { workload: false, mayIdle: !given })
      reporter.planFinished(result)
      mustPass(result)
      await Promise.all([...working, faults])
      await recovered(sim, members, recoveryMs)
      await operate({ sim, name: 'client-after', recorder, known }, 10, context.clock.monotonic() + 100)
      // Let the events in flight reach the watches.
      await sleep(context.clock, 400)
    }
    await Promise.race([steps(), members.broken]).finally(() => over.abort())
    mustHold([...members.violations, ...checkHistory(sim, reporter, recorder.history())])
    await Promise.race([storeMustServe(sim, await pickMinority(sim, seed, fewestVoters(members))), members.broken])
  },
}

/** Picks the store's size and settings from the seed: three or five replicas, with frequent or no snapshots. */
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
      stallMs: 600,
    },
  }
}
