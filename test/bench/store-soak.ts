/**
 * A soak test of the store on live threads, over gRPC. It runs until the given number of operations has been checked for linearizability
 * and the watch guarantees (src/faults/verdicts/invariants/check-store.ts). In each round, concurrent clients operate on new keys while replicas are
 * killed, paused, partitioned and given disk faults. A round ends once the store has recovered.
 *
 * Usage: `node dist/test/bench/store-soak.js [operations, default 100000] [seed]`
 *
 * Prints one JSON line per round and a summary. On the first violation, writes the history to store-soak.json and exits with 1. The seed
 * determines the operations and faults but not their timing, so a run cannot be replayed. `troupe sim --scenario store` is the
 * single-threaded, replayable equivalent.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createRandom, type Random } from '../../src/base/random.js'
import { createHistoryRecorder } from '../../src/faults/verdicts/history.js'
import { checkStoreHistory } from '../../src/faults/verdicts/invariants/check-store.js'
import { storeState } from '../../src/faults/verdicts/invariants/models/store.js'
import { type RecordedStore, recordStore, type StoreRecorder } from '../../src/faults/verdicts/invariants/recorded-store.js'
import { describeViolation } from '../../src/faults/verdicts/invariants/violation.js'
import type { FaultSpec } from '../../src/kernel/faults.js'
import type { Operation, RangeParams, TxnParams } from '../../src/store/protocol.js'
import { type EtcdThreads, etcdThreads } from '../support/etcd-threads.js'
import { type GrpcStore, grpcStore } from '../support/grpc-store.js'

const wanted = Number(process.argv[2] ?? 100_000)
const seed = process.argv[3] ?? String(Date.now())
const clients = 32
const operationsOfClient = 60
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

/** The faults that can be injected into one replica. */
const troublesOf = (others: readonly string[]): readonly ('kill' | Record<string, unknown>)[] => [
  'kill',
  { layer: 'actor', type: 'pause' },
  { layer: 'message', type: 'cut', peers: others },
  { layer: 'message', type: 'clog', peers: others },
  { layer: 'message', type: 'delay', peers: others, delayMs: 30, jitterMs: 100, probability: 0.5 },
  { layer: 'disk', type: 'slow', delayMs: 20, jitterMs: 100, calls: ['write', 'sync'] },
  { layer: 'disk', type: 'full' },
  { layer: 'disk', type: 'torn-write', probability: 0.05 },
]

/** Injects faults in sequence, usually affecting one replica at a time, until `over` aborts. Returns their types. */
async function injectRandomFaults(store: EtcdThreads, random: Random, over: AbortSignal): Promise<string[]> {
  const made: string[] = []
  while (!over.aborted) {
    await sleep(random.between(500, 3_000))
    const name = random.pick(store.names)
    const fault = random.pick(troublesOf(store.names.filter((one) => one !== name)))
    if (fault === 'kill') {
      made.push('kill')
      await store.kill(name)
      await sleep(random.between(0, 700))
      await store.start(name).catch(() => {})
      continue
    }
    made.push(String(fault['type']))
    await store.fault(name, { id: 'trouble', ...fault } as unknown as FaultSpec).catch(() => {})
    await sleep(random.between(200, 1_000))
    await store.heal(name, 'trouble').catch(() => {})
  }
  return made
}

/** Runs one client's reads and writes in sequence. A failed request is recorded and does not stop the client. */
async function operate(store: RecordedStore, name: string, prefix: string, random: Random): Promise<void> {
  const keys = ['a', 'b', 'c'].map((key) => `${prefix}${key}`)
  const read = (params: RangeParams) => store.range(params).catch(() => undefined)
  const write = (params: TxnParams) => store.txn(params).catch(() => undefined)
  for (let i = 0; i < operationsOfClient; i++) {
    await sleep(random.between(0, 25))
    const key = random.pick(keys)
    const put = (at: string): Operation => ({ type: 'put', key: at, value: new TextEncoder().encode(`${name}/${i}`), previous: true })
    const dice = random.float()
    if (dice < 0.3) await read({ ...(random.chance(0.3) ? { key: prefix, end: `${prefix}z` } : { key }), serializable: random.chance(0.2) })
    else if (dice < 0.4) await write({ compare: [], success: [{ type: 'delete', key, previous: true }], failure: [] })
    else if (dice < 0.5) await write({ compare: [], success: random.shuffle(keys).slice(0, 2).map(put), failure: [] })
    else if (dice < 0.7) {
      const value = (await read({ key }))?.items[0]?.modRevision ?? 0
      await write({ compare: [{ key, target: 'modRevision', is: '=', value }], success: [put(key)], failure: [{ type: 'range', key }] })
    } else await write({ compare: [], success: [put(key)], failure: [] })
  }
}

/**
 * Resolves with the store's revision once a transaction has succeeded on every replica. If `isWritten` is set, the transaction includes a
 * put.
 */
async function calm(store: EtcdThreads, random: Random, isWritten: boolean): Promise<number> {
  const writes: Operation[] = isWritten ? [{ type: 'put', key: 'calm', value: new Uint8Array() }] : []
  let revision = 0
  // Two passes, because the first may have missed a replica that restarted in the meantime.
  for (const endpoint of [...store.endpoints, ...store.endpoints]) {
    const one = grpcStore([endpoint], random)
    const txn: TxnParams = { compare: [], success: [...writes, { type: 'range', key: 'calm' }], failure: [] }
    for (revision = 0; revision === 0;)
      revision = await one.txn(txn).then(
        (result) => result.revision,
        () => sleep(100).then(() => 0),
      )
    one.close()
  }
  return revision
}

async function round(store: EtcdThreads, number: number, revision: number) {
  const random = createRandom(`${seed}/${number}`)
  const recorder: StoreRecorder = createHistoryRecorder(() => performance.now())
  const prefix = `round/${number}/`
  const over = new AbortController()
  const done = new AbortController()
  const stores: GrpcStore[] = []
  const clientOf = (name: string) => {
    const one = grpcStore(store.endpoints, random.fork(name))
    stores.push(one)
    return recordStore(one, name, recorder)
  }
  const watching = ['', 'a', 'b'].map(async (key, i) => {
    const params = { key: prefix + key, ...(key === '' ? { end: `${prefix}z` } : {}), startRevision: revision + 1, previous: i === 0 }
    for await (const _ of clientOf(`watch ${i}`).watch(params, { signal: done.signal }));
  })
  const trouble = injectRandomFaults(store, random.fork('trouble'), over.signal)
  await Promise.all(
    Array.from({ length: clients }, (_, i) => operate(clientOf(`client-${i}`), `client-${i}`, prefix, random.fork(`of ${i}`))),
  )
  over.abort()
  const faults = await trouble
  // After the faults end, one more client observes the final state.
  await calm(store, random, false)
  await operate(clientOf('after'), 'after', prefix, random.fork('after'))
  await sleep(1_500)
  done.abort()
  await Promise.allSettled(watching)
  for (const one of stores) one.close()
  const history = recorder.history()
  return { history, faults }
}

const directory = await mkdtemp(join(tmpdir(), 'troupe-soak-'))
const store = await etcdThreads(directory, {
  restartMs: 200,
  settings: { snapshotEntries: 300, catchUpEntries: 50, segmentBytesMax: 65_536 },
})
const total = { operations: 0, unknown: 0, rounds: 0, undecided: 0, faults: 0 }
const began = performance.now()
let violated = false
while (total.operations < wanted && !violated) {
  const revision = await calm(store, createRandom('calm'), true)
  const { history, faults } = await round(store, ++total.rounds, revision)
  const { linearizability, violations } = checkStoreHistory(history, { initial: storeState(revision), stepsMax: 2_000_000 })
  const unknown = history.operations.filter(({ outcome }) => outcome === 'unknown').length
  const events = history.watches.reduce((sum, { batches }) => sum + batches.reduce((all, batch) => all + batch.events.length, 0), 0)
  const { verdict } = linearizability
  total.operations += verdict === 'unknown' ? 0 : history.operations.length
  total.unknown += unknown
  total.undecided += verdict === 'unknown' ? 1 : 0
  total.faults += faults.length
  console.log(
    JSON.stringify({ round: total.rounds, operations: history.operations.length, unknown, events, faults: faults.join(' '), verdict }),
  )
  if (violations.length === 0) continue
  violated = true
  await writeFile('store-soak.json', JSON.stringify({ seed, revision, history }))
  for (const violation of violations.slice(0, 5)) console.error(describeViolation(violation))
}
const minutes = Math.round((performance.now() - began) / 6_000) / 10
console.log(JSON.stringify({ seed, ...total, violated, minutes, load: loadavg()[0] }))
await store.close()
await rm(directory, { recursive: true })
process.exit(violated ? 1 : 0)
