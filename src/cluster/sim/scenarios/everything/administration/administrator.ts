/** The administrator's connection to the store, and the model that predicts each response. */
import { defined } from '../../../../../base/assert.js'
import { sleep } from '../../../../../base/clock.js'
import { CodedError, codeOf } from '../../../../../base/errors.js'
import type { Random } from '../../../../../base/random.js'
import { isRecord } from '../../../../../base/records.js'
import type { Alarm, StoreProtocol } from '../../../../../store/protocol.js'
import type { StoreService } from '../../../ports.js'
import { mustHold } from '../../scenario.js'
import type { Run } from '../run.js'
import { Drawing } from './draw.js'
import { NaiveAuth } from './naive-auth.js'
import { NaiveStore } from './naive-store.js'

/** No request is sent during a fault, but a late election may still refuse a few. */
const attemptsMax = 10

export interface Session {
  oldest: number
  readonly outcomes: Map<number, object | 'cancelled'>
}

export class Administrator {
  readonly run: Run
  readonly random: Random
  readonly draw: Drawing
  readonly keys = new NaiveStore()
  readonly leases = new Set<number>()
  readonly auth = new NaiveAuth()
  alarms: Alarm[] = []
  /** The least recently used comes first. */
  readonly sessions = new Map<number, Session>()
  lastSession = 0

  constructor(run: Run) {
    this.run = run
    this.random = run.sim.context.random.fork('administration')
    this.draw = new Drawing(this.random, () => this.keys.revision)
    this.keys.leases = this.leases
  }

  /** What etcd's API is served from. Unlike an actor's messages, it has users and roles, and keys that are not valid UTF-8. */
  service(name = this.random.pick(this.run.sim.replicas)): StoreService {
    return defined(this.run.sim.store.services.get(name), 'a replica that has recovered has a service')
  }

  /** Resolves with a service that has applied all writes so far. */
  current(name?: string): Promise<StoreService> {
    return this.retrying(async () => {
      const service = this.service(name)
      await service.readBarrier()
      return service
    })
  }

  actor() {
    const { context, replicas } = this.run.sim
    return context.actor<StoreProtocol>(this.random.pick(replicas))
  }

  async retrying<T>(request: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++)
      try {
        return await request()
      } catch (error) {
        if (codeOf(error) !== 'NoLeader' || attempt === attemptsMax) throw error
        await sleep(this.run.sim.context.clock, this.run.shape.electionMs)
      }
  }

  /** Sends a request, applies it to the model, and compares the results or the codes of the errors. */
  async expect(what: unknown, request: () => Promise<unknown>, predict: () => unknown): Promise<void> {
    const seen = await this.retrying(request).catch(refusalOf)
    mustBe(what, seen, await (async () => predict())().catch(refusalOf))
  }
}

export function refuse(code: string): never {
  throw new CodedError(code, '')
}

function refusalOf(error: unknown): string {
  const code = codeOf(error)
  if (code === undefined || code === 'LeaderChanged') throw error
  return `refused with ${code}`
}

/** Equal values have equal texts, whatever the order of their fields. */
function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return `<${value.length} bytes, ${value[0]} to ${value.at(-1)}>`
  if (Array.isArray(value)) return `[${value.map(textOf).join(', ')}]`
  if (!isRecord(value)) return String(JSON.stringify(value))
  const fields = Object.keys(value).filter((name) => value[name] !== undefined)
  return `{${fields
    .sort()
    .map((name) => `${name}: ${textOf(value[name])}`)
    .join(', ')}}`
}

/** Reports a violation unless `seen` and `wanted` are equal. It quotes them from just before their first difference. */
export function mustBe(what: unknown, seen: unknown, wanted: unknown): void {
  const is = textOf(seen)
  const right = textOf(wanted)
  if (is === right) return
  let at = 0
  while (is[at] === right[at]) at++
  const quote = (text: string, from = at - 100): string => `${from > 0 ? '...' : ''}${text.slice(Math.max(0, from)).slice(0, 300)}`
  const objects = [typeof what === 'string' ? what : quote(textOf(what), 0)]
  mustHold([{ invariant: 'ResponseIsJustified', objects, message: `is ${quote(is)}, but must be ${quote(right)}` }])
}
