/** Freezes the objects that a submission shares with the grader, so that it cannot change how the grader's code behaves. */

const isObject = (value: unknown): value is object => Object(value) === value

/** Freezes each root, and everything that its properties and prototypes lead to. It calls no getter. */
export function harden(roots: readonly unknown[]): void {
  // A Set's iterator also visits what is added meanwhile.
  const reached = new Set(roots.filter(isObject))
  for (const object of reached) {
    Object.freeze(object)
    const properties = Reflect.ownKeys(object).map((key) => Object.getOwnPropertyDescriptor(object, key) as PropertyDescriptor)
    const next = [Object.getPrototypeOf(object), ...properties.flatMap(({ value, get, set }) => [value, get, set])]
    for (const value of next) if (isObject(value)) reached.add(value)
  }
}

/** Values whose prototypes syntax and built-in methods can reach, but no global variable. */
export function hiddenIntrinsics(): unknown[] {
  const { Iterator } = globalThis as { Iterator?: { from(iterator: object): { drop(count: number): unknown } } }
  const wrapped = Iterator?.from({ next() {} })
  const segments = globalThis.Intl?.Segmenter && new Intl.Segmenter().segment('')
  const iterators = [[], '', new Map(), new Set(), ''.matchAll(/./g), segments ?? []].map((iterable) => iterable[Symbol.iterator]())
  const functions = [async () => {}, function* () {}, async function* () {}]
  return [wrapped, wrapped?.drop(0), segments, ...iterators, ...functions].filter(isObject).map(Object.getPrototypeOf)
}

/**
 * An assignment cannot shadow a frozen property of a prototype, so `error.name = 'Stale'` would throw. This turns the properties that
 * programs commonly shadow into accessors that allow it. It returns their values, which harden() cannot find behind a getter.
 */
export function allowShadowing(): unknown[] {
  const errors = [Error, AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError]
  // util.inspect() needs `constructor` as a plain value.
  const inherited = Object.getOwnPropertyNames(Object.prototype).filter((name) => name !== 'constructor' && name !== '__proto__')
  return [
    ...inherited.map((name) => makeShadowable(Object.prototype, name)),
    ...[Function, Array, Error].map(({ prototype }) => makeShadowable(prototype, 'toString')),
    ...errors.flatMap(({ prototype }) => ['name', 'message'].map((name) => makeShadowable(prototype, name))),
  ]
}

function makeShadowable(prototype: object, name: string): unknown {
  const value: unknown = Reflect.get(prototype, name)
  Object.defineProperty(prototype, name, {
    get: () => value,
    set(this: object, own: unknown) {
      Object.defineProperty(this, name, { value: own, writable: true, enumerable: true, configurable: true })
    },
  })
  return value
}
