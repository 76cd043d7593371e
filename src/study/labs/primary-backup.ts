/** The grader of docs/study/labs/primary-backup.md. Its scenario is the view service. */

import { supervisor } from '../user-actors/definition.js'
import type { FaultBudget, System } from '../user-actors/types.js'
import { retryAfterBurst } from './burst.js'
import { withDeadline } from './deadline.js'
import { runWithEchoes } from './echoes.js'
import { appendOnlyText, ask, castOnly, chosenRequests, defineLab, type Lab, type LabTest, outage, requests } from './lab.js'
import { longMs } from './long-wait.js'
import { withShortTimeouts } from './short-timeouts.js'
import { runWithStragglers } from './stragglers.js'

const servers = ['s1', 's2', 's3']
const clients = ['c1', 'c2']

/** Returns a function that runs each actor's tasks one after another. */
function queues(): (name: string, task: () => unknown) => Promise<unknown> {
  const tails = new Map<string, Promise<unknown>>()
  return (name, task) => {
    const tail = (tails.get(name) ?? Promise.resolve()).then(task)
    tails.set(name, tail)
    return tail
  }
}

/** Resolves when an actor may learn of a view. */
type Lateness = (name: string) => unknown

/** Returns a function that announces a view, and waits only for its primary. */
function viewService(system: System): (number: number, lateness?: Lateness) => Promise<unknown> {
  const inOrder = queues()
  return (number, lateness) => {
    const [primary = '', backup = null] = servers.slice(number - 1)
    const view = { number, primary, backup }
    const tell = (name: string) =>
      inOrder(name, async () => {
        if (lateness) await lateness(name)
        return name === primary ? ask(system, name, 'view', view) : system.actor(name).cast('view', view)
      })
    for (const name of [...servers, ...clients].filter((one) => one !== primary)) void tell(name)
    return tell(primary)
  }
}

interface Failover {
  /** The last view. */
  readonly views: number
  /** Whether the old primary really fails, or is only suspected. */
  readonly kills: boolean
  readonly burstChance?: number
}

/** A view ends as soon as an operation returns, or has no operation at all, because a later one could repair the backup. */
async function play(system: System, { views, kills, burstChance }: Failover): Promise<void> {
  const { random } = system
  const announce = viewService(system)
  const inOrder = queues()
  const c1 = (...works: string[]) => inOrder('c1', () => requests(system, 'c1', random.pick(works)))
  const c2 = (...works: string[]) => inOrder('c2', () => requests(system, 'c2', random.pick(works)))
  const race = () => Promise.race([c1('a', 'a', 'aa', '?'), c2('x', 'x', '?')])
  const both = () => Promise.all([c1('a', 'aa'), c2('x', 'x?')])
  const inTurn = () => c2('x').then(() => c1('?', '?', 'a'))
  const idle = async () => {}
  await announce(1)
  // The first seed draws a low number, and its counterexample should be short.
  if (burstChance && random.float() > 1 - burstChance) await retryAfterBurst(system, servers)
  // The clients still reach the primary, which must not give up on its backup.
  if (random.chance(0.15)) void outage(system, 's1', 's2')
  await random.pick([race, race, both, () => c1('ab')])()
  for (let number = 2; number <= views; number++) {
    const old = servers[number - 2] as string
    if (kills) await system.kill(old)
    if (random.chance(0.3)) void c1('b')
    const late = random.pick([[], [], ['c1'], [old, 'c1'], [old, 'c1'], ['s3']])
    const announced = announce(number, (name) => late.includes(name) && system.sleep(random.between(100, 500)))
    await Promise.all([announced, random.pick(number < views ? [idle, idle, race, race, inTurn] : [idle, race, inTurn])()])
  }
  await Promise.all([c1('?'), c2('?', '')])
}

/** Longer than a message can be held, so that any confirmation reaches the replaced primary while it still trusts its view. */
const splitMs = 1_200

/** A run in which the search chooses the operations, the end of each view, and when the actors learn of the next. */
class ChosenRun {
  readonly #system: System
  readonly #announce: ReturnType<typeof viewService>
  readonly #inOrder = queues()

  constructor(system: System) {
    this.#system = system
    this.#announce = viewService(system)
  }

  async short(): Promise<void> {
    await this.#announce(1)
    void this.#work('c2', 'x')
    await this.#split(2, splitMs)
    await this.#read('c2')
  }

  async long(): Promise<void> {
    const { random } = this.#system
    await this.#announce(1)
    await this.#work(random.pick(clients), random.pick(['', '', '', 'a', 'ab']))
    const views = random.pick([[2], [2], [2, 3], [3]])
    if (views[0] === 3) await this.#busyTransfer()
    for (const number of views) {
      void this.#work('c1', random.pick(['', '', 'a', 'aa']))
      void this.#work('c2', random.pick(['', 'x', 'x', 'xa']))
      await (random.chance(0.5) ? this.#split(number, random.chance(0.1) ? 3 * splitMs : splitMs) : this.#replace(number))
    }
    await Promise.all(clients.map((client) => this.#read(client)))
  }

  /** Some actors hear nothing from the servers, and get no view, for a long time. */
  async withLongOutage(): Promise<void> {
    const system = this.#system
    const { random } = system
    const deaf = random.pick([['c1'], ['s2'], ['s3'], ['s1', 'c1'], ['s1', 'c1']])
    await this.#announce(1)
    await this.#work('c2', 'x')
    // A client that is cut off with a server still hears from that one.
    const unheard = servers.filter((name) => !deaf.includes(name))
    const ended = system.sleep(longMs).then(await system.drop(unheard, deaf))
    void this.#muteClients()
    const first = this.#work('c1', random.pick(['', 'a']))
    if (random.chance(0.5)) await first
    for (const [i, old] of servers.slice(0, -1).entries()) {
      if (!deaf.includes(old)) await system.kill(old)
      await this.#announce(i + 2, (name) => deaf.includes(name) && ended)
      // An operation could repair the backup, so some views have none.
      if (random.chance(0.3)) continue
      await this.#inOrder('c2', () => requests(system, 'c2', 'y'))
      void this.#work('c1', 'b')
    }
    await Promise.all(clients.map((client) => this.#read(client)))
  }

  #work(client: string, letters: string): Promise<unknown> {
    return this.#inOrder(client, () => chosenRequests(this.#system, client, letters))
  }

  #read(client: string): Promise<unknown> {
    return this.#inOrder(client, () => requests(this.#system, client, '?'))
  }

  /** Loses most retries during a long outage. A primary may start a loop for each one, which would exceed the limit of steps. */
  async #muteClients(): Promise<void> {
    const system = this.#system
    await system.sleep(500)
    await system.sleep(longMs - 1_000).then(await system.drop(clients, servers))
  }

  /** The pause puts these options behind those of the clients, so that by default a view ends after its operations. */
  async #endOfView(...options: string[]): Promise<string> {
    await this.#system.sleep(0)
    return this.#system.choose(options, { withinMs: 500 })
  }

  /** The old primary and c1 stay in the old view for `ms`, while c2 changes the text in the new one. */
  async #split(number: number, ms: number): Promise<void> {
    const system = this.#system
    const old = servers[number - 2]
    await this.#endOfView(`view ${number} begins without ${old} and c1`)
    const told = system.sleep(ms)
    await Promise.all([
      this.#announce(number, (name) => (name === old || name === 'c1') && told),
      this.#inOrder('c2', () => requests(system, 'c2', 'y')).then(() =>
        this.#inOrder('c1', async () =>
          requests(system, 'c1', (await system.choose(['c1 reads', 'c1 appends b'])) === 'c1 reads' ? '?' : 'b'),
        ),
      ),
    ])
  }

  /** View 2 starts at rest, and both clients send to its primary while that transfers its state. */
  async #busyTransfer(): Promise<void> {
    const transferred = this.#announce(2)
    const letters = this.#system.random.pick(['m?', 'm?', 'mn', '?n'])
    for (const [i, client] of clients.entries()) void this.#inOrder(client, () => requests(this.#system, client, letters.charAt(i)))
    await transferred
  }

  async #replace(number: number): Promise<void> {
    const system = this.#system
    const old = servers[number - 2] as string
    const fails = `${old} fails`
    if ((await this.#endOfView(fails, `${old} is suspected`)) === fails) await system.kill(old)
    for (const client of clients) void this.#work(client, system.random.pick(['', 'n']))
    await this.#announce(number, (name) => system.choose([`${name} learns of view ${number}`], { withinMs: 500 }))
  }
}

const scripted = (failover: Failover) => (system: System) => play(system, failover)

const test = (
  name: string,
  search: Omit<LabTest, 'name' | 'system'>,
  faults: FaultBudget,
  scenario: (system: System) => unknown,
  deadlineMs?: number,
): LabTest => ({
  name,
  ...search,
  system: ({ client, server }) => ({
    root: supervisor({
      ...Object.fromEntries(servers.map((one) => [one, castOnly(server, { restart: 'temporary' })])),
      ...Object.fromEntries(clients.map((one) => [one, castOnly(withDeadline(client, 'request', deadlineMs))])),
    }),
    faults,
    linearizable: appendOnlyText,
    scenario,
  }),
})

export const primaryBackup: Lab = defineLab({
  name: 'primary-backup',
  title: 'Primary-backup replication',
  goal: 'Keep a service linearizable while its primary is replaced.',
  exports: ['client', 'server'],
  tests: [
    test(
      'one view on a lossy network',
      { points: 20, seeds: 30 },
      { drops: 3, duplicates: 2, delays: 1 },
      scripted({ views: 1, kills: false }),
    ),
    test(
      'the primary fails',
      { points: 15, seeds: 240, runner: runWithEchoes },
      { drops: 2, duplicates: 12 },
      scripted({ views: 2, kills: true }),
    ),
    test('two primaries fail in turn', { points: 15, seeds: 80 }, { drops: 2 }, scripted({ views: 3, kills: true, burstChance: 0.12 })),
    test('a replaced primary keeps running', { points: 15, seeds: 200 }, { delays: 1 }, scripted({ views: 3, kills: false })),
    test(
      'all faults',
      { points: 10, seeds: 150 },
      { drops: 2, duplicates: 2, reorders: 2, delays: 2, partitions: 1 },
      scripted({ views: 3, kills: false }),
    ),
    test(
      'any operation at any time',
      { points: 10, seeds: 1_000, runner: runWithStragglers },
      { drops: 1, duplicates: 20, reorders: 20, delays: 20 },
      (system) => new ChosenRun(system).long(),
    ),
    withShortTimeouts(test('a long outage', { points: 5, seeds: 80 }, {}, (system) => new ChosenRun(system).withLongOutage(), 30_000)),
    test(
      'systematic search of a short run',
      { points: 5, seeds: 1, systematic: { deviations: 2, steps: 250_000 } },
      { drops: 2, duplicates: 1, reorders: 4, delays: 2 },
      (system) => new ChosenRun(system).short(),
    ),
    test(
      'systematic search of longer runs',
      { points: 5, seeds: 40, systematic: { deviations: 1, steps: 15_000 } },
      { drops: 1, reorders: 10, delays: 2 },
      (system) => new ChosenRun(system).long(),
    ),
  ],
})
