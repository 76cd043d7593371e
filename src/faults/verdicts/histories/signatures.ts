/** The operations of each model, as a client prints them. */

export const modelNames = ['register', 'key-value', 'set', 'counter', 'queue', 'list-append', 'rw-register'] as const
export type ModelName = (typeof modelNames)[number]
type TransactionModel = 'list-append' | 'rw-register'
export type CheckedModel = Exclude<ModelName, TransactionModel>

/** Troupe records transactions for Elle, and does not check their values. */
export const isTransactional = (model: ModelName): model is TransactionModel => model === 'list-append' || model === 'rw-register'

/** One read or write in a transaction. */
export type MicroOperation = readonly [f: 'r' | 'w' | 'append', key: string | number, value: unknown]

/** Returns a transaction as it was invoked, with null for the result of each read. */
export const withoutResults = (steps: readonly MicroOperation[]): MicroOperation[] =>
  steps.map(([f, key, value]) => [f, key, f === 'r' ? null : value])

/** What a client requested. */
export interface Invocation {
  /** The name of the operation, such as `read`. */
  readonly f: string
  /** Each key is an independent object. The default is ''. */
  readonly key: string
  /** Null for a read. */
  readonly value: unknown
}

interface ValueType {
  /** Describes the type in an error message. */
  readonly expected: string
  accepts(value: unknown): boolean
}

/** The type of an operation's value. A read has the value in its completion, a write in its invocation, and a transaction in both. */
interface Signature extends ValueType {
  readonly isRead: boolean
}

/** Accepts a string, or a number below 2^53. JSON.parse rounds a larger number, which would make different values equal. */
const isScalar = (value: unknown): boolean =>
  typeof value === 'string' || (typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER)

const scalar: ValueType = { expected: 'a string or a number below 2^53', accepts: isScalar }
const text: ValueType = { expected: 'a string', accepts: (value) => typeof value === 'string' }
const integer: ValueType = { expected: 'an integer', accepts: Number.isSafeInteger }
const elements: ValueType = { expected: 'a list of strings and numbers', accepts: (value) => Array.isArray(value) && value.every(isScalar) }
const pair: ValueType = {
  expected: 'a list of the old and the new value',
  accepts: (value) => Array.isArray(value) && value.length === 2 && (value[0] === null || isScalar(value[0])) && isScalar(value[1]),
}

const write = (type: ValueType): Signature => ({ ...type, isRead: false })
/** Any read may also return null, for a key that does not exist. */
const read = ({ expected, accepts }: ValueType): Signature => ({
  expected: `${expected}, or null`,
  accepts: (value) => value === null || accepts(value),
  isRead: true,
})

/** The signature of a transaction whose writes are named `writes`, and whose reads return a `result`. */
function transaction(writes: MicroOperation[0], result: ValueType): Signature {
  function isStep(step: unknown): boolean {
    if (!Array.isArray(step) || step.length !== 3) return false
    const [f, key, value] = step
    if (!text.accepts(key) && !integer.accepts(key)) return false
    if (f === 'r') return value === null || result.accepts(value)
    return f === writes && isScalar(value)
  }
  return write({
    expected: `a list of ["${writes}", key, value] and ["r", key, result], where a key is a string or an integer, and a result is null or ${result.expected}`,
    accepts: (value) => Array.isArray(value) && value.length > 0 && value.every(isStep),
  })
}

export const signatures: Readonly<Record<ModelName, Readonly<Record<string, Signature>>>> = {
  register: { read: read(scalar), write: write(scalar), cas: write(pair) },
  'key-value': { get: read(text), put: write(text), append: write(text) },
  set: { read: read(elements), add: write(scalar) },
  counter: { read: read(integer), add: write(integer) },
  queue: { enqueue: write(scalar), dequeue: read(scalar), drain: read(elements) },
  'list-append': { txn: transaction('append', elements) },
  'rw-register': { txn: transaction('w', scalar) },
}

/** Whether an operation writes no value. That includes dequeues, drains and transactions that only read. */
export const isRead = (model: ModelName, { f, value }: Invocation): boolean =>
  isTransactional(model) ? (value as MicroOperation[]).every(([step]) => step === 'r') : (signatures[model][f]?.isRead ?? false)

interface Completed {
  readonly input: Invocation
  readonly output?: unknown
}

/** Whether a successful operation shows the object's whole state. A queue shows it only by being empty. */
export const observes = (model: ModelName, { input, output }: Completed): boolean =>
  input.f === 'dequeue' ? output === null : isRead(model, input) || input.f === 'cas'

/** The values that an operation took from a queue. */
export function dequeued({ output = null }: Completed): unknown[] {
  if (output === null) return []
  return Array.isArray(output) ? output : [output]
}

export const isCas = ({ input }: Completed): boolean => input.f === 'cas'

/** The value that a read or a cas found in a register. Undefined for a write. */
export const valueBefore = (one: Completed): unknown => (isCas(one) ? (one.input.value as unknown[])[0] : one.output)

/** The value that a write or a cas left in a register. */
export const valueAfter = (one: Completed): unknown => (isCas(one) ? (one.input.value as unknown[])[1] : one.input.value)
