/**
 * Checks a store history in stages. First, its operations must be linearizable. The resulting order gives the key space at every revision,
 * against which past reads, serializable reads and watches are then checked. If no order is found, the later checks are skipped, as in
 * etcd's robustness tests.
 */
import type { Operation } from '../history.js'
import {
  type Counterexample,
  checkLinearizable,
  describeCounterexample,
  type Linearizability,
  type LinearizableOptions,
} from './linearizable.js'
import { changesBetween, createStoreModel, rangeOf, type StoreState, storeState } from './models/store.js'
import { WatchedFacts } from './store-facts.js'
import type { RecordedEvent, RecordedItem, StoreHistory, StoreInput, StoreOutput } from './store-history.js'
import type { Violation } from './violation.js'
import { checkWatches, type Timeline } from './watch-guarantees.js'

/** The invariants checked here, in addition to those of watch-guarantees.ts. */
export const storeInvariants = [
  {
    name: 'Linearizable',
    description: 'Some total order of all transactions and reads respects real time and explains every response.',
    source: 'Herlihy and Wing, 1990; etcd API guarantees, KV APIs',
  },
  {
    name: 'AnswersAgreeWithWatches',
    description: 'That order also produces the events that watches delivered, at the same revisions.',
    source: 'etcd robustness tests',
  },
  {
    name: 'ReadAtRevision',
    description:
      'A serializable read returns the key space at a single revision. A read at a given revision returns the key space at that revision.',
    source: 'etcd API guarantees, KV APIs; etcd robustness tests, validateSerializableOperations',
  },
] as const

export interface StoreCheckResult {
  readonly linearizability: Linearizability<StoreInput, StoreOutput>
  /** All violations. If the verdict is 'unknown', an empty list does not mean that the history is correct. */
  readonly violations: readonly Violation[]
}

type StoreOperation = Operation<StoreInput, StoreOutput>

/** Checks a history. `initial` is the key space at its start, and defaults to an empty store. */
export function checkStoreHistory(
  history: StoreHistory,
  { initial = storeState(1), ...options }: LinearizableOptions & { readonly initial?: StoreState } = {},
): StoreCheckResult {
  const present = history.operations.filter(({ input }) => !mayBeStale(input))
  const facts = new WatchedFacts(history.watches)
  const model = createStoreModel(initial)
  const constrained = createStoreModel(initial, (before, after) => facts.permits(before, after))
  const first = checkLinearizable(constrained, present, options)
  // Retry without the watches. If the responses alone are linearizable, they disagree with a watch, and either side may be wrong.
  const disagreesWithWatches = first.verdict === 'illegal' && history.watches.length > 0
  const linearizability = disagreesWithWatches ? checkLinearizable(model, present, options) : first
  if (linearizability.verdict === 'illegal')
    return { linearizability, violations: [illegal('Linearizable', linearizability.counterexample)] }
  const torn = disagreesWithWatches && first.verdict === 'illegal' ? [illegal('AnswersAgreeWithWatches', first.counterexample)] : []
  if (linearizability.verdict === 'unknown') return { linearizability, violations: torn }
  const states = new Map([[initial.revision, initial]])
  const written: RecordedEvent[] = []
  let state = initial
  for (const { input } of linearizability.order.get('') ?? []) {
    const after = model.apply(state, input).state
    if (after !== state) written.push(...changesBetween(state, after))
    states.set(after.revision, after)
    state = after
  }
  const timeline = timelineOf(initial, state, written, history)
  return {
    linearizability,
    violations: [
      ...torn,
      ...history.operations.flatMap((operation) => checkPastRead(operation, states)),
      ...checkWatches(history.watches, timeline),
    ],
  }
}

function illegal(invariant: string, counterexample: Counterexample<StoreInput, StoreOutput>): Violation {
  const [stuck] = counterexample.unplaced
  return {
    invariant,
    objects: [`client ${stuck?.operation.client ?? 'unknown'}`],
    message: describeCounterexample(createStoreModel(), counterexample),
    ...(stuck ? { timeMs: stuck.operation.return ?? stuck.operation.call } : {}),
  }
}

/** Reports whether a read may return old data. Such reads inside a transaction are not checked. */
function mayBeStale(input: StoreInput): boolean {
  return input.type === 'range' && (input.serializable === true || (input.revision ?? 0) > 0)
}

/** Checks a read against the key space at the revision that it requested or, for a serializable read, returned. */
function checkPastRead({ client, input, output, return: timeMs }: StoreOperation, states: ReadonlyMap<number, StoreState>): Violation[] {
  if (input.type !== 'range' || output?.type !== 'range' || !mayBeStale(input)) return []
  const revision = input.revision || output.revision
  const state = states.get(revision)
  // The state is unknown at a revision that only an unconfirmed write can have created.
  if (!state) return []
  const expected = rangeOf(state, input)
  const isRight =
    output.count === expected.count &&
    output.items.every((item, at) => isSame(item, expected.items[at])) &&
    (output.more ? output.items.length <= expected.items.length : output.items.length === expected.items.length)
  if (isRight) return []
  const message = `a read at revision ${revision} returned ${JSON.stringify(output.items)}, expected ${JSON.stringify(expected.items)}`
  const at = timeMs === undefined ? {} : { timeMs }
  return [{ invariant: 'ReadAtRevision', objects: [`client ${client}`], message, resourceVersion: String(revision), ...at }]
}

function isSame(a: RecordedItem, b: RecordedItem | undefined): boolean {
  return b !== undefined && a.key === b.key && a.value === b.value && a.modRevision === b.modRevision && a.version === b.version
}

/**
 * Builds the write history for the watch checks. After the last revision in the linearized order, writes with an unknown outcome are known
 * only from the watches, which are then checked against each other.
 */
function timelineOf(initial: StoreState, last: StoreState, written: readonly RecordedEvent[], { watches }: StoreHistory): Timeline {
  const beyond = new Map<string, RecordedEvent>()
  for (const { batches } of watches)
    for (const { events } of batches)
      for (const event of events)
        if (event.item.modRevision > last.revision) beyond.set(`${event.item.modRevision} ${event.item.key}`, event)
  const late = [...beyond.values()].sort((a, b) => a.item.modRevision - b.item.modRevision)
  return {
    from: initial.revision,
    to: last.revision,
    events: [...written, ...late],
    before: initial.shards.flatMap((shard) => [...shard.values()]),
  }
}
