/** The playground's history: the user's actions, the writes to the API, the actors that went down or came back, and the store's elections. */

import type { Clock } from '../../base/clock.js'
import type { ActorEvent } from '../../faults/fault-target.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { CauseStep } from '../../kubernetes/why/explanation.js'
import { explanationLines } from '../../kubernetes/why/format.js'
import { describeAction, type ObjectRef, type TimedAction } from './actions.js'
import { type Change, isEvent } from './objects.js'
import type { Output } from './perform.js'
import type { Remark } from './remark.js'
import { statusOf, typeOf } from './status.js'

export type Entry = { readonly at: number } & (
  | { readonly type: 'action'; readonly text: string; output?: readonly Output[] }
  | { readonly type: 'actor'; readonly actor: string; readonly text: string; readonly isDown: boolean }
  | ({ readonly type: 'raft' } & Remark)
  | { readonly type: 'write'; readonly actor: string; readonly verb: string; readonly object: ObjectRef; readonly detail: string }
)

export type ActionEntry = Extract<Entry, { type: 'action' }>

/** The API server records no writer for its own writes, or if it dies during one. After this long, the write is listed without one. */
const writerMs = 20

const writeKey = (resourceVersion: string | undefined, { kind, name }: { kind: string; name: string }): string =>
  `${resourceVersion} ${kind} ${name}`

/** A write is listed when both the store has reported its change and the API server has recorded its writer, in either order. */
export class Feed {
  readonly entries: Entry[] = []
  lastAction: ActionEntry | undefined
  readonly #clock: Pick<Clock, 'after'>
  readonly #now: () => number
  readonly #steps = new Map<string, CauseStep>()
  readonly #waiting = new Map<string, (step: CauseStep) => void>()
  readonly #down = new Set<string>()

  constructor(clock: Pick<Clock, 'after'>, now: () => number) {
    this.#clock = clock
    this.#now = now
  }

  /** Returns the function that records the action's output. */
  addAction(action: TimedAction): (output: readonly Output[]) => void {
    const entry: ActionEntry = { type: 'action', at: action.at, text: describeAction(action) }
    this.entries.push(entry)
    this.lastAction = entry
    return (output) => {
      entry.output = output
    }
  }

  addChange(change: Change): void {
    const key = writeKey(change.object.metadata.resourceVersion, change.ref)
    const step = this.#steps.get(key)
    this.#steps.delete(key)
    if (isEvent(change.ref) || isHeartbeat(change)) return
    const list = (writer?: CauseStep): void => {
      this.#waiting.delete(key)
      this.entries.push({ type: 'write', at: this.#now(), object: change.ref, ...describeWrite(change, writer) })
    }
    if (step) return list(step)
    const timer = this.#clock.after(writerMs, list)
    this.#waiting.set(key, (writer) => {
      timer.cancel()
      list(writer)
    })
  }

  addStep(step: CauseStep): void {
    const key = writeKey(step.object.resourceVersion, step.object)
    const waiting = this.#waiting.get(key)
    if (waiting) waiting(step)
    else this.#steps.set(key, step)
  }

  addElectionRemark(remark: Remark): void {
    this.entries.push({ type: 'raft', at: this.#now(), ...remark })
  }

  addActorEvent({ type, actor, reason }: ActorEvent): void {
    if (type === 'running' && !this.#down.delete(actor)) return
    if (type !== 'running') this.#down.add(actor)
    const text = type === 'running' ? 'is running again' : type === 'degraded' ? 'is degraded' : `is down (${reason?.split(':')[0]})`
    this.entries.push({ type: 'actor', at: this.#now(), actor, text, isDown: type !== 'running' })
  }
}

/** Returns the object's state if the write changed it. */
function newState({ type, object, before }: Change): string | undefined {
  const { text } = statusOf(object)
  return type === 'MODIFIED' && before && text !== statusOf(before).text ? text : undefined
}

function describeWrite(change: Change, step: CauseStep | undefined): { actor: string; verb: string; detail: string } {
  const state = newState(change)
  if (!step) {
    const verb = { ADDED: 'created', MODIFIED: 'updated', DELETED: 'removed' }[change.type]
    return { actor: '(not recorded)', verb, detail: state ? `now ${state}` : '' }
  }
  const { actor, verb, object, changes } = step
  const line = explanationLines({ object, question: 'existence', steps: [step] }).at(-1)?.what ?? ''
  const isUpdate = verb === 'updated' || verb === 'patched'
  if (isUpdate && state && !changes.some(({ path }) => path.startsWith('spec'))) return { actor, verb, detail: `now ${state}` }
  if (isUpdate && changes.length > 0 && changes.every(({ path }) => path.startsWith('status'))) return { actor, verb, detail: 'status' }
  return { actor, verb, detail: line.slice(`${verb} ${object.kind} ${object.name}`.length).replace(/^:? /, '') }
}

/** The writes with which an idle cluster shows that it is alive. */
function isHeartbeat(change: Change): boolean {
  const { type, object, before } = change
  if (type !== 'MODIFIED' || !before) return false
  if (typeOf(object) === 'coordination.k8s.io/v1 Lease') return object.metadata.namespace?.startsWith('kube-') ?? false
  const intentOf = ({ spec, metadata }: KubeObject) => JSON.stringify([spec, metadata.labels, metadata.annotations])
  return typeOf(object) === 'v1 Node' && newState(change) === undefined && intentOf(object) === intentOf(before)
}
