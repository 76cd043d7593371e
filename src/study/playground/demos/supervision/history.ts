/** Records what the supervisors did, from their events and from snapshots of their tree. It only observes them. */
import { defined } from '../../../../base/assert.js'
import { type ChildSpec, nameOf, type SupervisorSpec } from '../../../../kernel/supervision/child-spec.js'
import type { ChildState, SupervisionEvent, TreeNode } from '../../../../kernel/supervision/supervisor.js'
import type { Remark } from '../../remark.js'

/** A period that a child spent in one state. It lasts until the next span begins. */
interface Span {
  readonly from: number
  readonly state: ChildState
  /** The restart or retry delay that the child's supervisor announced. */
  readonly delayMs?: number
}

/** The history of one worker or supervisor. */
export interface Lane {
  readonly spec: ChildSpec
  readonly parent: SupervisorSpec | undefined
  readonly spans: Span[]
  /** The times at which the child crashed or escalated. */
  readonly failures: number[]
  /** For a supervisor, the times at which its current incarnation had to restart a child. */
  restarts: number[]
  incarnation: number
}

export const seconds = (ms: number): string => `${Number((ms / 1000).toFixed(1))} s`

const limitOf = ({ intensity, periodMs }: SupervisorSpec): string =>
  `its limit of ${intensity} ${intensity === 1 ? 'restart' : 'restarts'} in ${seconds(periodMs)}`

export class History {
  readonly #lanes = new Map<string, Lane>()
  readonly #degraded = new Set<string>()

  constructor(root: SupervisorSpec) {
    this.#addLane(root, undefined)
  }

  #addLane(spec: ChildSpec, parent: SupervisorSpec | undefined): void {
    this.#lanes.set(nameOf(spec), { spec, parent, spans: [], failures: [], restarts: [], incarnation: 0 })
    if (spec.type === 'supervisor') for (const child of spec.children) this.#addLane(child, spec)
  }

  laneOf(name: string): Lane {
    return defined(this.#lanes.get(name), `"${name}" is in the tree`)
  }

  addSnapshot({ name, state, incarnation, degraded, children }: TreeNode, at: number): void {
    const lane = this.laneOf(name)
    if (lane.spans.at(-1)?.state !== state || incarnation !== lane.incarnation) lane.spans.push({ from: at, state })
    if (incarnation !== lane.incarnation) Object.assign(lane, { incarnation, restarts: [] })
    if (!degraded) this.#degraded.delete(name)
    for (const child of children) this.addSnapshot(child, at)
  }

  /** Records an event, and returns its description for the feed. Returns undefined for an event that the feed does not show. */
  addEvent(event: SupervisionEvent, at: number): Remark | undefined {
    const { type, name, reason, delayMs } = event
    const lane = this.laneOf(name)
    if (!lane.parent) return undefined
    const wasDegraded = this.#degraded.has(name)
    if (type === 'escalated' || (type === 'ended' && reason?.type !== 'shutdown')) lane.failures.push(at)
    if (type === 'escalated') lane.restarts.push(at)
    if (type === 'restarting' || (type === 'degraded' && !wasDegraded)) this.laneOf(lane.parent.name).restarts.push(at)
    if (type === 'degraded') this.#degraded.add(name)
    if (delayMs !== undefined) lane.spans.push({ from: at, state: type === 'degraded' ? type : 'backing-off', delayMs })
    return describe(event, lane.spec, lane.parent, wasDegraded)
  }
}

function describe(event: SupervisionEvent, spec: ChildSpec, parent: SupervisorSpec, wasDegraded: boolean): Remark | undefined {
  const { name, reason, incarnation, delayMs = 0 } = event
  switch (event.type) {
    case 'running':
      return { actor: name, tone: 'ok', text: `is running as incarnation ${incarnation}` }
    case 'ended':
      if (reason?.type === 'shutdown') return { actor: parent.name, tone: 'neutral', text: `has stopped ${name}` }
      return { actor: name, tone: 'bad', text: 'crashes' }
    case 'restarting':
      return { actor: parent.name, tone: 'warn', text: `will restart ${name} after a back-off of ${seconds(delayMs)} (${parent.strategy})` }
    case 'escalated':
      return {
        actor: name,
        tone: 'bad',
        text: `is over ${limitOf(spec as SupervisorSpec)}. It stops its children and escalates to ${parent.name}`,
      }
    case 'degraded': {
      const verdict = wasDegraded ? `keeps ${name} degraded` : `is over ${limitOf(parent)}. It marks ${name} as degraded`
      return { actor: parent.name, tone: 'bad', text: `${verdict}, and will retry in ${seconds(delayMs)}` }
    }
    case 'retrying':
      return { actor: parent.name, tone: 'warn', text: `retries ${name}, which must run for ${seconds(parent.periodMs)} to recover` }
    case 'recovered':
      return { actor: name, tone: 'ok', text: 'has recovered' }
    default:
      return undefined
  }
}
