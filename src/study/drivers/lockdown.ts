/**
 * Prepares this process for a submission's code, which runs beside the grader's. Afterwards no global variable leads to Node's `process`,
 * its modules or its event loop, and nothing that the submission can reach without an import can be changed. submission-hooks.ts limits
 * its imports, and confinement.ts starts the process without eval().
 */
import assert from 'node:assert'
import { Console } from 'node:console'
import process from 'node:process'
import { inspect } from 'node:util'
import { runInNewContext } from 'node:vm'
import { rejectionScope } from '../../base/platform/rejection-scope.js'
import { allowShadowing, harden, hiddenIntrinsics } from './harden.js'
import * as actors from './submission-actors.js'

type Call = (...args: unknown[]) => unknown

/** Node's globals that only compute. */
const harmlessGlobals = [
  ...['AbortController', 'AbortSignal', 'Buffer', 'DOMException', 'Event', 'EventTarget', 'TextDecoder', 'TextEncoder', 'URL'],
  ...['URLSearchParams', 'atob', 'btoa', 'global', 'queueMicrotask', 'structuredClone'],
]

/** The methods alone, without the object behind them or what they return. */
function methodsOf(target: object, names: readonly string[]): Record<string, Call> {
  const methodOf =
    (name: string): Call =>
    (...args) =>
      void Reflect.apply(Reflect.get(target, name), target, args)
  return Object.fromEntries(names.map((name) => [name, methodOf(name)]))
}

/** Node's own timers are linked to each other, and so lead to the grader's callbacks. */
function opaqueTimers(setName: string, clearName: string): Record<string, Call> {
  const set = Reflect.get(globalThis, setName) as Call
  const clear = Reflect.get(globalThis, clearName) as Call
  const timers = new WeakMap<object, unknown>()
  return {
    [setName](run, ...rest) {
      const handle = { ref: () => handle, unref: () => handle }
      timers.set(
        handle,
        set((...args: unknown[]) => (run as Call)(...args), ...rest),
      )
      return handle
    },
    // A timer of an actor's context explains the mistake when Node looks at it.
    [clearName]: (handle) => void clear(timers.get(handle as object) ?? (typeof handle === 'object' ? handle : undefined)),
  }
}

/** A variable that the lab has read is an error, so that the lab's tests do not take it for unset. */
function emptyEnvironment(labVariables: readonly string[]): object {
  const refusing = (name: string): PropertyDescriptor => ({
    get() {
      throw new TypeError(`process.env.${name} cannot be read during a test. A lab can read it at the top level of its file`)
    },
  })
  return Object.defineProperties({}, Object.fromEntries(labVariables.map((name) => [name, refusing(name)])))
}

function replacements(labVariables: readonly string[]): Record<string, unknown> {
  const { performance, crypto } = globalThis
  const output = new Console(process.stdout)
  const stdout = methodsOf(process.stdout, ['write'])
  return {
    ...opaqueTimers('setTimeout', 'clearTimeout'),
    ...opaqueTimers('setInterval', 'clearInterval'),
    ...opaqueTimers('setImmediate', 'clearImmediate'),
    console: methodsOf(output, Object.keys(output)),
    performance: { now: () => performance.now() },
    crypto: { randomUUID: () => crypto.randomUUID(), getRandomValues: (bytes: Uint8Array<ArrayBuffer>) => crypto.getRandomValues(bytes) },
    fetch: () => Promise.reject(new TypeError('A submission cannot use the network')),
    process: {
      ...methodsOf(process, ['exit', 'nextTick']),
      argv: [],
      env: emptyEnvironment(labVariables),
      stdout,
      stderr: stdout,
      set title(title: string) {
        process.title = title
      },
    },
  }
}

/** The dispatcher of Node's fetch() cannot be deleted, but can be overwritten. */
function hideGlobal(key: string | symbol): void {
  const isHidden = Reflect.deleteProperty(globalThis, key) || Reflect.defineProperty(globalThis, key, { value: undefined })
  if (!isHidden) throw new Error(`Cannot hide the global variable ${String(key)} from the submission`)
}

function replaceGlobals(labVariables: readonly string[]): void {
  const standard = runInNewContext('Object.getOwnPropertyNames(globalThis)') as string[]
  const kept = harmlessGlobals.map((name) => [name, Reflect.get(globalThis, name)])
  const added = { ...Object.fromEntries(kept), ...replacements(labVariables) } as Record<string, unknown>
  // Node defines many globals as accessors, whose values freezing would not fix. So those that stay are also deleted and added again.
  for (const key of Reflect.ownKeys(globalThis)) if (!standard.includes(key as string)) hideGlobal(key)
  Object.assign(globalThis, added)
}

/** Call it once, after the lab has loaded. `labVariables` are the environment variables that the lab has read. */
export function lockDown(labVariables: readonly string[]): void {
  const hidden = hiddenIntrinsics()
  // Small buffers would share their memory with the grader's.
  Buffer.poolSize = 0
  replaceGlobals(labVariables)
  // An open scope keeps the wrappers that report a use of the real clock or of real randomness, which could not be installed later.
  const ignore = (): void => {}
  rejectionScope(new AbortController().signal, ignore, ignore, ignore)
  // console.log() passes inspect() to an object that formats itself.
  harden([globalThis, ...hidden, ...allowShadowing(), assert, inspect, ...Object.values(actors)])
}
