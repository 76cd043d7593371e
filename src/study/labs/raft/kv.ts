/** The grader of docs/study/labs/raft-kv.md. */

import type { SequentialSpec } from '../../user-actors/types.js'
import { ask, defineLab, type Lab, type LabTest } from '../lab.js'
import { withShortTimeouts } from '../short-timeouts.js'
import { type Cluster, deadlineMs, without } from './cluster.js'
import { grantedVoteTest, oldHeartbeatsTest, refusedRequestsTest } from './election.js'
import { electionAttacks } from './election-attacks.js'
import { kvAttacks, leaderChange, type OperationType, operationTypes, putAgain, startOption } from './kv-attacks.js'
import { attackedLog, fourTermsTest, outdatedCandidateTest } from './log.js'
import { comeback, logAttacks } from './log-attacks.js'
import { everyPathOf, finish, sampling } from './runners.js'
import { raftSystem, type Setting } from './system.js'

const wordFor = (value = ''): string => (/^\w+$/.test(value) ? value : JSON.stringify(value))

/** An operation is recorded as "c1 append x a". Each returns the key's value after it. */
const keyValueStore: SequentialSpec = {
  initial: {},
  apply(values: Record<string, string>, operation: string) {
    const [, type, key = '', ...words] = operation.split(' ')
    const value = words[0]?.startsWith('"') ? JSON.parse(words.join(' ')) : (words[0] ?? '')
    const output = type === 'put' ? value : (values[key] ?? '') + value
    return { state: type === 'get' ? values : { ...values, [key]: output }, output }
  },
}

const letters = 'abcdefghijklmnopqrstuvwxyz'
const outageMs = 6_000

class Operations {
  readonly #cluster: Cluster
  readonly #values: ArrayLike<string>
  #writes = 0

  /** Writes take their values from `values` in turn. */
  constructor(cluster: Cluster, values: ArrayLike<string> = letters) {
    this.#cluster = cluster
    this.#values = values
  }

  perform(client: string, type: OperationType, key = 'x', timeoutMs = deadlineMs): Promise<unknown> {
    const { system } = this.#cluster
    const operation = { type, key, ...(type !== 'get' && { value: this.#values[this.#writes++ % this.#values.length] }) }
    const text = `${client} ${type} ${key}${type === 'get' ? '' : ` ${wordFor(operation.value)}`}`
    return system.record(text, () => ask(system, client, 'request', operation, timeoutMs))
  }

  /** Each client performs `count` operations, whose types and times the search chooses. */
  async concurrently(count: number, timeoutMs = deadlineMs): Promise<void> {
    const { system, clients } = this.#cluster
    const work = async (client: string): Promise<void> => {
      const types = system.random.shuffle(operationTypes)
      const options = types.map((type) => `${client} starts to ${type}`)
      for (let i = 0; i < count; i++) {
        const type = types[options.indexOf(await system.choose(options, { withinMs: 100 }))] as OperationType
        await this.perform(client, type, system.random.pick(['x', 'x', 'y']), timeoutMs)
      }
    }
    await Promise.all(clients.map(work))
  }

  async readAll(): Promise<void> {
    await Promise.all([this.perform('c1', 'get', 'x'), this.perform('c2', 'get', 'y')])
  }
}

/** Values that a solution might mistake for a missing value, a number or several fields. */
const awkwardValues = ['', '0', ' a,b:c|d;"e"/É\n']
const awkwardKeys = ['X', '0', 'x,x:x|x;x/x.x']

async function withAwkwardStrings(cluster: Cluster): Promise<void> {
  const work = async (client: string, i: number): Promise<void> => {
    const value = awkwardValues[i] as string
    const operations = new Operations(cluster, ['1', value, value])
    for (const type of ['get', 'put', 'append', 'put', 'get'] as const) await operations.perform(client, type, awkwardKeys[i])
  }
  await Promise.all(cluster.clients.map(work))
}

async function withoutFaults(cluster: Cluster): Promise<void> {
  // The values repeat, because a solution must not mistake two equal operations for a retry.
  const operations = new Operations(cluster, 'aab')
  await cluster.leader()
  await operations.concurrently(6)
  await withAwkwardStrings(cluster)
  await operations.readAll()
}

/** In the second half, one client gets no reply for seconds while the others go on. */
async function withLostMessages(cluster: Cluster): Promise<void> {
  const { system, servers, clients, actors } = cluster
  const operations = new Operations(cluster)
  await cluster.leader()
  const stopLosing = await system.drop(actors, actors, 0.15)
  await Promise.all([operations.concurrently(3, 2_000 + deadlineMs), system.sleep(2_000).then(stopLosing)])
  const heal = await system.drop(servers, 'c1')
  const unanswered = operations.perform('c1', 'append', 'x', outageMs + deadlineMs)
  const others = async (): Promise<void> => {
    for (let i = 0; i < 12; i++) await operations.perform(system.random.pick(without(clients, 'c1')), 'append')
  }
  await Promise.all([unanswered, others(), system.sleep(system.random.pick([1_000, outageMs])).then(heal)])
  await operations.readAll()
}

async function withFailovers(cluster: Cluster): Promise<void> {
  const { system, servers } = cluster
  const operations = new Operations(cluster)
  for (const isCrash of system.random.shuffle([true, false])) {
    const { leader } = await cluster.leader()
    const work = operations.concurrently(2, 200 + deadlineMs)
    await system.choose([isCrash ? 'all servers crash' : 'the leader is cut off'], { withinMs: 200 })
    await Promise.all([work, isCrash ? cluster.crash(servers) : cluster.withMajority(() => work.then(() => operations.readAll()), leader)])
  }
  await operations.readAll()
}

async function recovers(cluster: Cluster): Promise<void> {
  const operations = new Operations(cluster)
  const busy = new Map<string, Promise<unknown>>()
  const start = (type: OperationType, source = operations): void => {
    const idle = without(cluster.clients, ...busy.keys())
    if (idle.length === 0) return
    const client = cluster.system.random.pick(idle)
    const done = source.perform(client, type).then(() => busy.delete(client))
    // The `await` below rethrows a failure. This handler only prevents an unhandled rejection until then.
    done.catch(() => {})
    busy.set(client, done)
  }
  await cluster.obeyAdversary({
    ...Object.fromEntries(operationTypes.map((type) => [startOption(type), () => start(type)])),
    [startOption(putAgain)]: () => start('put', new Operations(cluster)),
  })
  await Promise.all(busy.values())
  await operations.perform('c1', 'get')
  // Check that the servers announce their leader, because the adversary relies on the announcements.
  await cluster.leader()
}

const on =
  (setting: Setting): LabTest['system'] =>
  ({ server, client }) => ({ ...raftSystem(setting, server, client), linearizable: keyValueStore })

const attacked = (servers: Setting['servers']) => on({ servers, hasAdversary: true, scenario: recovers })

export const raftKv: Lab = defineLab({
  name: 'raft-kv',
  title: 'Raft: a key-value store',
  goal: 'Build a linearizable key-value store on your replicated log.',
  exports: ['raft', 'server', 'client'],
  tests: [
    {
      name: 'the log is still safe',
      points: 5,
      ...sampling([...logAttacks, comeback, ...electionAttacks], 10, 20),
      system: attackedLog(5),
    },
    { ...fourTermsTest, points: 5 },
    { ...refusedRequestsTest, points: 1 },
    { ...oldHeartbeatsTest, points: 1 },
    { ...grantedVoteTest, points: 1 },
    { ...outdatedCandidateTest, points: 2 },
    { name: 'three clients', points: 10, seeds: 6, system: on({ servers: 3, scenario: withoutFaults }) },
    withShortTimeouts({ name: 'lost requests and replies', points: 15, seeds: 6, system: on({ servers: 3, scenario: withLostMessages }) }),
    { name: 'partitions and crashes', points: 15, seeds: 8, system: on({ servers: 5, scenario: withFailovers }) },
    {
      name: 'every change of leader',
      points: 15,
      ...everyPathOf(
        [...leaderChange, [finish]],
        'No failure in any planned combination of an unfinished operation, a new leader, and operations at both leaders.',
      ),
      system: attacked(3),
    },
    { name: 'short terms of three servers', points: 15, ...sampling(kvAttacks, 150), system: attacked(3) },
    { name: 'short terms of five servers', points: 15, ...sampling(kvAttacks, 70), system: attacked(5) },
  ],
})
