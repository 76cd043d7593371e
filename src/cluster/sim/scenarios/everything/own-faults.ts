/**
 * Injects the faults that a plan cannot describe: random faults that a Raft event triggers, such as an election, and also power cuts,
 * leadership transfers and membership changes. `--skip-faults` skips single faults, and a plan without steps disables all of them.
 *
 * "The liar" is the replica, if any, whose disk ignores fsync in this run (the fault disk-lost-fsync).
 */
import { sleep } from '../../../../base/clock.js'
import type { Random } from '../../../../base/random.js'
import { faultCatalog } from '../../../../faults/catalog.js'
import { inject } from '../../../../faults/injection.js'
import { isSafeBeside, lyingReplicaOf } from '../../../../faults/plan/episodes.js'
import { parseFault } from '../../../../faults/plan/parse-fault.js'
import type { Plan } from '../../../../faults/plan/plan.js'
import { canAim, type DrawnFault, randomFault } from '../../../../faults/plan/random-faults.js'
import type { StoreProtocol } from '../../../../store/protocol.js'
import type { RaftView } from '../../raft-probe.js'
import { burst, someChange } from '../store/random-faults.js'
import type { Run } from './run.js'
import { wipeDisk } from './wipe-disk.js'
import { deploymentName } from './workloads.js'

/** The events in Raft that can trigger a fault. Each predicate gets a member's previous state, its current one and the leader's. */
const moments: Readonly<Record<string, (before: RaftView, now: RaftView, leader: RaftView | undefined) => boolean>> = {
  campaigns: (before, now) => now.role === 'candidate' && before.role !== 'candidate',
  'becomes the leader': (before, now) => now.role === 'leader' && before.role !== 'leader',
  'catches up': (before, now) => now.role !== 'leader' && now.lastIndex > before.lastIndex + 10,
  'needs a snapshot': (before, now, leader) => now.commit === before.commit && now.lastIndex + 1 < (leader?.firstIndex ?? 0),
  'installs a snapshot': (before, now) => now.firstIndex > before.lastIndex + 1,
  'has taken a snapshot': (before, now) => now.snapshot.index > before.snapshot.index,
}

/** The most faults that those events trigger in one run. Each may crash a replica, and the supervisor gives up after too many crashes. */
const aimedMax = 8
/** An id that no member of the store has. */
const unknownMember = 999

export class OwnFaults {
  readonly #run: Run
  readonly #plan: Plan
  readonly #random: Random
  readonly #liar: string | undefined
  readonly #untilMs: number
  readonly #pending: Promise<unknown>[] = []
  #lastNumber = 0

  constructor(run: Run, plan: Plan) {
    this.#run = run
    this.#plan = plan
    this.#random = run.sim.context.random.fork('own faults')
    this.#liar = lyingReplicaOf(plan.steps)
    this.#untilMs = run.sim.context.clock.monotonic() + plan.durationMs
  }

  /** Resolves when all faults are healed. */
  async run(): Promise<void> {
    if (this.#plan.steps.length === 0) return
    const { shape } = this.#run
    const random = this.#random
    this.#aimAtMoments()
    const actions = [
      ...this.#actions().filter(() => random.chance(0.5)),
      ...(shape.membership === 'raft' ? [() => this.#changeVoters()] : []),
    ]
    const act = async (): Promise<void> => {
      for (await this.#pause(); this.#leftMs > 0; await this.#pause()) if (actions.length > 0) random.pick(actions)()
    }
    await Promise.all([this.#liar ? this.#relyOnLiar(this.#liar) : this.#replaceReplica(), act()])
    while (this.#pending.length > 0) await Promise.all(this.#pending.splice(0))
  }

  get #leftMs(): number {
    return this.#untilMs - this.#run.sim.context.clock.monotonic()
  }

  #pause(): Promise<void> {
    return sleep(this.#run.sim.context.clock, Math.min(this.#leftMs + 1, this.#random.between(1, 10 * this.#run.shape.electionMs)))
  }

  /** Gives the fault the next number and reports it. Returns false if `--skip-faults` names that number. */
  #isWanted(description: string): boolean {
    const { reporter, skip = [] } = this.#run.options
    this.#lastNumber = reporter.faultRequested(description)
    return !skip.includes(this.#lastNumber)
  }

  #actions(): (() => void)[] {
    const { shape, members } = this.#run
    const ofPods = shape.types.includes('pod-kill') && shape.settings.topology !== 'store' ? [() => this.#killPod()] : []
    if (this.#liar) return ofPods
    const ofLeader = [() => this.#transferLeadership(), () => this.#hit(members.leader(), 'leads'), () => this.#isolateBusyLeader()]
    return [...ofPods, () => this.#cutPower(), ...(members.names.length > 1 ? ofLeader : [])]
  }

  #aimAtMoments(): void {
    const { sim, members } = this.#run
    const random = this.#random
    const chosen = Object.entries(moments).filter(() => random.chance(0.4))
    const previous = new Map<number, RaftView>()
    let left = aimedMax
    sim.raft.onView((now) => {
      const before = previous.get(now.id)
      previous.set(now.id, now)
      if (!before || left === 0 || this.#leftMs < 50) return
      const [moment] = chosen.find(([, isNow]) => isNow(before, now, members.views.get(members.leader() ?? ''))) ?? []
      if (!moment || !random.chance(0.5)) return
      left--
      const name = sim.replicas[sim.store.ordinalOf(now.id) - 1]
      const victim = random.chance(0.7) ? name : members.leader()
      sim.context.clock.after(random.below(random.pick([2, 25])), () => this.#hit(victim, `${victim === name ? '' : `${name} `}${moment}`))
    })
  }

  /** Injects a random fault, of a type that this run has enabled, into the named replica. `moment` describes the trigger for the report. */
  #hit(name: string | undefined, moment: string): void {
    const { sim, shape } = this.#run
    const actors = sim.faultTarget.actors()
    const target = actors.find((actor) => actor.name === name)
    if (!target) return
    const types = shape.types.filter(
      (type) => type !== 'disk-lost-fsync' && canAim(type, target, actors) && isSafeBeside(this.#liar, type, target),
    )
    if (types.length > 0)
      this.#inject(randomFault(this.#random.pick(types), { random: this.#random, actors, stage: 'sim', target }), `${name}: ${moment}`)
  }

  #inject(fault: DrawnFault, about: string): void {
    const { sim, shape } = this.#run
    const forMs = faultCatalog[fault.type].lasts ? this.#random.between(shape.electionMs / 2, 5 * shape.electionMs) : 0
    if (!this.#isWanted(`${fault.type} (${about})`)) return
    const id = `own-${this.#lastNumber}`
    const ended = new AbortController()
    const injectAndHeal = async (): Promise<void> => {
      const injection = await inject(sim.faultTarget, parseFault(fault), { id, random: this.#random.fork(id), signal: ended.signal })
      await sleep(sim.context.clock, Math.max(0, fault.type === 'restart-storm' ? this.#leftMs : Math.min(forMs, this.#leftMs)))
      ended.abort()
      await injection.heal()
    }
    // The failure of a pod-kill is ignored. It is the only fault that needs the API server, which may be unavailable.
    this.#pending.push(fault.type === 'pod-kill' ? injectAndHeal().catch(() => {}) : injectAndHeal())
  }

  #killPod(): void {
    const fault = randomFault('pod-kill', { random: this.#random, actors: [], stage: 'sim' })
    this.#inject({ ...fault, selector: { namespaces: ['default'], labelSelectors: { app: deploymentName } } }, 'a pod of the Deployment')
  }

  #cutPower(): void {
    const { sim, members } = this.#run
    const names = this.#random.pick([members.names, members.names.filter(() => this.#random.chance(0.5))])
    if (names.length > 0 && this.#isWanted(`power cut of ${names.join(', ')}`)) sim.powerCut(names)
  }

  /** Sends the leader a burst of writes and isolates it, so that it keeps many uncommitted entries that the next leader must overwrite. */
  #isolateBusyLeader(): void {
    const { sim, members } = this.#run
    const leader = members.leader()
    if (!leader) return
    burst({ sim }, leader, this.#random.between(5, 75))
    this.#inject({ type: 'partition', a: [leader], b: members.names.filter((name) => name !== leader) }, `${leader}: has a burst of writes`)
  }

  /**
   * Repeatedly separates a healthy follower from the other healthy replicas, and then kills the replica whose disk ignores fsync. In a
   * group of three, every commit during that partition depends on that disk.
   */
  async #relyOnLiar(liar: string): Promise<void> {
    const { members } = this.#run
    const sound = members.names.filter((name) => name !== liar)
    for (await this.#pause(); this.#leftMs > 0; await this.#pause()) {
      const lagging = this.#random.pick(sound.filter((name) => name !== members.leader()))
      this.#inject({ type: 'partition', a: [lagging], b: sound.filter((name) => name !== lagging) }, `${lagging}: falls behind`)
      await sleep(this.#run.sim.context.clock, this.#random.below(3 * this.#run.shape.electionMs))
      if (this.#leftMs > 0) this.#inject({ type: 'kill', actors: liar }, `${liar}: its disk lies`)
    }
  }

  #transferLeadership(): void {
    const { sim, members } = this.#run
    const leader = members.leader()
    const to = this.#random.chance(0.2) ? unknownMember : members.views.get(this.#random.pick(members.names))?.id
    if (!leader || !to || !this.#isWanted(`transfer of leadership to member ${to}`)) return
    const call = sim.context.actor<StoreProtocol>(leader).call('transferLeadership', { to }, { timeoutMs: 1_000 })
    this.#pending.push(call.catch(() => {}))
  }

  #changeVoters(): void {
    const { sim, members } = this.#run
    const change = someChange(members, this.#random)
    if (this.#isWanted(`change of voters ${JSON.stringify(change.changes)}`))
      for (const [i] of members.names.entries()) sim.raft.change(i + 1, change)
  }

  /** Removes a replica from the group or wipes its disk, if the run's `membership` asks for that. Resolves when it is a voter again. */
  async #replaceReplica(): Promise<void> {
    const { sim, shape, members } = this.#run
    if (shape.membership !== 'operator' && shape.membership !== 'lost-disk') return
    const name = this.#random.pick(members.names)
    const anyReplica = () => sim.context.actor<StoreProtocol>(this.#random.pick(members.names))
    const change = (action: 'add' | 'remove') => anyReplica().call('changeMember', { action, name }, { timeoutMs: 10 * shape.electionMs })
    await sleep(sim.context.clock, this.#random.below(this.#leftMs / 2))
    if (!this.#isWanted(`${shape.membership === 'operator' ? 'removal' : 'loss of the disk'} of ${name}`)) return
    if (shape.membership === 'lost-disk') {
      await sim.supervisor.stopChild(name)
      await wipeDisk(sim, name)
      // The replica's first start may fail because of another fault. Its supervisor then tries again.
      await sim.supervisor.restart(name).catch(() => {})
    } else await change('remove').catch(() => {})
    await this.#pause()
    await sim.until(`${name} is a voter again`, async () => {
      await sleep(sim.context.clock, shape.electionMs)
      const member = (await anyReplica().call('members', {}, { timeoutMs: 1_000 })).members.find((one) => one.name === name)
      if (!member) await change('add')
      return this.#leftMs <= 0 && member?.role === 'voter' && member.id === members.views.get(name)?.id && member.active === true
    })
  }
}
