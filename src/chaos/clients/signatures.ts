/** The operations of each model, as a client prints them. */

export const modelNames = ['register', 'key-value', 'set', 'counter'] as const
export type ModelName = (typeof modelNames)[number]

export interface Invocation {
  readonly f: string
  /** Each key is an independent object. The default is ''. */
  readonly key: string
  /** Null for a read. */
  readonly value: unknown
}

interface ValueType {
  readonly expected: string
  accepts(value: unknown): boolean
}

/** A read has its value in the completion, and any other operation in the invocation. */
interface Signature extends ValueType {
  readonly isRead: boolean
}

/** JSON.parse rounds a larger number, which would make different values equal. */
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
/** Null is a key that does not exist. */
const read = ({ expected, accepts }: ValueType): Signature => ({
  expected: `${expected}, or null`,
  accepts: (value) => value === null || accepts(value),
  isRead: true,
})

export const signatures: Readonly<Record<ModelName, Readonly<Record<string, Signature>>>> = {
  register: { read: read(scalar), write: write(scalar), cas: write(pair) },
  'key-value': { get: read(text), put: write(text), append: write(text) },
  set: { read: read(elements), add: write(scalar) },
  counter: { read: read(integer), add: write(integer) },
}

export const isRead = (model: ModelName, { f }: Invocation): boolean => signatures[model][f]?.isRead ?? false

/** Whether a success shows the object's state. */
export const observes = (model: ModelName, input: Invocation): boolean => isRead(model, input) || input.f === 'cas'
