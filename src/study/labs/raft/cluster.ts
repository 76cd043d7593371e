/** The operations that the Raft labs' scenarios perform on the student's servers: partitions, crashes and status queries. */
import type { Heal, System } from '../../user-actors/types.js'
import { violation } from '../violation.js'
import type { Copies, Copy, Muting } from './copies.js'
import type { Leadership } from './observer.js'

/** What a server has reported since its last start. */
export interface Status {
  readonly announced: Leadership | undefined
  readonly applied: readonly unknown[]
}

/**
 * Text for a failure of the Progress rule: `what` the scenario did to hinder progress, the `rule` by which a correct server overcomes that,
 * and `advice` for the student.
 */
export interface Obstacle {
  readonly what: string
  readonly rule: string
  readonly advice: string
}

/** The option of choose() with which an adversary ends the phase of faults. */
export const faultsEnd = 'the faults end'
export const deadlineMs = 10_000
const pollMs = 350
/** Without latency, no vote would be split, and a client that retries at once would keep time from passing. */
const latencyMs = 10

export const isServer = (name: string): boolean => /^s\d$/.test(name)

export const without = (names: readonly string[], ...others: readonly (string | undefined)[]): string[] =>
  names.filter((name) => !others.includes(name))

/** Returns the first server's leader and term, if that leader is in the group and every server's last announcement has the same term. */
export function commonLeader(group: readonly string[], statuses: readonly Status[]): Leadership | undefined {
  const first = statuses[0]?.announced
  return first && group.includes(first.leader) && statuses.every(({ announced }) => announced?.term === first.term) ? first : undefined
}

function describe({ announced, applied }: Status): string {
  const leader = announced ? `${announced.leader} for term ${announced.term}` : 'no leader'
  return `announced ${leader}${applied.length > 0 ? ` and applied ${applied.join(', ')}` : ''}`
}

export class Cluster {
  readonly system: System
  readonly servers: readonly string[]
  readonly clients: readonly string[]
  readonly actors: readonly string[]

  constructor(system: System, servers: readonly string[], clients: readonly string[]) {
    this.system = system
    this.servers = servers
    this.clients = clients
    this.actors = [...servers, ...clients]
  }

  addLatency(): Promise<unknown> {
    return this.system.delay(this.actors, this.actors, latencyMs)
  }

  /** Performs the options that the adversary chooses, until it ends the faults. */
  async obeyAdversary(options: Readonly<Record<string, () => unknown>>): Promise<void> {
    const next = () => this.system.choose([faultsEnd, ...Object.keys(options)])
    for (let option = await next(); option !== faultsEnd; option = await next()) options[option]?.()
    for (const name of this.actors) this.system.actor(name).cast('grader-start-clock')
    await this.addLatency()
  }

  /** Stops all actors. Their heartbeats would otherwise go on long after the verdict is known. */
  stop(): void {
    for (const name of this.actors) this.system.actor(name).cast('grader-stop')
  }

  /** Cuts some servers off from the others. Clients still reach all of them. */
  isolate(group: readonly string[]): Promise<Heal> {
    return this.system.partition(group, without(this.servers, ...group))
  }

  /** Cuts off the largest possible minority, and calls `use` with the remaining majority. The minority is random, but includes `victim`. */
  async withMajority(use: (group: readonly string[]) => Promise<unknown>, victim?: string): Promise<void> {
    const group = this.system.random.shuffle(without(this.servers, victim)).slice(0, (this.servers.length + 1) / 2)
    const heal = await this.isolate(group.sort())
    await use(group)
    await heal()
  }

  /** Crashes the servers, and resolves when they have restarted. */
  async crash(group: readonly string[]): Promise<void> {
    for (const name of group) await this.system.kill(name)
    await this.system.sleep(1)
  }

  statuses(group: readonly string[]): Promise<Status[]> {
    return Promise.all(group.map((name) => this.#inspect<Status>(name, 'grader-status')))
  }

  /** The number of messages that the servers have sent since they started. */
  async messages(): Promise<number> {
    const counts = await Promise.all(this.servers.map((name) => this.#inspect<number>(name, 'grader-count')))
    return counts.reduce((sum, count) => sum + count)
  }

  /** Returns the messages that a server has last sent. Like repeat() and mute(), this needs the setting `keepsCopies`. */
  copiesOf(name: string): Promise<Copies> {
    return this.#inspect(name, 'grader-copies')
  }

  repeat(copies: readonly Copy[]): void {
    for (const name of new Set(copies.map(({ from }) => from)))
      this.system.actor(name).cast(
        'grader-repeat',
        copies.filter(({ from }) => from === name),
      )
  }

  /** Drops a server's new messages. repeat() can still send copies of its old ones. */
  mute(name: string, when: Muting): Promise<void> {
    return this.#inspect(name, 'grader-mute', when)
  }

  /**
   * Polls a group until `check` returns a truthy value, and returns that value. After the deadline, it throws a violation that reads "s1,
   * s2 did not <goal>".
   */
  async until<T>(
    group: readonly string[],
    goal: string,
    check: (statuses: Status[]) => T | Promise<T>,
    obstacle?: Obstacle,
  ): Promise<NonNullable<T>> {
    for (let waitedMs = 0; ; waitedMs += pollMs) {
      const statuses = await this.statuses(group)
      const result = await check(statuses)
      if (result) return result
      if (waitedMs >= deadlineMs) {
        const lines = [...(obstacle ? [obstacle.advice] : []), ...statuses.map((status, i) => `${group[i]} ${describe(status)}`)]
        const [rule, cause] = obstacle ? [`Progress and ${obstacle.rule}`, `, while ${obstacle.what}`] : ['Progress', '']
        const headline = `${rule}: ${group.join(', ')} did not ${goal} within ${deadlineMs / 1000} virtual seconds${cause}`
        throw violation([headline, ...lines].join('\n  '), group)
      }
      await this.system.sleep(pollMs)
    }
  }

  leader(group: readonly string[] = this.servers): Promise<Leadership> {
    return this.until(group, 'agree on a leader among them', (statuses) => commonLeader(group, statuses))
  }

  /** The leader, once any election that was under way has ended. */
  async stableLeader(): Promise<Leadership> {
    await this.leader()
    await this.system.sleep(1_000)
    return this.leader()
  }

  /** Calls one of the grader's handlers on a server. The error does not name the handler, because the student did not write it. */
  async #inspect<T>(name: string, method: string, message?: unknown): Promise<T> {
    try {
      return (await this.system.actor(name).call(method, message, { timeoutMs: 60_000 })) as T
    } catch (cause) {
      throw violation(`Progress: ${name} does not handle messages. Its function must return its handlers, and not call stop()`, [name], {
        cause,
      })
    }
  }
}
