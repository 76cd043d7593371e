/**
 * Clients that call the store directly. They use a few keys of their own, even if API servers share the store, and send most requests to
 * the replica that restarted last. Their history must be linearizable.
 */
import { sleep } from '../../../../base/clock.js'
import { bisect } from '../../../../base/lists.js'
import type { Random } from '../../../../base/random.js'
import { isRecord } from '../../../../base/records.js'
import { createHistoryRecorder } from '../../../../faults/verdicts/history.js'
import { recordStore, type StoreRecorder } from '../../../../faults/verdicts/invariants/recorded-store.js'
import { type RecordedOperation, recordValue, type StoreHistory } from '../../../../faults/verdicts/invariants/store-history.js'
import type { StoreClient } from '../../../../store/client.js'
import type { Compare, Operation, RangeParams, TxnParams } from '../../../../store/protocol.js'
import { checkHistory } from '../store/checks.js'
import { compactSometimes, watchEverything } from '../store/clients.js'
import { holdLeases } from './leases.js'
import type { Run } from './run.js'

const prefix = 'k/'
const keys = ['a', 'b', 'c', 'd'].map((name) => prefix + name)
const ranges = [
  { key: 'k/', end: 'k0' },
  { key: 'k/b', end: 'k/d' },
]
const encoder = new TextEncoder()

export class StoreClients {
  readonly #run: Run
  readonly #random: Random
  readonly #recorder: StoreRecorder
  readonly #stopped = new AbortController()
  /** The highest revision that any client has seen. */
  readonly #known: { revision: number }
  /** For each replica, a client that sends its requests to that replica first. */
  readonly #clients = new Map<string, StoreClient>()
  #recovering: string | undefined
  #checkLeases: (() => Promise<unknown>) | undefined

  constructor(run: Run) {
    const { context } = run.sim
    this.#run = run
    this.#random = context.random.fork('store clients')
    this.#recorder = createHistoryRecorder(() => context.clock.monotonic())
    this.#known = { revision: run.log.revision }
  }

  async run(forMs: number): Promise<void> {
    const { sim, shape, components } = this.#run
    const { signal } = this.#stopped
    const isAlone = shape.settings.topology === 'store'
    const restarts = sim.faultTarget.onEvent(({ type, actor }) => {
      if (type !== 'running' || !sim.replicas.includes(actor)) return
      this.#recovering = actor
      this.#clients.delete(actor)
    })
    const connect = components.createStoreClient
    watchEverything({ sim, recorder: this.#recorder, known: this.#known, connect }, signal)
    if (isAlone) compactSometimes({ sim, known: this.#known }, signal)
    if (isAlone && this.#random.chance(0.4)) this.#checkLeases = holdLeases(this.#run, forMs)
    const [count, everyMs] = isAlone ? [4, this.#random.pick([15, 45, 90])] : [2, 120]
    const untilMs = sim.context.clock.monotonic() + forMs
    await Promise.all(Array.from({ length: count }, (_, i) => this.#operate(`client-${i + 1}`, everyMs, untilMs)))
    restarts.cancel()
  }

  /** Runs a few last operations, and checks the whole history. Call it after the store has recovered. */
  async finish(): Promise<void> {
    const { sim, log, options, fail } = this.#run
    const { clock } = sim.context
    await this.#operate('client-after', 10, clock.monotonic() + 100)
    // Lets the events in flight reach the watches.
    await sleep(clock, 400)
    this.#stopped.abort()
    const written = log.keys.map(({ item }) => item).filter(({ key }) => key.startsWith(prefix))
    const history = withoutUnapplied(this.#recorder.history(), new Set(written.map(({ value }) => recordValue(value))))
    const own = new Set(written.map(({ modRevision }) => modRevision))
    for (const violation of checkHistory(sim, options.reporter, renumbered(history, [...own]))) fail(violation)
    await this.#checkLeases?.()
  }

  #connect(): StoreClient {
    const { sim, components } = this.#run
    const first = this.#recovering && this.#random.chance(0.5) ? this.#recovering : this.#random.pick(sim.replicas)
    // A client stays with the replica that it has failed over to. So it is sometimes created again, to make it return to `first`.
    const known = this.#random.chance(0.9) ? this.#clients.get(first) : undefined
    const client = known ?? components.createStoreClient(sim.context, [first, ...sim.replicas.filter((name) => name !== first)])
    this.#clients.set(first, client)
    return client
  }

  async #operate(name: string, everyMs: number, untilMs: number): Promise<void> {
    const { clock } = this.#run.sim.context
    const options = { timeoutMs: 7 * this.#run.shape.electionMs }
    const lastSeen = new Map<string, number>()
    for (let i = 0; clock.monotonic() < untilMs; i++) {
      await sleep(clock, this.#random.between(1, 2 * everyMs))
      const client = recordStore(this.#connect(), name, this.#recorder)
      if (this.#random.chance(0.35)) {
        const { items = [] } = (await client.range(this.#drawRead(), options).catch(() => undefined)) ?? {}
        for (const { key, modRevision } of items) lastSeen.set(key, modRevision)
        continue
      }
      const result = await client.txn(this.#drawWrite(`${name}/${i}`, lastSeen), options).catch(() => undefined)
      this.#known.revision = Math.max(this.#known.revision, result?.revision ?? 0)
    }
  }

  #drawRead(): RangeParams {
    const random = this.#random
    const past = { revision: Math.max(1, this.#known.revision - random.below(20)) }
    const what = random.chance(0.6)
      ? { key: random.pick(keys) }
      : { ...random.pick(ranges), ...random.pick([{}, {}, { limit: 2 }, { keysOnly: true }, { countOnly: true }]) }
    return { ...what, ...random.pick([{}, {}, {}, {}, { serializable: true }, past]) }
  }

  #drawWrite(value: string, lastSeen: ReadonlyMap<string, number>): TxnParams {
    const random = this.#random
    const [key = '', other = ''] = random.shuffle(keys)
    const put = (at: string): Operation => ({ type: 'put', key: at, value: encoder.encode(value), previous: true })
    const success = random.pick<Operation[]>([
      [put(key)],
      [put(key)],
      [put(key), put(other)],
      [put(key), { type: 'range', ...random.pick(ranges) }],
      [{ type: 'delete', ...(random.chance(0.8) ? { key } : random.pick(ranges)), previous: true }],
    ])
    if (random.chance(0.6)) return { compare: [], success, failure: [] }
    const is = random.pick(['=', '=', '!=', '<', '>'] as const)
    const compare = random.pick<Compare>([
      { key, target: 'modRevision', is, value: lastSeen.get(key) ?? 0 },
      { key, target: 'createRevision', is, value: lastSeen.get(key) ?? 0 },
      { key, target: 'version', is, value: random.below(3) },
      { key, target: 'value', is, value: encoder.encode(value) },
    ])
    return { compare: [compare], success, failure: [random.chance(0.7) ? { type: 'range', key } : put(other)] }
  }
}

/**
 * Removes the operations with an unknown outcome that cannot have changed the store: reads, and puts whose values the store never held.
 * Each operation with an unknown outcome doubles the work of the linearizability check.
 */
function withoutUnapplied(history: StoreHistory, values: ReadonlySet<string>): StoreHistory {
  const mayHaveApplied = (one: RecordedOperation): boolean => one.type === 'delete' || (one.type === 'put' && values.has(one.value))
  const operations = history.operations.filter(
    ({ outcome, input }) => outcome !== 'unknown' || (input.type === 'txn' && [...input.success, ...input.failure].some(mayHaveApplied)),
  )
  return { ...history, operations }
}

/**
 * Renumbers the history's revisions as if only these clients had written, because the checker's model must see every write. `own` has the
 * revisions that changed the clients' keys, in order. For example, the revisions [7, 12, 30] become 2, 3 and 4.
 */
function renumbered(history: StoreHistory, own: readonly number[]): StoreHistory {
  const numberOf = (revision: number): number => revision && 1 + bisect(0, own.length, (at) => (own[at] as number) > revision)
  const convert = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(convert)
    if (!isRecord(value)) return value
    const isRevision = (name: string): boolean => /^(r|modR|createR)evision$/.test(name === 'value' ? String(value['target']) : name)
    const fields = Object.entries(value).map(([name, field]) => {
      // A watch's start becomes the first revision in `own` that is at or after it.
      if (name === 'startRevision') return [name, Number(field) > 1 ? numberOf(Number(field) - 1) + 1 : field]
      return [name, isRevision(name) ? numberOf(Number(field)) : convert(field)]
    })
    return Object.fromEntries(fields)
  }
  return convert(history) as StoreHistory
}
