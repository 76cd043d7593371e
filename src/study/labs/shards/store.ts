/** The scenario's handle on a sharded store. It makes the clients' requests, and announces the configurations. */
import { codeOf } from '../../../base/errors.js'
import type { SequentialSpec, System } from '../../user-actors/types.js'
import { ask } from '../lab.js'
import { violation } from '../violation.js'

export const groups = ['g1', 'g2']
export const clients = ['c1', 'c2']

interface Config {
  readonly number: number
  readonly owners: Readonly<Record<string, string>>
}

export const firstConfig: Config = { number: 1, owners: { x: 'g1', y: 'g1', z: 'g2' } }

/** Parses an action such as "reads x" or "appends a to x". */
function operationOf(action: string): { readonly shard: string; readonly append?: string } {
  const append = /appends (\w)/.exec(action)?.[1]
  return { shard: action.slice(-1), ...(append && { append }) }
}

export const shardedTexts: SequentialSpec = {
  initial: { x: '', y: '', z: '' },
  apply(texts: Record<string, string>, action: string) {
    const { shard, append = '' } = operationOf(action)
    const output = texts[shard] + append
    return { state: { ...texts, [shard]: output }, output }
  },
}

const otherThan = (group: string | undefined): string => (group === 'g1' ? 'g2' : 'g1')

export class ShardedStore {
  readonly #system: System
  /** The last task of each queue. A client's requests form a queue, and so do an actor's configurations. */
  readonly #tails = new Map<string, Promise<unknown>>()
  #config = firstConfig

  constructor(system: System) {
    this.#system = system
  }

  request(client: string, action: string): Promise<unknown> {
    return this.#enqueue(client, () => this.#perform(client, `${client} ${action}`))
  }

  /** The search chooses one of the actions, and its time. */
  chosenRequest(client: string, actions: readonly string[]): Promise<unknown> {
    const options = actions.map((action) => `${client} ${action}`)
    return this.#enqueue(client, async () => this.#perform(client, await this.#system.choose(options, { withinMs: 300 })))
  }

  /** Gives each of the shards to the other group. The `late` actors learn of that `lateMs` later. */
  move(shards: readonly string[], late: readonly string[] = [], lateMs = 1_000): void {
    const { number, owners } = this.#config
    const moved = Object.fromEntries(shards.map((shard) => [shard, otherThan(owners[shard])]))
    const config = { number: number + 1, owners: { ...owners, ...moved } }
    this.#config = config
    const delay = late.length > 0 && this.#system.sleep(lateMs)
    for (const name of [...groups, ...clients])
      void this.#enqueue(`configure ${name}`, async () => {
        if (late.includes(name)) await delay
        await this.#configure(name, config)
      })
  }

  /** Resolves when every request has returned, and every actor has the last configuration. */
  idle(): Promise<unknown> {
    return Promise.all(this.#tails.values())
  }

  /**
   * Checks that a shard has really moved: its owner must serve it while the other group is cut off. The rules allow ten seconds for a move,
   * but a quick attempt comes first, which keeps most runs short.
   */
  async checkOwner(shard: string): Promise<void> {
    if (await this.#servesAlone(shard, 1_000)) return
    await this.idle()
    await this.#system.sleep(10_000)
    if (await this.#servesAlone(shard, 10_000)) return
    const owner = this.#config.owners[shard] as string
    throw violation(`Ownership: ${owner} has owned ${shard} for ten seconds, but cannot serve it alone`, [owner])
  }

  async #servesAlone(shard: string, withinMs: number): Promise<boolean> {
    const owner = this.#config.owners[shard] as string
    const heal = await this.#system.partition(otherThan(owner), [owner, ...clients])
    const served = await Promise.race([this.request('c2', `appends e to ${shard}`).then(() => true), this.#system.sleep(withinMs)])
    await heal()
    return served === true
  }

  #perform(client: string, action: string): Promise<unknown> {
    return this.#system.record(action, () => ask(this.#system, client, 'request', operationOf(action)))
  }

  async #configure(name: string, config: Config): Promise<void> {
    for (;;)
      try {
        await ask(this.#system, name, 'configure', config)
        return
      } catch (error) {
        const code = codeOf((error as Error).cause)
        if (code !== 'ActorDown' && code !== 'ActorNotRunning') throw error
        await this.#system.sleep(200)
      }
  }

  #enqueue(queue: string, task: () => Promise<unknown>): Promise<unknown> {
    const tail = (this.#tails.get(queue) ?? Promise.resolve()).then(task)
    this.#tails.set(queue, tail)
    return tail
  }
}
