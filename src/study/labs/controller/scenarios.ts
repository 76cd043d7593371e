/** What the user does in the tests of the controller lab, and when the controller crashes or its cache stalls. */
import type { System } from '../../user-actors/types.js'
import { ask } from '../lab.js'
import { longMs } from '../long-wait.js'
import { violation } from '../violation.js'
import { type Kind, kinds, type Spec } from './objects.js'
import { requestTimeoutMs } from './watches.js'

type Scenario = (system: System) => Promise<void>

interface Plan {
  readonly changes: number
  readonly deletes?: boolean
  readonly stalls?: boolean
  readonly kills?: boolean
  /** How often the controller is killed at the end of the run, when a controller that trusts a stale cache can do the most damage. */
  readonly lastKills?: number
}

const stalls: readonly (readonly Kind[])[] = [['Database'], ['Pod'], ['Volume'], ['Volume', 'Pod'], kinds]

/** One name is a prefix of the other, which catches a controller that finds a Database's Pods by the prefix of their names. */
const twoNames = ['shop', 'shop-eu']

class User {
  readonly #system: System
  readonly #specs = new Map<string, Spec>()
  readonly #deleted = new Set<string>()

  constructor(system: System) {
    this.#system = system
  }

  async create(name: string, replicas: number): Promise<void> {
    if (this.#deleted.delete(name)) await this.awaitProgress()
    const spec = { replicas, version: 1 }
    this.#specs.set(name, spec)
    this.#send('createDatabase', { name, spec })
  }

  /** Makes one change to a Database, or creates it if it does not exist. The search chooses the change and its time. */
  async change(name: string, mayDelete: boolean): Promise<void> {
    const { random } = this.#system
    const spec = this.#specs.get(name)
    if (!spec) return this.create(name, random.pick([0, 1, 2, 2, 3]))
    const replicas = (spec.replicas + random.between(1, 3)) % 4
    const version = spec.version > 1 && random.chance(0.5) ? spec.version - 1 : spec.version + 1
    const pod = `${name}-${random.below(spec.replicas)}`
    await this.#chooseFrom({
      [`${name} gets version ${version}`]: () => this.#edit(name, { ...spec, version }),
      [`${name} is scaled to ${replicas}`]: () => this.#edit(name, { ...spec, replicas }),
      ...(spec.replicas > 0 && { [`${pod} is evicted`]: () => this.#send('evict', pod) }),
      ...(mayDelete && this.#deletions(name)),
    })
    if (this.#deleted.has(name) && random.chance(0.5)) await this.create(name, random.pick([spec.replicas, replicas]))
  }

  /**
   * Has a Pod created and evicted while the Pod watch stalls, so that the controller may see neither event. Nothing else happens
   * afterwards, because a later event would trigger a reconcile and hide the bug.
   */
  async evictUnseen(name: string): Promise<void> {
    const replicas = this.#system.random.below(3)
    await this.create(name, replicas)
    await this.awaitRest()
    this.#send('stall', ['Pod'])
    this.#edit(name, { replicas: replicas + 1, version: 1 })
    await this.awaitProgress()
    await this.#system.sleep(this.#system.random.pick([0, 350, 1_000]))
    this.#send('evict', `${name}-${replicas}`)
    await this.awaitRest()
  }

  /** Gives the controller work without a change of the Database. */
  evictFirst(name: string): void {
    this.#send('evict', `${name}-0`)
  }

  delete(name: string): Promise<void> {
    return this.#chooseFrom(this.#deletions(name))
  }

  /** Waits until the controller has done its work, or has made `writes` writes. Throws a violation on a timeout. */
  async awaitProgress(writes?: number): Promise<void> {
    const left = await ask(this.#system, 'api', 'progress', writes)
    if (left) throw violation(`Convergence: after ten seconds, ${left}`, ['controller'])
  }

  async awaitRest(): Promise<void> {
    for (let tries = 0; tries < 6; tries++) {
      await this.awaitProgress()
      if (await ask(this.#system, 'api', 'rests', undefined)) return
    }
    throw violation('Rest: the controller keeps changing objects, ten seconds after they were as they should be', ['controller'])
  }

  #deletions(name: string): Record<string, () => void> {
    const remove = (duringBackup: boolean) => (): void => {
      if (duringBackup) this.#send('startBackup', name)
      this.#send('editDatabase', { name, deleting: true })
      this.#specs.delete(name)
      this.#deleted.add(name)
    }
    return { [`${name} is deleted`]: remove(false), [`${name} is deleted during a backup`]: remove(true) }
  }

  async #chooseFrom(actions: Readonly<Record<string, () => void>>): Promise<void> {
    actions[await this.#system.choose(Object.keys(actions), { withinMs: 300 })]?.()
  }

  #edit(name: string, spec: Spec): void {
    this.#specs.set(name, spec)
    this.#send('editDatabase', { name, spec })
  }

  #send(method: string, message: unknown): void {
    this.#system.actor('api').cast(method, message)
  }
}

/** A scenario of random changes. The next change or crash often comes after only a few writes, while the controller is half done. */
export const changing =
  (plan: Plan): Scenario =>
  async (system) => {
    const { random } = system
    const user = new User(system)
    if (plan.stalls && random.chance(0.15)) return user.evictUnseen('shop')
    const names = random.chance(0.25) ? twoNames : ['shop']
    // Slow requests leave time for a change between a read and a write.
    const isSlow = random.chance(0.4)
    if (isSlow) await system.delay('controller', 'api', 10)
    for (let left = random.between(2, plan.changes); left > 0; left--) {
      if (plan.stalls && random.chance(0.5)) system.actor('api').cast('stall', random.pick(stalls))
      await user.change(random.pick(names), plan.deletes === true)
      await user.awaitProgress(random.chance(0.5) ? undefined : random.below(4))
      if (isSlow) await system.sleep(random.pick([5, 15, 25]))
      if (!plan.kills || random.chance(0.4)) continue
      await system.kill('controller')
      if (random.chance(0.5)) await system.sleep(600)
    }
    for (let left = plan.lastKills ?? 0; left > 0; left--) {
      await user.awaitProgress()
      await system.kill('controller')
      await system.sleep(600)
    }
    await user.awaitRest()
  }

/**
 * Changes two Databases several times, and then restarts the controller three times. After each restart, its cache may start at an old
 * revision, and evictions give it work. After the last restart, the cache stays stale for `longMs`.
 */
async function longInThePast(system: System, user: User): Promise<void> {
  const { random } = system
  for (const name of [...twoNames, ...random.shuffle(twoNames), random.pick(twoNames)]) {
    await user.change(name, random.chance(0.3))
    await user.awaitProgress()
  }
  for (const ms of [1_000, 1_000, longMs]) {
    await system.kill('controller')
    await system.sleep(300)
    system.actor('api').cast('prolongStalls', ms)
    for (const name of twoNames) if (random.chance(0.7)) user.evictFirst(name)
    await system.sleep(1_000)
    await user.awaitProgress()
  }
}

/** In the middle of a change, every request of the controller starts to time out, for `longMs`. */
async function longTimeouts(system: System, user: User): Promise<void> {
  for (let left = system.random.between(1, 3); left > 0; left--) {
    await user.awaitProgress()
    await user.change('shop', true)
  }
  await user.awaitProgress(system.random.below(3))
  await system.sleep(longMs).then(await system.delay('controller', 'api', requestTimeoutMs + 100))
}

export const longOutage: Scenario = async (system) => {
  const user = new User(system)
  await (system.random.chance(0.8) ? longInThePast : longTimeouts)(system, user)
  await user.awaitRest()
}

/** Creates, changes, deletes and re-creates one Database. The scenario is short enough for a systematic search. */
export const lifeCycle: Scenario = async (system) => {
  const user = new User(system)
  await user.create('shop', 2)
  await user.awaitProgress(3)
  await user.change('shop', false)
  await user.awaitProgress()
  await user.delete('shop')
  await user.create('shop', 0)
  await user.change('shop', false)
  await user.awaitProgress()
}
