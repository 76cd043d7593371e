/**
 * Three simulated replicas are killed and lose power while clients work. The history must be linearizable, and the watch guarantees and
 * Raft's invariants must hold. A store that serves reads from any replica's memory is detected.
 *
 *   CHECK_SEED=7 node dist/test/faults/verdicts/invariants/store-cluster.test.js    replay one seed
 */
import t from 'tap'
import { sleep } from '../../../../src/base/clock.js'
import type { Random } from '../../../../src/base/random.js'
import { createHistoryRecorder } from '../../../../src/faults/verdicts/history.js'
import { checkStoreHistory } from '../../../../src/faults/verdicts/invariants/check-store.js'
import { createRaftMonitor, observationOf, raftInvariants } from '../../../../src/faults/verdicts/invariants/raft.js'
import { recordStore, type StoreRecorder } from '../../../../src/faults/verdicts/invariants/recorded-store.js'
import type { StoreClient } from '../../../../src/store/client.js'
import type { StoreProtocol } from '../../../../src/store/protocol.js'
import { bytes, type StoreHarness, withStore } from '../../../support/store-harness.js'

const only = process.env['CHECK_SEED']
const seeds = only === undefined ? [1, 2] : [Number(only)]

t.setTimeout(300_000)

type Store = Pick<StoreClient, 'range' | 'txn' | 'watch'>

/** Runs random reads, writes and compare-and-swaps. */
async function work(store: Store, { clock }: StoreHarness, random: Random, until: () => boolean): Promise<void> {
  for (let i = 0; !until(); i++) {
    const key = `k/${random.below(4)}`
    try {
      const dice = random.float()
      if (dice < 0.3) await store.range({ key: 'k/', end: 'k0' }, { timeoutMs: 1000 })
      else if (dice < 0.5)
        await store.txn({ compare: [], success: [{ type: 'put', key, value: bytes(`${i}`) }], failure: [] }, { timeoutMs: 1000 })
      else if (dice < 0.6)
        await store.txn({ compare: [], success: [{ type: 'delete', key, previous: true }], failure: [] }, { timeoutMs: 1000 })
      else {
        const { items } = await store.range({ key }, { timeoutMs: 1000 })
        const value = items[0]?.modRevision ?? 0
        await store.txn(
          {
            compare: [{ key, target: 'modRevision', is: '=', value }],
            success: [{ type: 'put', key, value: bytes(`after ${value}`), previous: true }],
            failure: [{ type: 'range', key }],
          },
          { timeoutMs: 1000 },
        )
      }
    } catch {
      // The history already has the request and its outcome.
    }
    await sleep(clock, random.float() * 60)
  }
}

async function runWithCrashes(harness: StoreHarness, wrap: (store: StoreClient, client: string, recorder: StoreRecorder) => Store) {
  const { clock, client, random, names, kill, start, powerCut, running, status, context } = harness
  const recorder: StoreRecorder = createHistoryRecorder(() => clock.monotonic())
  const raft = createRaftMonitor()
  const starts = new Map(names.map((name) => [name, 1]))
  let over = false
  const end = new AbortController()
  for (const [key, startRevision] of [
    ['k/', 2],
    ['k/', 0],
    ['k/1', 2],
  ] as const)
    context.spawn('watch', async () => {
      const watch = recordStore(client, `watch of ${key} from ${startRevision}`, recorder).watch(
        { key, end: 'k0', startRevision, previous: true },
        { signal: end.signal },
      )
      for await (const _ of watch) if (over) return
    })
  context.spawn('sampler', async () => {
    for (; !over; await sleep(clock, 25))
      for (const name of running()) {
        const incarnation = starts.get(name) ?? 0
        const seen = await status(name).catch(() => undefined)
        // Discard the sample if the replica restarted during the call.
        if (seen && incarnation === starts.get(name)) raft.observe(observationOf(seen, { incarnation, timeMs: clock.monotonic() }))
      }
  })
  const clients = Array.from({ length: 5 }, (_, at) =>
    work(wrap(client, `client ${at}`, recorder), harness, random.fork(`client ${at}`), () => over),
  )
  const restart = async (name: string): Promise<void> => {
    starts.set(name, (starts.get(name) ?? 0) + 1)
    await start(name)
  }
  for (let round = 0; round < 6; round++) {
    await sleep(clock, random.between(200, 800))
    const victim = random.pick(names)
    if (round === 3) {
      for (const name of names) starts.set(name, (starts.get(name) ?? 0) + 1)
      await powerCut()
    } else {
      kill(victim, random.chance(0.5))
      await sleep(clock, random.between(20, 400))
      await restart(victim)
    }
  }
  await sleep(clock, 1000)
  over = true
  await Promise.all(clients)
  end.abort()
  return { history: recorder.history(), raft: raft.violations }
}

t.test('the store keeps its guarantees when replicas crash', { timeout: 300_000 }, async (t) => {
  for (const seed of seeds) {
    const { result } = await withStore({ seed: `judged ${seed}` }, (harness) => runWithCrashes(harness, recordStore))
    const { linearizability, violations } = checkStoreHistory(result.history)
    const events = result.history.watches.flatMap(({ batches }) => batches.flatMap(({ events }) => events)).length
    t.equal(linearizability.verdict, 'ok', `seed ${seed}: ${result.history.operations.length} operations, ${linearizability.steps} steps`)
    t.same(violations, [], `seed ${seed}: ${events} events watched`)
    t.same(result.raft, [], `seed ${seed}: ${raftInvariants.length} invariants of Raft`)
    t.ok(events > 100, `seed ${seed}`)
  }
})

/** A planted bug: a random replica serves each read from its applied state, and the read is recorded as linearizable. */
function staleReads({ context, names, random }: StoreHarness) {
  const chance = random.fork('stale')
  return (store: StoreClient, client: string, recorder: StoreRecorder): Store =>
    recordStore(
      {
        ...store,
        range: (params, options) =>
          context
            .actor<StoreProtocol>(chance.pick(names))
            .call('range', { ...params, serializable: true }, { timeoutMs: options?.timeoutMs ?? 1000 }),
      },
      client,
      recorder,
    )
}

t.test('stale reads are detected', { timeout: 300_000 }, async (t) => {
  const caught: string[] = []
  for (const seed of seeds) {
    const { result } = await withStore({ seed: `stale ${seed}` }, (harness) => runWithCrashes(harness, staleReads(harness)))
    const { violations } = checkStoreHistory(result.history, { stepsMax: 200_000 })
    if (violations.some(({ invariant }) => invariant === 'Linearizable')) caught.push(`seed ${seed}`)
  }
  t.comment(`caught by ${caught.join(', ')}`)
  if (only === undefined) t.ok(caught.length > 0, 'at least one seed detects it')
})
