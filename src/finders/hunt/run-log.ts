/** Records one run: the operator's requests, the workload's changes and the timeline. It derives the states to compare from them. */

import { Hidden } from '../../faults/verdicts/hidden.js'
import { filterOfResource } from '../../faults/verdicts/requests.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { ApiFrame, ApiRequest } from '../../kubernetes/apiserver/protocol.js'
import { type DetourKind, skipOf } from './detour.js'
import { exceptions } from './exceptions.js'
import type { Hooks } from './faults/fault.js'
import { type Creation, creationsOf, deletionsOf, nameOf, transientsOf } from './lifetimes.js'
import type { StoredEvent } from './observer.js'
import type { State } from './oracle.js'
import { type Call, type Change, type Exchange, effectOf, type Recording, statusOf, textOfResponse, type Write } from './recording.js'
import { type ClientRequest, objectId, stableId } from './requests.js'
import { fieldsIn } from './service/body.js'
import { actionsOf } from './skipped-actions.js'
import type { Testbed } from './testbed.js'
import type { TimelineEntry } from './types.js'

export type Send = (raw: ApiRequest) => AsyncIterable<ApiFrame>

type EntryKind = NonNullable<TimelineEntry['kind']>

const sources: Readonly<Record<EntryKind, TimelineEntry['source']>> = {
  change: 'workload',
  step: 'workload',
  start: 'operator',
  exit: 'operator',
  request: 'operator',
  fault: 'fault',
}
const timelineEntriesMax = 2_000
export const requestsMax = 5_000

export class RunLog implements Recording {
  readonly requests: Exchange[] = []
  readonly writes: Write[] = []
  readonly calls: Call[] = []
  readonly changes: Change[] = []
  readonly timeline: TimelineEntry[] = []
  events: readonly StoredEvent[] = []
  /** The number of store events before the first fault acted; undefined if none has. */
  faultOffset: number | undefined
  began = 0
  readonly #testbed: Testbed
  readonly #signal: AbortSignal
  readonly #excused = new Set<string | undefined>()
  readonly #driftedKinds: string[] = []
  readonly #detours: { readonly kind: DetourKind; readonly change: number; readonly offset: number }[] = []

  constructor(testbed: Testbed, signal: AbortSignal) {
    this.#testbed = testbed
    this.#signal = signal
  }

  /** A run that starts from a checkpoint continues the `earlier` recording. */
  begin(earlier?: Recording): void {
    const { observer, clock } = this.#testbed
    observer.clear(earlier?.events)
    this.requests.push(...(earlier?.requests ?? []))
    this.writes.push(...(earlier?.writes ?? []))
    this.changes.push(...(earlier?.changes ?? []))
    this.events = observer.events
    this.began = clock.monotonic()
  }

  snapshot(): Recording {
    return {
      requests: [...this.requests],
      writes: [...this.writes],
      calls: [...this.calls],
      changes: [...this.changes],
      events: [...this.events],
    }
  }

  /** The observer goes on to see the next reset. */
  end(): void {
    this.events = [...this.events]
  }

  record(kind: EntryKind, message: string, request?: Pick<TimelineEntry, 'subject' | 'status'>): void {
    const source = sources[kind]
    if (this.#signal.aborted || (source === 'operator' && this.timeline.length >= timelineEntriesMax)) return
    this.timeline.push({ atMs: Math.round(this.#testbed.clock.monotonic() - this.began), source, kind, ...request, message })
  }

  #recordRequest({ label }: ClientRequest, object: string, status: number): void {
    const subject = object ? `${label} ${object}` : label
    this.record('request', `${subject}: ${status}`, { subject, status })
  }

  excuse({ kind, metadata }: KubeObject): void {
    this.#driftedKinds.push(kind)
    this.#excused.add(metadata.uid)
  }

  detour(kind: DetourKind): void {
    this.#detours.push({ kind, change: this.changes.length, offset: this.events.length })
  }

  /** Passes a request through the injector's hooks. */
  protected async *relay(injector: Hooks, request: ClientRequest, raw: ApiRequest, send: Send): AsyncGenerator<ApiFrame> {
    const filter = filterOfResource(request.qualified)
    if (filter) this.#testbed.hidden.add(filter, request.label)
    if (request.isIncidental) return yield* send(raw)
    const exchange: Exchange = { change: this.changes.length, request }
    if (this.requests.length < requestsMax) this.requests.push(exchange)
    const refusal = injector.respond?.(request)
    if (refusal) this.#recordRequest(request, request.object, statusOf(refusal))
    const frames =
      refusal ?? (request.isWrite ? await this.#write(injector, exchange, () => send(raw)) : send(injector.rewrite?.(request, raw) ?? raw))
    for await (const frame of frames) {
      if ('head' in frame) exchange.status = frame.head.status
      yield frame
    }
  }

  async #write(injector: Hooks, exchange: Exchange, send: () => AsyncIterable<ApiFrame>): Promise<ApiFrame[]> {
    const { change, request } = exchange
    const { observer, read } = this.#testbed
    await injector.beforeWrite?.(request)
    const offset = this.events.length
    const frames: ApiFrame[] = []
    for await (const frame of send()) frames.push(frame)
    await observer.catchUp()
    this.#signal.throwIfAborted()
    const status = statusOf(frames)
    if (status >= 400) exchange.refusal = new Map(fieldsIn(textOfResponse(frames))).get('message') ?? ''
    const event = effectOf(request, frames, this.events.slice(offset))
    const object = event ? objectId(event.object.metadata) : request.object
    if (event && read(event.object)) this.writes.push({ change, request, status, object: stableId(event.object), event })
    if ((event && read(event.object)) || status >= 300) this.#recordRequest(request, object, status)
    await injector.afterWrite?.(request, status)
    return frames
  }

  /** `hidden` counts what the state leaves out. */
  state(hidden = new Hidden()): State {
    const rollback = this.#detours.find(({ kind }) => kind === 'rollback')
    const skipped = this.#detours.flatMap(({ kind, change }) => (kind === 'skip' ? change : []))
    const detour = { skip: skipOf(this, skipped, this.#testbed.read), hasRolledBack: rollback !== undefined }
    const deleted = deletionsOf(this, this.faultOffset, rollback?.offset, hidden)
    const objects = this.#testbed.observer.objects()
    for (const job of objects.filter(exceptions['scheduled-job'])) hidden.add('scheduled-job', nameOf(job))
    if (this.#excused.size > 0)
      return { objects, deleted: this.#withoutExcused(deleted, hidden), detour, driftedKinds: [...this.#driftedKinds] }
    const updates = this.writes.flatMap(({ event: { type, previous, object } }) =>
      type === 'MODIFIED' && previous ? [{ before: previous, after: object }] : [],
    )
    const isOld = (uid: string | undefined): boolean =>
      !this.events.slice(this.faultOffset).some(({ type, object }) => type === 'ADDED' && object.metadata.uid === uid)
    const terminating = objects.filter(({ kind, metadata }) => metadata.deletionTimestamp && kind !== 'Pod' && isOld(metadata.uid))
    return {
      objects,
      deleted,
      terminating,
      updates,
      detour,
      created: creationsOf(this),
      transient: this.#transients(hidden),
      actions: actionsOf(this, objects, this.#testbed.read),
    }
  }

  /** An operator rightly creates what an outdated state asks for. After a skip, that work goes on in the next change. */
  #transients(hidden: Hidden): Creation[] {
    const outdated = this.#detours.flatMap(({ kind, change }) => (kind === 'skip' ? [change, change + 1] : change))
    return transientsOf(this, this.faultOffset, hidden).filter(
      ({ change, object }) => !hidden.hides('outdated-creation', nameOf(object), outdated.includes(change)),
    )
  }

  /** An owner is deleted before its dependents, so one pass finds them all. */
  #withoutExcused(deleted: readonly KubeObject[], hidden: Hidden): KubeObject[] {
    for (const object of deleted)
      if (object.metadata.ownerReferences?.some(({ uid }) => this.#excused.has(uid))) this.#excused.add(object.metadata.uid)
    return deleted.filter((one) => !hidden.hides('drifted-object', nameOf(one), one.kind === 'Pod' || this.#excused.has(one.metadata.uid)))
  }
}
