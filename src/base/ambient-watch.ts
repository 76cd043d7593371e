/** Reports uses of the real clock, real randomness and the network, which a seed cannot replay. It works in Node and in a browser. */

const watched = [
  'Date.now',
  'Date',
  'performance.now',
  'process.hrtime.bigint',
  'process.hrtime',
  'process.uptime',
  'Math.random',
  'crypto.randomUUID',
  'crypto.getRandomValues',
  'setImmediate',
  'fetch',
]

type Owner = Record<string, unknown> | undefined

/** Wraps the global functions, which still work. `onUse` gets a text such as 'Date.now()'. Returns a function that restores them. */
export const watchAmbient = (onUse: (call: string) => void): (() => void) => watchCalls(globalThis, watched, onUse)

/** The same for the functions at these dotted paths under `root`. */
export function watchCalls(root: object, paths: readonly string[], onUse: (call: string) => void): () => void {
  const restorers = paths.map((path) => wrap(root, path, onUse))
  return () => {
    for (const restore of restorers) restore?.()
  }
}

function wrap(root: object, path: string, onUse: (call: string) => void): (() => void) | undefined {
  const keys = path.split('.')
  const key = keys.pop() as string
  const owner = keys.reduce((parent, name) => parent?.[name] as Owner, root as Owner)
  const original = owner?.[key]
  if (!owner || typeof original !== 'function') return undefined
  const isOwn = Object.hasOwn(owner, key)
  const wrapper = new Proxy(original, {
    apply(target, self, args) {
      onUse(`${path}()`)
      return Reflect.apply(target, self, args)
    },
    construct(target, args, subclass) {
      if (args.length === 0) onUse(`new ${path}()`)
      return Reflect.construct(target, args, subclass)
    },
  })
  Reflect.set(owner, key, wrapper)
  // This keeps `date.constructor === Date` true.
  const prototype = original.prototype?.constructor === original ? original.prototype : {}
  Reflect.set(prototype, 'constructor', wrapper)
  return () => {
    Reflect.set(prototype, 'constructor', original)
    // A test's fake timers may have replaced it since.
    if (owner[key] !== wrapper) return
    if (isOwn) owner[key] = original
    else delete owner[key]
  }
}
