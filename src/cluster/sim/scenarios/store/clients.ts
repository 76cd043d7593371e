/** The clients of the store scenario. They read, write and watch a few keys in every supported way, and record the history. */
import { sleep } from '../../../../base/clock.js'
import type { Random } from '../../../../base/random.js'
import { recordStore, type StoreRecorder } from '../../../../faults/verdicts/invariants/recorded-store.js'
import { createStoreClient } from '../../../../store/client.js'
import type { Operation, RangeParams, TxnParams } from '../../../../store/protocol.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { checkWatchLive } from './watch-checks.js'

const keys = ['a', 'b', 'c', 'd'].map((name) => `k/${name}`)
const everything = { key: 'k/', end: 'k0' }
const operationTimeoutMs = 700

/** The highest revision that any client has seen. */
interface Known {
  revision: number
}

interface Client {
  readonly sim: ScenarioContext
  readonly name: string
  readonly recorder: StoreRecorder
  readonly known: Known
}

/** Runs one client, which makes random operations in sequence. It records failed operations and continues. */
export async function operate({ sim, name, recorder, known }: Client, everyMs: number, untilMs: number): Promise<void> {
  const { context, replicas } = sim
  const random = context.random.fork(name)
  const client = recordStore(createStoreClient(context, random.shuffle(replicas)), name, recorder)
  const options = { timeoutMs: operationTimeoutMs }
  const read = (params: RangeParams) => client.range(params, options).catch(() => undefined)
  const write = async (params: TxnParams): Promise<void> => {
    const result = await client.txn(params, options).catch(() => undefined)
    if (result) known.revision = Math.max(known.revision, result.revision)
  }
  for (let i = 0; context.clock.monotonic() < untilMs; i++) {
    await sleep(context.clock, random.between(1, 2 * everyMs))
    const key = random.pick(keys)
    const put = (at: string): Operation => ({ type: 'put', key: at, value: new TextEncoder().encode(`${name}/${i}`), previous: true })
    const dice = random.float()
    if (dice < 0.3) await read({ ...(random.chance(0.3) ? everything : { key }), ...howRead(random, known) })
    else if (dice < 0.4) await write({ compare: [], success: [{ type: 'delete', key, previous: true }], failure: [] })
    else if (dice < 0.5) await write({ compare: [], success: random.shuffle(keys).slice(0, 2).map(put), failure: [] })
    else if (dice < 0.75) {
      // Compare-and-swap.
      const found = await read({ key })
      if (!found) continue
      const value = found.items[0]?.modRevision ?? 0
      await write({ compare: [{ key, target: 'modRevision', is: '=', value }], success: [put(key)], failure: [{ type: 'range', key }] })
    } else await write({ compare: [], success: [put(key)], failure: [] })
  }
}

/** Picks a read mode: usually linearizable, otherwise serializable or at a past revision. */
function howRead(random: Random, { revision }: Known): Partial<RangeParams> {
  const dice = random.float()
  if (dice < 0.7) return {}
  return dice < 0.85 ? { serializable: true } : { revision: Math.max(1, revision - random.below(20)) }
}

/**
 * Starts watches on all keys and on subsets. They start at the first, a recent or the current revision, and some request previous values.
 */
export function watchEverything(
  { sim, recorder, known, connect = createStoreClient }: Omit<Client, 'name'> & { readonly connect?: typeof createStoreClient },
  signal: AbortSignal,
): void {
  const { context, replicas } = sim
  const random = context.random.fork('watches')
  const follow = async (
    name: string,
    params: Parameters<ReturnType<typeof recordStore>['watch']>[0],
    until: AbortSignal,
  ): Promise<void> => {
    const client = recordStore(connect(context, random.shuffle(replicas)), name, recorder)
    const check = checkWatchLive(sim, name, params)
    try {
      for await (const item of client.watch(params, { signal: until })) {
        check(item)
        known.revision = Math.max(known.revision, item.revision)
      }
    } catch {
      // The recorder already has the error.
    }
  }
  context.spawn('watch of all', () => follow('watch of all', { ...everything, startRevision: 1, previous: true }, signal))
  context.spawn('watch of some', () => follow('watch of some', { key: 'k/a', end: 'k/c', startRevision: 1 }, signal))
  context.spawn('watches', async () => {
    for (let i = 1; !signal.aborted; i++) {
      await sleep(context.clock, random.between(100, 600), signal).catch(() => {})
      if (signal.aborted) return
      const gone = new AbortController()
      const startRevision = random.chance(0.3) ? 0 : Math.max(1, known.revision - random.below(12))
      const params = { ...random.pick([everything, { key: random.pick(keys) }]), startRevision, previous: random.chance(0.5) }
      const following = follow(`watch ${i}`, params, gone.signal)
      await sleep(context.clock, random.between(100, 800), signal).catch(() => {})
      gone.abort()
      await following
    }
  })
}

/** Compacts the store at random intervals. */
export function compactSometimes({ sim: { context, replicas }, known }: Pick<Client, 'sim' | 'known'>, signal: AbortSignal): void {
  const random = context.random.fork('compaction')
  const client = createStoreClient(context, replicas)
  context.spawn('compaction', async () => {
    while (!signal.aborted) {
      await sleep(context.clock, random.between(300, 1_500), signal).catch(() => {})
      if (signal.aborted || known.revision < 12) continue
      await client.compact(known.revision - random.below(10)).catch(() => {})
    }
  })
}
