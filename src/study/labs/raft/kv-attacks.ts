/** Attempts to make a key-value store lose a write, repeat one, or return an old value. */
import type { Adversary } from './adversary.js'
import { without } from './cluster.js'
import { shortTerms } from './log-attacks.js'
import { noNoise } from './network.js'
import { anyPathOf, crashAll, type Move, nothing, type Plan } from './runners.js'

export const operationTypes = ['get', 'append', 'put'] as const
export type OperationType = (typeof operationTypes)[number]

/** Starts a put that repeats the value of the first write. Every other write has a new value. */
export const putAgain = 'put the first value again'
type Start = OperationType | typeof putAgain

export const startOption = (type: Start): string => `an idle client starts to ${type}`

/** A client may try the servers in random order, or one of them several times. */
const retriesMax = 15

const busyClients = ({ network, servers }: Adversary): string[] =>
  without(network.run.actors, ...servers).filter((name) => network.run.actor(name).isBusy)

/** Times a client out until it tries this server, and delivers only that request. */
async function direct(adversary: Adversary, client: string, server: string): Promise<void> {
  const { network } = adversary
  for (let i = 0; i < retriesMax && adversary.link(client, server).length === 0; i++) await network.timeOut(client)
  await network.deliverAll(adversary.link(client, server))
  await network.withhold(({ from }) => from === client)
}

/** Starts an operation at an idle client, and steers its request to `server`. Resolves with the client, or undefined if all are busy. */
async function start(adversary: Adversary, type: Start, server: string): Promise<string | undefined> {
  const before = busyClients(adversary)
  await adversary.network.choose(startOption(type))
  const [client] = without(busyClients(adversary), ...before)
  if (client) await direct(adversary, client, server)
  return client
}

const deliverReplies: Move = ({ network, servers }) => network.deliverAll(network.fresh(({ to }) => !servers.includes(to)))

/** Lets a leader work with some followers until it replies to a client. */
async function serve(adversary: Adversary, client: string | undefined, leader: string, followers: readonly string[]): Promise<void> {
  if (client) await adversary.replicateUntil(leader, followers, () => adversary.link(leader, client).length > 0)
}

async function perform(adversary: Adversary, type: Start, leader: string, followers: readonly string[]): Promise<void> {
  await serve(adversary, await start(adversary, type, leader), leader, followers)
  await deliverReplies(adversary)
}

/** s1 leads the first term, and s2 the second. Their majorities share only s2. */
const oldFollowers = ({ servers, minority }: Adversary): string[] => servers.slice(1, minority + 1)
const newFollowers = ({ servers, minority }: Adversary): string[] => servers.slice(minority + 1)

const firstWrite: Move = async (adversary) => {
  await adversary.elect('s1', oldFollowers(adversary))
  await perform(adversary, 'append', 's1', oldFollowers(adversary))
}

/**
 * Three ways to leave an operation at s1 unfinished:
 * - The request reaches only the leader.
 * - The followers receive it, but their acknowledgements are kept back.
 * - It completes, but the reply to the client is kept back, along with copies of the messages between the servers.
 */
const unfinished = (type: Start): Move[] => [
  (adversary) => start(adversary, type, 's1'),
  async (adversary) => {
    await start(adversary, type, 's1')
    await adversary.holdReplies('s1', oldFollowers(adversary))
  },
  async (adversary) => {
    const client = await start(adversary, type, 's1')
    await adversary.network.withNoise({ ...noNoise, copy: 1 }, () => serve(adversary, client, 's1', oldFollowers(adversary)))
    adversary.network.hold(adversary.network.fresh(({ to }) => to === client))
  },
]

const retryAtNewLeader: Move = async (adversary) => {
  const [client] = busyClients(adversary)
  if (!client) return false
  await direct(adversary, client, 's2')
  await serve(adversary, client, 's2', newFollowers(adversary))
  return deliverReplies(adversary)
}

const atNewLeader =
  (type: Start): Move =>
  (adversary) =>
    perform(adversary, type, 's2', newFollowers(adversary))

/**
 * The deposed leader s1 receives a new request, and the retries of all unfinished requests. It then receives the messages that were kept
 * back, the replies of its remaining followers, and finally the new leader's log.
 */
const atOldLeader =
  (type: Start): Move =>
  async (adversary) => {
    const client = await start(adversary, type, 's1')
    for (const other of without(busyClients(adversary), client)) await direct(adversary, other, 's1')
    for (const receiver of ['s1', client ?? '']) await adversary.release(receiver)
    for (let i = 0; i < 2; i++) await adversary.replicate('s1', without(oldFollowers(adversary), 's2'))
    await deliverReplies(adversary)
    await adversary.replicate('s2', ['s1'])
    await deliverReplies(adversary)
  }

const lastActs: readonly Move[] = [
  nothing,
  (adversary) => adversary.holdReplies('s1', oldFollowers(adversary)),
  ...operationTypes.flatMap(unfinished),
]
const electSuccessor: Move = (adversary) => adversary.elect('s2', newFollowers(adversary))

const staleRead: Plan = [[firstWrite], lastActs, [electSuccessor], [atNewLeader('append')], [atOldLeader('get')]]

export const leaderChange: Plan = [
  [firstWrite],
  lastActs,
  [nothing, crashAll],
  [electSuccessor],
  [retryAtNewLeader, atNewLeader('get'), atNewLeader('append')],
  [nothing, retryAtNewLeader, atNewLeader('append')],
  [atOldLeader('get'), atOldLeader('append'), atOldLeader(putAgain)],
]

async function startOrRetry(adversary: Adversary, server: string): Promise<void> {
  const { random } = adversary
  const retrying = busyClients(adversary)[random.below(3)]
  if (retrying) await direct(adversary, retrying, server)
  else await start(adversary, random.pick(['get', 'get', 'append', 'append', 'put', putAgain]), server)
}

const deliverMostReplies: Move = async ({ network, random, servers }) => {
  await network.deliverAll(network.fresh(({ to }) => !servers.includes(to) && random.chance(0.7)))
  await network.withhold(({ to }) => !servers.includes(to))
}

/** Copies of requests and replies arrive after later operations, and at times after a restart. */
async function lateCopies(adversary: Adversary): Promise<void> {
  const { network, random, servers } = adversary
  const followers = oldFollowers(adversary)
  network.noise = noNoise
  await adversary.elect('s1', followers)
  for (let i = random.between(3, 8); i > 0; i--) {
    const client = await network.withNoise({ ...noNoise, copy: 0.7 }, () => start(adversary, random.pick(operationTypes), 's1'))
    await network.deliverAll(network.old(() => random.chance(0.2)))
    await serve(adversary, client, 's1', followers)
    network.hold(network.fresh(({ to }) => !servers.includes(to) && random.chance(0.2)))
    await deliverReplies(adversary)
    if (random.chance(0.1)) await adversary.elect('s1', followers)
  }
}

const changingLeaders = shortTerms({ submit: startOrRetry, afterAction: deliverMostReplies })

export const kvAttacks: readonly Move[] = [changingLeaders, changingLeaders, anyPathOf(leaderChange), anyPathOf(staleRead), lateCopies]
