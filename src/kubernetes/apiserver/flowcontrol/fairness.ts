/**
 * API Priority and Fairness (KEP-1040). The first matching FlowSchema (matching.ts) assigns a request to a priority level. Each level has a
 * number of seats (allocation.ts), which it shares fairly among its flows (queue-set.ts). The configuration comes from the watch cache. If
 * the mandatory objects are missing, built-in copies apply: `exempt` for administrators and `catch-all` for all other users.
 *
 * A request holds one seat while it executes, and a watch only while it starts. Other long-running requests need none.
 */

import type { Context } from '../../../kernel/context.js'
import type { FlowSchema, PriorityLevelConfiguration } from '../../api/types/flowcontrol-v1.js'
import type { HttpResponse } from '../../http/listener.js'
import type { User } from '../pipeline/request.js'
import { isLongRunning, type RequestInfo } from '../pipeline/router.js'
import type { Crypto } from '../ports/crypto.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { currentLimits, type LevelLimits, nominalLimits } from './allocation.js'
import { flowControlObjects } from './bootstrap-objects.js'
import { type FlowControl, type FlowRequest, tooManyRequests } from './control.js'
import { dumpOf } from './dump.js'
import { createInFlight, kindOfVerb } from './in-flight.js'
import type { Level } from './level.js'
import { distinguisher, inOrder, matches } from './matching.js'
import { createFlowMetrics, type FlowSeries } from './metrics.js'
import type { FlowControlSettings } from './protocol.js'
import { QueueSet, type Queuing, type Release } from './queue-set.js'

const group = 'flowcontrol.apiserver.k8s.io'
/** The interval at which borrowed seats are redistributed. */
const adjustMs = 10_000
/** A request may wait in a queue for a quarter of the request timeout. */
const waitShare = 4

export interface FairnessOptions {
  readonly context: Context
  readonly settings: FlowControlSettings
  readonly lookup: Lookup
  readonly crypto: Pick<Crypto, 'sha512'>
  readonly requestTimeoutMs: number
}

/** A FlowSchema with its priority level. */
interface Flow {
  readonly schema: FlowSchema
  readonly name: string
  readonly uid: string
  readonly level: Level
  readonly series: { regular?: FlowSeries; watch?: FlowSeries }
}

export function createFairness(options: FairnessOptions): FlowControl {
  return new Fairness(options)
}

class Fairness implements FlowControl {
  readonly #options: FairnessOptions
  readonly #total: number
  readonly #metrics
  readonly #inFlight
  readonly #levels = new Map<string, Level>()
  #flows: readonly Flow[] = []
  #isStale = true

  constructor(options: FairnessOptions) {
    const { context, lookup, settings } = options
    this.#options = options
    this.#total = settings.readsMax + settings.writesMax
    this.#metrics = createFlowMetrics(context.metrics)
    this.#inFlight = createInFlight(context.metrics)
    const stale = (): void => {
      this.#isStale = true
    }
    for (const resource of ['flowschemas', 'prioritylevelconfigurations']) lookup.subscribe({ group, resource }, stale)
    const timer = context.clock.every(adjustMs, () => this.#adjust())
    context.signal.addEventListener('abort', () => timer.cancel(), { once: true })
  }

  async handle(request: FlowRequest, run: () => Promise<HttpResponse>): Promise<HttpResponse> {
    const { info, user, headers } = request
    if (this.#isStale) this.#read()
    if (isLongRunning(info) && info.verb !== 'watch') return run()
    const flow = this.#classify(info, user)
    const { name, uid, level, series: all } = flow
    headers['x-kubernetes-pf-flowschema-uid'] = uid
    headers['x-kubernetes-pf-prioritylevel-uid'] = level.uid
    const type = info.verb === 'watch' ? 'watch' : 'regular'
    const series = (all[type] ??= this.#metrics.of(level.name, name, type))
    const { clock } = this.#options.context
    const kind = kindOfVerb(info.verb)
    let since = clock.monotonic()
    let seat: Release | undefined
    series.arrived()
    if (level.isExempt) series.dispatched()
    else {
      const entered = this.#enter(request, flow)
      const given = entered instanceof Promise ? await entered : entered
      const waitedMs = clock.monotonic() - since
      since += waitedMs
      if (request.waits) request.waits.queue = waitedMs
      if (typeof given === 'string') {
        series.refused(waitedMs / 1000, given)
        return tooManyRequests(headers)
      }
      series.dispatched(waitedMs / 1000)
      seat = given
    }
    this.#inFlight.enter(kind)
    try {
      return await run()
    } finally {
      seat?.()
      this.#inFlight.leave(kind)
      series.executed((clock.monotonic() - since) / 1000)
    }
  }

  #enter({ info, user, incoming }: FlowRequest, { schema, name, level }: Flow): ReturnType<QueueSet['enter']> {
    return level.set.enter({
      schema: name,
      flow: distinguisher(schema, info, user),
      hash: (key) => BigInt(`0x${this.#options.crypto.sha512(key).slice(0, 16)}`),
      signal: () => incoming.signal,
      waitMsMax: this.#options.requestTimeoutMs / waitShare,
    })
  }

  gauge(): void {
    if (this.#isStale) this.#read()
    this.#metrics.gauge(this.#levels.values())
    this.#inFlight.gauge()
  }

  dump(name: string): ReturnType<FlowControl['dump']> {
    if (this.#isStale) this.#read()
    return dumpOf(name, [...this.#levels.values()])
  }

  #classify(info: RequestInfo, user: User): Flow {
    // A user in neither system:authenticated nor system:unauthenticated matches no schema. Fall back to catch-all, as upstream does.
    return this.#flows.find(({ schema }) => matches(schema, info, user)) ?? (this.#flows.find(({ name }) => name === 'catch-all') as Flow)
  }

  /** Reloads the levels and schemas from the watch cache. */
  #read(): void {
    this.#isStale = false
    const { lookup, context } = this.#options
    const schemas = lookup.list<FlowSchema>({ group, resource: 'flowschemas' })
    const found = lookup.list<PriorityLevelConfiguration>({ group, resource: 'prioritylevelconfigurations' })
    const levels = withMandatory<PriorityLevelConfiguration>(found, 'PriorityLevelConfiguration')
    const limits = nominalLimits(levels, this.#total)
    for (const level of levels) {
      const name = level.metadata?.name ?? ''
      const own = limits.get(name) as LevelLimits
      const queuing = queuingOf(level)
      const known = this.#levels.get(name)
      if (known && known.isExempt === (level.spec?.type === 'Exempt')) {
        known.limits = own
        known.uid = level.metadata?.uid ?? ''
        known.set.configure(Math.max(1, own.nominal), queuing)
      } else {
        const set = new QueueSet(context.clock, Math.max(1, own.nominal), queuing)
        this.#levels.set(name, { name, isExempt: level.spec?.type === 'Exempt', set, limits: own, uid: level.metadata?.uid ?? '' })
      }
    }
    // A deleted level accepts no new requests, but those that it already has still finish.
    for (const name of this.#levels.keys()) if (!limits.has(name)) this.#levels.delete(name)
    this.#flows = inOrder(withMandatory<FlowSchema>(schemas, 'FlowSchema')).flatMap((schema) => {
      const level = this.#levels.get(schema.spec?.priorityLevelConfiguration?.name ?? '')
      return level ? [{ schema, name: schema.metadata?.name ?? '', uid: schema.metadata?.uid ?? '', level, series: {} }] : []
    })
  }

  #adjust(): void {
    if (this.#isStale) this.#read()
    const limited = [...this.#levels.values()].filter(({ isExempt }) => !isExempt)
    const limits = new Map(limited.map(({ name, limits: own }) => [name, own]))
    const demand = new Map(limited.map(({ name, set }) => [name, set.takeDemand()]))
    const seats = currentLimits(limits, demand, this.#total)
    for (const { name, set } of limited) set.resize(seats.get(name) ?? set.limit)
  }
}

function queuingOf({ spec }: PriorityLevelConfiguration): Queuing | undefined {
  const response = spec?.limited?.limitResponse
  if (response?.type !== 'Queue') return undefined
  const { queues = 64, handSize = 8, queueLengthLimit = 50 } = response.queuing ?? {}
  return { queues, handSize, queueLengthLimit }
}

/** Adds any missing mandatory objects. */
function withMandatory<T extends FlowSchema | PriorityLevelConfiguration>(found: readonly T[], kind: string): T[] {
  const mandatory = flowControlObjects.filter(
    (one) => one.kind === kind && ['exempt', 'catch-all'].includes(one.metadata.name),
  ) as unknown as T[]
  return [...found, ...mandatory.filter((one) => !found.some(({ metadata }) => metadata?.name === one.metadata?.name))]
}
