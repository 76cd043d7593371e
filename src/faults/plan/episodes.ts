/**
 * Combines faults into episodes, for the simulator's scenario `everything` and for the live search of actor faults. An episode is one or
 * two related faults. The second fault is timed relative to the first, for example to hit while the first fault's target is recovering.
 */
import type { Random } from '../../base/random.js'
import { matchesActor } from '../../kernel/faults.js'
import { type FaultType, faultCatalog } from '../catalog.js'
import type { ExecutionMode, TargetActor } from '../vocabulary.js'
import { clientsOf } from './describe-fault.js'
import { canAim, type DrawnFault, namesWithRole, randomFault } from './random-faults.js'

export interface EpisodeOptions {
  readonly random: Random
  readonly stage: ExecutionMode
  readonly actors: readonly TargetActor[]
  /** One fault is drawn for each entry, so a type may occur several times. A type without a target is left out. */
  readonly types: readonly FaultType[]
  /** The first 85% of this time is split into equal slots. Each episode starts at a random point in its slot. */
  readonly durationMs: number
  /** The store's election timeout, which sets how long a fault must last to cause a failover. */
  readonly electionMs: number
  /** The names or roles of the actors that have work in this run, beside the store and the API servers. */
  readonly busy: readonly string[]
}

/** A step in the form that a plan file uses. */
export interface DrawnStep {
  readonly fault: DrawnFault
  readonly at: number
  readonly for?: number
  readonly every?: number
  readonly times?: number
  readonly when?: object
  readonly optional: true
}

export interface Episode {
  readonly title: string
  readonly steps: readonly DrawnStep[]
}

/** A fault type and the actor that it hits. */
interface Aimed {
  readonly type: FaultType
  readonly target: TargetActor
}

/** When the second fault of a pair starts: in the words of the episode's title, and as fields of its step. */
interface Moment {
  readonly words: string
  readonly timing: Partial<DrawnStep>
}

/** The most writes that a trigger waits for. One actor makes few writes in a run, so a higher count might never be reached. */
const writeCountMax = { ofOneActor: 4, ofAllClients: 60 }
/** The relative probability that each role is chosen as the target, among the roles that a fault can hit. Other roles have weight 1. */
const weights: Readonly<Record<string, number>> = { 'store-replica': 5, apiserver: 4, controller: 4 }
/** The fault types that terminate the actor, so that it restarts. */
const endingKinds: readonly FaultType[] = ['kill', 'hang', 'out-of-memory', 'restart-storm', 'disk-full', 'disk-torn-write']
/** The fault types that can also target whichever replica is the store's leader, or all replicas at once. */
const pickingKinds: readonly FaultType[] = ['kill', 'pause']

/** Returns the name of the replica whose disk ignores fsync (the fault `disk-lost-fsync`) in these steps, if there is such a replica. */
export function lyingReplicaOf(steps: readonly { readonly fault: { readonly type: string } }[]): string | undefined {
  const { fault } = steps.find((step) => step.fault.type === 'disk-lost-fsync') ?? {}
  return fault && 'actors' in fault ? [fault.actors].flat().join() : undefined
}

/**
 * Whether a fault on this actor is still safe while the disk of the replica `liar` ignores fsync. After a restart, that replica must ask
 * all other replicas for the data that it has lost. So the other replicas may get no faults, and `liar` may get no message faults.
 */
export const isSafeBeside = (liar: string | undefined, type: FaultType, { name, role }: TargetActor): boolean =>
  liar === undefined || role !== 'store-replica' || (name === liar && faultCatalog[type].layer !== 'message')

export function drawEpisodes(options: EpisodeOptions): Episode[] {
  return new Episodes(options).draw()
}

class Episodes {
  readonly #options: EpisodeOptions
  readonly #random: Random
  readonly #liar: TargetActor | undefined

  constructor(options: EpisodeOptions) {
    const { random, actors, types } = options
    this.#options = options
    this.#random = random
    const candidates = types.includes('disk-lost-fsync') ? actors.filter((actor) => canAim('disk-lost-fsync', actor, actors)) : []
    this.#liar = candidates.length > 0 ? random.pick(candidates) : undefined
  }

  draw(): Episode[] {
    const { types, durationMs } = this.#options
    const left = this.#random.shuffle(types.filter((type) => type !== 'disk-lost-fsync' && this.#targetsOf(type).length > 0))
    const starters: ((atMs: number) => Episode)[] = []
    for (let first = left.shift(); first; first = left.shift()) {
      const type = first
      const target = this.#pickTarget(first, this.#targetsOf(first))
      const related = (other: FaultType): TargetActor[] => this.#targetsOf(other).filter((one) => areRelated(target, one))
      const at = this.#random.chance(0.8) ? left.findIndex((other) => related(other).length > 0) : -1
      const [second] = at < 0 ? [] : left.splice(at, 1)
      if (!second) starters.push((atMs) => this.#alone(type, target, atMs))
      else {
        const isSame = related(second).includes(target) && this.#random.chance(0.5)
        const other = isSame ? target : this.#pickTarget(second, related(second))
        starters.push((atMs) => this.#pair({ type, target }, { type: second, target: other }, atMs))
      }
    }
    const slotMs = (0.85 * durationMs) / starters.length
    const episodes = starters.map((start, i) => start(Math.floor((i + this.#random.float()) * slotMs)))
    if (!this.#liar) return episodes
    const lying: DrawnStep = { fault: this.#fault('disk-lost-fsync', this.#liar), at: 0, optional: true }
    return [{ title: titleOf(lying, this.#liar), steps: [lying] }, ...episodes]
  }

  #isBusy(actor: TargetActor): boolean {
    return matchesActor(['store-*', 'apiserver', ...this.#options.busy], actor)
  }

  /** Returns the possible targets of a fault type. An idle actor qualifies only for faults that terminate it, as others have no effect. */
  #targetsOf(type: FaultType): TargetActor[] {
    const { actors } = this.#options
    const possible = actors.filter((actor) => canAim(type, actor, actors) && isSafeBeside(this.#liar?.name, type, actor))
    return possible.filter((actor) => endingKinds.includes(type) || this.#isBusy(actor))
  }

  #pickTarget(type: FaultType, targets: readonly TargetActor[]): TargetActor {
    const random = this.#random
    // A disk that ignores fsync loses data only when its replica terminates, so terminating faults prefer that replica.
    if (this.#liar && targets.includes(this.#liar) && endingKinds.includes(type) && random.chance(0.8)) return this.#liar
    const busy = targets.filter((target) => this.#isBusy(target))
    const candidates = busy.length > 0 && random.chance(0.8) ? busy : targets
    const role = random.pick([...new Set(candidates.map((one) => one.role))].flatMap((one) => Array<string>(weights[one] ?? 1).fill(one)))
    return random.pick(candidates.filter((target) => target.role === role))
  }

  #fault(type: FaultType, target: TargetActor): DrawnFault {
    const { random, actors, stage } = this.#options
    const fault = randomFault(type, { random, actors, stage, target })
    const replicas = namesWithRole(actors, 'store-replica')
    if (this.#liar || target.role !== 'store-replica' || replicas.length < 2 || !pickingKinds.includes(type)) return fault
    return random.pick([fault, fault, { ...fault, actors: replicas, pick: 'leader' }, { ...fault, actors: replicas }])
  }

  /**
   * Draws a fault's duration from three equally likely ranges: too short to cause an election, long enough to cause an election, and long
   * enough to make clients give up on a replica.
   */
  #outageMs(): number {
    const [low, high] = this.#random.pick([
      [0.2, 1],
      [1, 3],
      [3, 8],
    ] as const)
    return Math.round(this.#options.electionMs * (low + this.#random.float() * (high - low)))
  }

  #step(type: FaultType, target: TargetActor, at: number): DrawnStep {
    const step: DrawnStep = { fault: this.#fault(type, target), at, optional: true }
    if (!faultCatalog[type].lasts) return step
    // Mild faults last longer, so that they are likely to affect a request, a write or a timer.
    const isMild = !['actor', 'message'].includes(faultCatalog[type].layer) && type !== 'disk-full'
    return { ...step, for: this.#outageMs() + (isMild ? 3 * this.#options.electionMs : 0) }
  }

  #alone(type: FaultType, target: TargetActor, atMs: number): Episode {
    const step = this.#step(type, target, atMs)
    if (this.#random.chance(0.4)) return { title: titleOf(step, target), steps: [step] }
    const again = { every: (step.for ?? 0) + this.#outageMs(), times: this.#random.between(2, 3) }
    return { title: `${titleOf(step, target)} repeatedly`, steps: [{ ...step, ...again }] }
  }

  /** Combines two faults in a random order. The first starts at `atMs`, and the second at a moment that #momentOfSecond() draws. */
  #pair(one: Aimed, other: Aimed, atMs: number): Episode {
    const [first, second] = this.#random.shuffle([one, other]) as [Aimed, Aimed]
    const firstStep = this.#step(first.type, first.target, atMs)
    const secondStep = this.#step(second.type, second.target, atMs)
    const { words, timing } = this.#momentOfSecond({ ...first, step: firstStep }, { ...second, step: secondStep })
    return {
      title: `${titleOf(firstStep, first.target)}, and ${titleOf(secondStep, second.target)} ${words}`,
      steps: [firstStep, { ...secondStep, ...timing }],
    }
  }

  /**
   * Draws when the second fault of a pair starts. The possible moments are considered in this order:
   * - "as it restarts": when the actor that the first fault has ended is running again;
   * - "before a write is answered": for a one-time second fault, when the API server has made a write but has not responded;
   * - "right afterwards": within one election timeout of a one-time first fault;
   * - "during the recovery": just after a lasting first fault has been healed;
   * - "meanwhile": while a lasting first fault is active.
   */
  #momentOfSecond(first: Aimed & { readonly step: DrawnStep }, second: Aimed & { readonly step: DrawnStep }): Moment {
    const { random, actors, durationMs, electionMs } = this.#options
    const soonMs = random.below(random.pick([10, 100]))

    const restartsKnownActor = endingKinds.includes(first.type) && !('pick' in first.step.fault)
    if (restartsKnownActor && random.chance(0.7)) {
      const when = { actors: [first.target.name], event: 'running' }
      return { words: `as ${first.target.name} restarts`, timing: { at: soonMs, when, times: random.between(1, 2) } }
    }

    const hasApiServer = namesWithRole(actors, 'apiserver').length > 0
    const isSecondOneTime = second.step.for === undefined
    if (hasApiServer && isSecondOneTime && random.chance(0.5)) {
      const when = this.#writeTrigger(second.target)
      return { words: 'before a write is answered', timing: { at: 0, when, times: random.between(1, 2) } }
    }

    const { at: startMs, for: firstLastsMs } = first.step
    const within = (windowMs: number): number => startMs + random.below(Math.min(windowMs, durationMs - startMs))
    if (firstLastsMs === undefined) return { words: 'right afterwards', timing: { at: within(electionMs) } }
    const healedMs = startMs + firstLastsMs + soonMs
    if (healedMs < durationMs && random.chance(0.5)) return { words: 'during the recovery', timing: { at: healedMs } }
    return { words: 'meanwhile', timing: { at: within(firstLastsMs) } }
  }

  /** Returns a trigger that fires after a random write: one of the target's own if it is a controller or the scheduler, or else anyone's. */
  #writeTrigger(target: TargetActor): object {
    const isWriter = target.role === 'controller' || target.role === 'scheduler'
    const requests = isWriter ? { verb: ['write'], actor: [target.name] } : { verb: ['write'] }
    const countMax = isWriter ? writeCountMax.ofOneActor : writeCountMax.ofAllClients
    return { requests, count: this.#random.between(1, countMax), moment: 'after' }
  }
}

/** Whether faults on two actors can interact: they are the same actor, either is an API server, or both belong to the store. */
function areRelated(one: TargetActor, other: TargetActor): boolean {
  const isStore = ({ role }: TargetActor): boolean => role.startsWith('store-')
  return one === other || one.role === 'apiserver' || other.role === 'apiserver' || (isStore(one) && isStore(other))
}

function titleOf({ fault }: DrawnStep, { name }: TargetActor): string {
  const group = fault['pick'] === 'leader' ? "the store's leader" : 'the whole store'
  const target = Array.isArray(fault['actors']) ? group : fault['requests'] ? clientsOf(fault['requests']) : name
  return `${faultCatalog[fault.type].verb ?? fault.type} ${target}`
}
