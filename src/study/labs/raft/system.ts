/** Puts a student's servers and clients in a system, and gives them the handlers through which a scenario inspects and stops them. */
import { supervisor } from '../../user-actors/definition.js'
import type { Actor, ActorContext, FaultBudget, SystemOptions, WorkerDefinition } from '../../user-actors/types.js'
import { castOnly } from '../lab.js'
import { clockAt, StoppedClock } from './clock.js'
import { Cluster, type Status } from './cluster.js'
import { type Copy, type Muting, Outbox } from './copies.js'
import { describeReports, Observer, safetyOf } from './observer.js'

export interface Setting {
  readonly servers: 3 | 5
  /** Whether an Adversary chooses the steps. If so, the actors' clocks are stopped until the adversary ends the faults. */
  readonly hasAdversary?: boolean
  /** Whether the scenario can repeat the servers' messages. */
  readonly keepsCopies?: boolean
  /** The speed of the clock of s3. Default 1. */
  readonly speedOfS3?: number
  readonly scenario: (cluster: Cluster) => Promise<unknown>
}

/** A fault budget larger than any run can use. The adversary's plan limits the faults instead. */
const plenty = 10_000
const adversaryFaults: FaultBudget = {
  drops: plenty,
  duplicates: plenty,
  reorders: plenty,
  crashes: plenty,
  optional: ['drops', 'duplicates', 'crashes'],
}

function countingCasts(actor: ActorContext['actor'], onCast: () => void): ActorContext['actor'] {
  return (name) => {
    const ref = actor(name)
    const cast: typeof ref.cast = (...args) => {
      onCast()
      ref.cast(...args)
    }
    return { ...ref, cast } as never
  }
}

type Handler = (message: never, from: string) => unknown

/** Copies an object or a prototype, with the prototypes above it. Its functions are bound to `self`. */
function boundCopy(level: object, self: object): object {
  const parent = Object.getPrototypeOf(level)
  const copy = parent === null || parent === Object.prototype ? {} : Object.create(boundCopy(parent, self))
  for (const [name, { value, enumerable = false }] of Object.entries(Object.getOwnPropertyDescriptors(level))) {
    // Awaiting the copy would call `then`, which could resolve with another object.
    if (value === undefined || name === 'constructor' || name === 'then') continue
    // Not value.bind(), which the student could define.
    const bound = typeof value === 'function' ? Function.prototype.bind.call(value, self) : value
    Object.defineProperty(copy, name, { value: bound, enumerable, configurable: true })
  }
  return copy
}

/** The student's code has no reference to the result, so it can neither replace the grader's handlers nor send them a message. */
function withGraderHandlers(own: object, graders: Readonly<Record<string, Handler>>): Record<string, Handler> {
  const handlers = boundCopy(own, own)
  for (const [method, handler] of Object.entries(graders)) {
    const forScenario: Handler = (message, from) => {
      if (from !== 'scenario') throw new TypeError(`Only the grader may send "${method}"`)
      return handler(message, from)
    }
    Object.defineProperty(handlers, method, { value: forScenario, enumerable: true })
  }
  return handlers as Record<string, Handler>
}

function graded(actor: Actor<never> | undefined, servers: readonly string[], setting: Setting): WorkerDefinition {
  const start: Actor = async (context) => {
    let sent = 0
    const clock = setting.hasAdversary ? new StoppedClock(context, () => sent) : undefined
    const time = setting.speedOfS3 && context.name === 's3' ? clockAt(setting.speedOfS3, context) : clock?.functions
    const outbox = setting.keepsCopies ? new Outbox(context) : undefined
    const observer = servers.includes(context.name) ? new Observer(context.storage, servers) : undefined
    const peers = servers.filter((name) => name !== context.name)
    const announce = (term: number, leader: string): void => {
      observer?.announce(term, leader)
      outbox?.announced(term, leader)
    }
    const config = observer ? { peers, announce, apply: observer.apply } : { servers: peers }
    const counted = countingCasts((outbox ?? context).actor, () => sent++)
    const handlers = await actor?.({ ...context, ...time, storage: (observer ?? context).storage, actor: counted }, config as never)
    if (!handlers) throw new TypeError(`The actor "${context.name}" must return an object of message handlers`)
    return withGraderHandlers(handlers, {
      'grader-status': (): Status => ({ announced: observer?.latest, applied: observer?.applied ?? [] }),
      'grader-count': () => sent,
      'grader-start-clock': () => clock?.start(),
      'grader-copies': () => outbox?.copies,
      'grader-repeat': (copies: readonly Copy[]) => outbox?.send(copies),
      'grader-mute': (when: Muting) => outbox?.mute(when),
      'grader-stop': () => context.stop(),
    })
  }
  return castOnly(start, { restart: 'transient' })
}

export function raftSystem(setting: Setting, server: Actor<never> | undefined, client?: Actor<never>): SystemOptions {
  const { hasAdversary = false, scenario } = setting
  const servers = Array.from({ length: setting.servers }, (_, i) => `s${i + 1}`)
  const clients = client ? ['c1', 'c2', 'c3'] : []
  const workers = [...servers, ...clients].map((name) => [name, graded(servers.includes(name) ? server : client, servers, setting)])
  return {
    root: supervisor(Object.fromEntries(workers), { maxRestarts: plenty }),
    faults: hasAdversary ? { ...adversaryFaults, crashable: servers } : {},
    expectedCrashes: [],
    hiddenMethods: [
      'system.delay',
      'grader-status',
      'grader-count',
      'grader-start-clock',
      'grader-copies',
      'grader-repeat',
      'grader-mute',
      'grader-stop',
    ],
    hiddenValues: { grader: describeReports },
    invariants: safetyOf(servers),
    async scenario(system) {
      const cluster = new Cluster(system, servers, clients)
      if (!hasAdversary) await cluster.addLatency()
      await scenario(cluster)
      cluster.stop()
    },
  }
}
