/** Writes, generates and checks client histories. */
import { createRandom } from '../../src/base/random.js'
import { checkHistory } from '../../src/faults/verdicts/histories/check-history.js'
import { HistoryReader } from '../../src/faults/verdicts/histories/history-reader.js'

export function read(model, events) {
  const reader = new HistoryReader(model)
  reader.write(events.map((event) => (typeof event === 'string' ? event : JSON.stringify(event))).join('\n'))
  reader.end()
  return reader
}
export const check = (model, events, options?) => checkHistory(read(model, events), options)
export const op = (f, value, type = 'ok', more = {}) => ['invoke', type].map((type) => ({ process: 0, type, f, value, ...more }))

/** The result of a `cas` that found another value. */
export const mismatch = Symbol('mismatch')

/** Sequential specifications. `apply` returns [state, result], and may change a list or set in place. */
export const specifications = {
  register: {
    initial: null,
    read: 'read',
    apply(state, f, value) {
      if (f === 'cas') return state === value[0] ? [value[1], null] : [state, mismatch]
      return f === 'read' ? [state, state] : [value, null]
    },
  },
  'key-value': {
    initial: '',
    read: 'get',
    apply: (state, f, value) => (f === 'get' ? [state, state] : [f === 'put' ? value : state + value, null]),
  },
  set: {
    initial: new Set(),
    read: 'read',
    apply: (state, f, value) => (f === 'read' ? [state, [...state].sort()] : [state.add(value), null]),
  },
  counter: { initial: 0, read: 'read', apply: (state, f, value) => (f === 'read' ? [state, state] : [state + value, null]) },
  queue: {
    initial: [],
    read: 'dequeue',
    lastRead: 'drain',
    apply(state, f, value) {
      if (f === 'enqueue') state.push(value)
      return f === 'drain' ? [[], state] : [state, f === 'dequeue' ? (state.shift() ?? null) : null]
    },
  },
}
export const copyOf = (state) => (state instanceof Set ? new Set(state) : Array.isArray(state) ? [...state] : state)

const putOrAppend = (random) => (random.chance(0.3) ? 'put' : 'append')

/** `write` returns [f, value] for operation number n. */
export const workloads = {
  register: { model: 'register', write: (n) => ['write', n] },
  'register with cas': { model: 'register', write: (n, random, state) => (random.chance(0.6) ? ['cas', [state, n]] : ['write', n]) },
  'increments by cas': { model: 'register', write: (_n, _random, state) => ['cas', [state, (state ?? 0) + 1]] },
  'cas with repeats': { model: 'register', write: (_, random, state) => ['cas', [state, random.below(3)]] },
  'register with repeats': { model: 'register', write: (n) => ['write', n % 3] },
  appends: { model: 'key-value', write: (n) => ['append', `,${n}`] },
  'repeated appends': { model: 'key-value', write: (_, random) => ['append', random.pick(['a', 'b', 'b', ''])] },
  'ambiguous appends': { model: 'key-value', write: (_, random) => ['append', random.pick(['a', 'b', 'ab', 'ba', 'aa'])] },
  'puts and appends': { model: 'key-value', write: (n, random) => [putOrAppend(random), `${n},`] },
  'repeated puts and appends': { model: 'key-value', write: (_, random) => [putOrAppend(random), random.pick(['', 'a', 'b', 'c', 'ab'])] },
  set: { model: 'set', write: (n) => ['add', n] },
  'set with repeats': { model: 'set', write: (_, random) => ['add', random.below(4)] },
  counter: { model: 'counter', write: () => ['add', 1] },
  'falling counter': { model: 'counter', write: (_, random) => ['add', random.pick([-2, -2, 0])] },
  'mixed counter': { model: 'counter', write: (_, random) => ['add', random.pick([1, 1, 3, -1, -2])] },
  queue: { model: 'queue', write: (n) => ['enqueue', n] },
  'queue with repeats': { model: 'queue', write: (_, random) => ['enqueue', random.below(5)] },
}

/** A concurrent run that ends with a read. With probability `wrong`, an operation uses an old state, acts twice or acts after its response. */
export function generate({ model, write }, seed, { operations, workers = 3, reads = 0.4, wrong = 0, unknown = 0.15 }) {
  const random = createRandom(seed)
  const { initial, read, lastRead = read, apply } = specifications[model]
  const [events, open, states, delayed] = [[], new Map(), [initial], []]
  let state = copyOf(initial)
  function perform({ f, value }) {
    const [next, result] = apply(state, f, value)
    state = next
    if (wrong > 0) states.push(copyOf(state))
    return result
  }
  function serve({ event, type }) {
    const bug = random.chance(wrong) && random.pick(['stale', 'rollback', 'twice', 'late'])
    if (bug === 'stale') return apply(copyOf(random.pick(states.slice(-3))), event.f, event.value)[1]
    if (bug === 'rollback') state = copyOf(random.pick(states))
    if (bug === 'twice') perform(event)
    if (bug === 'late' || (type === 'info' && random.chance(0.3))) delayed.push(event)
    else if (type === 'ok' || (type === 'info' && random.chance(0.5))) return perform(event)
    return null
  }
  for (let n = 1; n < operations || open.size > 0;) {
    if (delayed.length > 0 && random.chance(0.15)) perform(delayed.shift())
    const process = random.below(workers)
    const pending = open.get(process)
    if (!pending) {
      if (n === operations) continue
      const [f, value] = random.chance(reads) ? [read, null] : write(n, random, state)
      open.set(process, { event: { process, f, value }, type: random.chance(unknown) ? random.pick(['info', 'info', 'fail']) : 'ok' })
      events.push({ process, f, value, type: 'invoke' })
      n++
    } else if (!('result' in pending)) pending.result = serve(pending)
    else {
      const type = pending.type === 'ok' && pending.result === mismatch ? 'fail' : pending.type
      events.push({ ...pending.event, type, value: pending.result })
      open.delete(process)
    }
  }
  return [...events, ...op(lastRead, perform({ f: lastRead }))]
}
