/**
 * Injects every fault type that threads support into a live cluster, checks its effect, and checks that healing ends it. The table below
 * must list exactly the catalog's types.
 */
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import t, { type Test } from 'tap'
import { internals } from '../../src/cluster/threads/cluster.js'
import { isUp } from '../../src/cluster/threads/handle/actor-info.js'
import { faultTypes as allTypes, type FaultType, faultCatalog } from '../../src/faults/catalog.js'
import type { Cluster } from '../../src/library/index.js'
import { type Answer, type Api, apiOf, startCluster, until } from '../support/cluster.js'

t.setTimeout(290_000)

const configMaps = '/api/v1/namespaces/default/configmaps'
const agent = { 'user-agent': 'tester' }
const mine = { userAgent: 'tester' }
const silentMs = 250
const dayMs = 86_400_000

interface Bench {
  readonly t: Test
  readonly cluster: Cluster
  readonly api: Api
  /** Creates a ConfigMap as 'tester'. Returns the response, or the error message if there is none. */
  write(name?: string): Promise<Answer | string>
  names(query?: string): Promise<string[]>
  /** Injects a fault. heal() resolves with its hit count. hits() is the last count reported: 0, 1, 2, 4, 8 and so on. */
  inject(fault: object): Promise<{ heal(): Promise<number>; hits(): number }>
  incarnation(name: string): Promise<number>
  lastExit(name: string): Promise<string>
  /** Waits until the actor runs as a later incarnation. */
  runsAgain(name: string, after: number): Promise<void>
  /** Kills the actor and waits for its restart, which resets any time that its clock has gained. */
  restart(name: string): Promise<void>
  follower(): Promise<string>
  leader(): Promise<string>
  /** Creates an object, and returns how many milliseconds its creationTimestamp lies in the past. */
  madeAgo(): Promise<number>
}

/** Reports whether the work is still pending after `silentMs`. */
async function isSilent(work: Promise<unknown>): Promise<boolean> {
  const silence = Symbol('silence')
  return (await Promise.race([work, new Promise((resolve) => setTimeout(resolve, silentMs, silence))])) === silence
}

async function msOf(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await work()
  return performance.now() - began
}

interface Watched {
  readonly events: { readonly type: string; readonly name: string }[]
  readonly ended: Promise<void>
  end(): void
}

function watch(api: Api, query = ''): Promise<Watched> {
  return new Promise((resolve, reject) => {
    const url = new URL(`${configMaps}?watch=1${query}`, api.server)
    const outgoing = request(url, { ...api.tls, headers: agent }, (response: IncomingMessage) => {
      const events: { type: string; name: string }[] = []
      let rest = ''
      response.setEncoding('utf8').on('data', (chunk: string) => {
        const lines = (rest + chunk).split('\n')
        rest = lines.pop() ?? ''
        for (const line of lines) {
          const { type, object } = JSON.parse(line) as { type: string; object: { code?: number; metadata?: { name?: string } } }
          events.push({ type: type === 'ERROR' ? `ERROR ${object.code}` : type, name: object.metadata?.name ?? '' })
        }
      })
      const ended = new Promise<void>((over) => response.once('close', over).on('error', () => {}))
      resolve({ events, ended, end: () => outgoing.destroy() })
    })
    outgoing.once('error', reject).end()
  })
}

/** Tests a fault that ends an actor, with the expected exit reason. */
const fatalFault = (fault: object, why: RegExp) => async (b: Bench) => {
  const before = await b.incarnation('job-controller')
  await b.inject({ ...fault, actors: 'job-controller' })
  await b.runsAgain('job-controller', before)
  b.t.match(await b.lastExit('job-controller'), why)
}

/** Tests a fault on the casts between replicas. Writes must still succeed. */
const castFault = (fault: object) => async (b: Bench) => {
  const { heal } = await b.inject({ ...fault, from: 'store-replica', to: 'store-replica' })
  for (let i = 0; i < 10; i++) await until('a write arrives', async () => typeof (await b.write()) !== 'string')
  b.t.ok((await heal()) > 0, 'it acted')
}

/** Tests a fault that corrupts a follower's writes. With `rejoins`, the replica must discard its files and rejoin as a new member. */
const corruptingFault = (type: FaultType, victim: string, rejoins: boolean) => async (b: Bench) => {
  const before = await b.incarnation(victim)
  const memberId = async () => (await b.cluster.store.members()).find(({ name }) => name === victim)?.id
  const member = await memberId()
  const { heal, hits } = await b.inject({ type, actors: victim })
  // A write needs only a majority, so the victim can lag behind.
  await until('the victim has made 8 appends', () => b.write().then(() => hits() >= 8))
  b.t.ok((await heal()) > 0, 'it acted')
  await b.cluster.kill(victim).catch(() => {})
  await until('it starts again', async () => (await b.incarnation(victim)) > before)
  if (rejoins) await until('somebody else stands in its place', async () => ![undefined, member].includes(await memberId()))
}

const live: Readonly<Record<FaultType, (b: Bench) => Promise<void>>> = {
  kill: fatalFault({ type: 'kill' }, /^killed/),
  hang: fatalFault({ type: 'hang' }, /^hung/),
  'out-of-memory': fatalFault({ type: 'out-of-memory' }, /^out-of-memory/),
  async 'restart-storm'(b) {
    const before = await b.incarnation('job-controller')
    await b.inject({ type: 'restart-storm', actors: 'job-controller', kills: 3, everyMs: 1 })
    await b.runsAgain('job-controller', before + 2)
  },
  async pause(b) {
    const { heal } = await b.inject({ type: 'pause', actors: 'apiserver' })
    const pending = b.write()
    b.t.ok(await isSilent(pending), 'it says nothing')
    await heal()
    b.t.match(await pending, { status: 201 }, 'then it answers')
  },
  async slow(b) {
    const { heal } = await b.inject({ type: 'slow', actors: 'store-*', perMessageMs: 60 })
    b.t.ok((await msOf(() => b.write())) >= 60)
    b.t.ok((await heal()) > 0)
  },
  async delay(b) {
    const { heal } = await b.inject({ type: 'delay', from: 'store-replica', to: 'store-replica', delayMs: 60 })
    b.t.ok((await msOf(() => b.write())) >= 60, 'a majority is that far away')
    b.t.ok((await heal()) > 0)
  },
  reorder: castFault({ type: 'reorder', windowMs: 20 }),
  drop: castFault({ type: 'drop', probability: 0.3 }),
  duplicate: castFault({ type: 'duplicate' }),
  async clog(b) {
    const { heal } = await b.inject({ type: 'clog', from: 'apiserver', to: 'store-*' })
    const pending = b.write()
    b.t.ok(await isSilent(pending), 'nothing arrives')
    await heal()
    b.t.match(await pending, { status: 201 }, 'all of it arrives')
  },
  async partition(b) {
    const alone = await b.leader()
    const others = (await b.cluster.actors()).filter(({ role, name }) => role === 'store-replica' && name !== alone).map(({ name }) => name)
    const { heal } = await b.inject({ type: 'partition', a: alone, b: others })
    const next = await until('the others have a leader of their own', async () => {
      const actors = await b.cluster.actors()
      return actors.find(({ name, details }) => others.includes(name) && (details as { role?: string } | undefined)?.role === 'leader')
        ?.name
    })
    b.t.not(next, alone)
    await heal()
    await until('the old one follows', async () => {
      const old = (await b.cluster.actors()).find(({ name }) => name === alone)
      return (old?.details as { role?: string } | undefined)?.role === 'follower'
    })
  },
  async 'api-error'(b) {
    const { heal } = await b.inject({ type: 'api-error', requests: { ...mine, verb: 'create' }, code: 429 })
    b.t.match(await b.write('refused'), { status: 429, body: { reason: 'TooManyRequests' } })
    b.t.equal(await heal(), 1)
    b.t.match(await b.write('refused'), { status: 201 }, 'nothing was done')
  },
  async 'api-latency'(b) {
    const { heal } = await b.inject({ type: 'api-latency', requests: mine, delayMs: 150 })
    b.t.ok((await msOf(() => b.write())) >= 149)
    await heal()
  },
  async 'api-response-lost'(b) {
    const { heal } = await b.inject({ type: 'api-response-lost', requests: { ...mine, verb: 'create' } })
    b.t.type(await b.write('lost'), 'string')
    await heal()
    b.t.match(await b.write('lost'), { status: 409, body: { reason: 'AlreadyExists' } }, 'it was carried out')
  },
  async 'api-applied-twice'(b) {
    const { heal } = await b.inject({ type: 'api-applied-twice', requests: { ...mine, verb: 'create' } })
    b.t.match(await b.write(), { status: 409 })
    await heal()
    b.t.match(await b.write(), { status: 201 })
  },
  async 'api-watch-cut'(b) {
    const open = await watch(b.api)
    const { heal } = await b.inject({ type: 'api-watch-cut', requests: mine })
    await open.ended
    b.t.equal(await heal(), 1)
  },
  async 'api-bookmark-withheld'(b) {
    const { heal, hits } = await b.inject({ type: 'api-bookmark-withheld', requests: mine })
    // Watch from a resourceVersion, because the bookmark that ends the initial events is never withheld.
    const { metadata } = (await b.api.request('GET', configMaps)).body as { metadata: { resourceVersion: string } }
    // Bookmarks are sent once a minute, so speed up the API server's clock.
    const drift = await b.inject({ type: 'clock-drift', actors: 'apiserver', rate: 100 })
    const open = await watch(b.api, `&allowWatchBookmarks=true&resourceVersion=${metadata.resourceVersion}`)
    const bookmarks = () => open.events.filter(({ type }) => type === 'BOOKMARK').length
    await until('two bookmarks were due', () => hits() >= 2)
    const before = bookmarks()
    b.t.ok((await heal()) > 0, 'it acted')
    b.t.equal(before, 0, 'none was told')
    await until('a bookmark', () => bookmarks() > 0)
    open.end()
    await drift.heal()
    await b.restart('apiserver')
  },
  async 'view-frozen'(b) {
    const { heal } = await b.inject({ type: 'view-frozen', requests: mine, scope: 'all' })
    await b.write('unseen')
    b.t.notOk((await b.names()).includes('unseen'))
    await heal()
    b.t.ok((await b.names()).includes('unseen'))
  },
  async 'view-lagging'(b) {
    const { heal } = await b.inject({ type: 'view-lagging', requests: mine, lagMs: '10m', scope: 'all' })
    await b.write('late')
    b.t.notOk((await b.names()).includes('late'))
    await heal()
    b.t.ok((await b.names()).includes('late'))
  },
  async 'view-hidden'(b) {
    const { heal } = await b
      .inject({ type: 'view-hidden', requests: { ...mine, name: '*' }, events: ['ADDED'] })
      .catch(() => b.inject({ type: 'view-hidden', requests: mine, events: ['ADDED'] }))
    const from = (await b.api.request('GET', configMaps, undefined, agent)).body.metadata.resourceVersion
    const open = await watch(b.api, `&resourceVersion=${from}`)
    await b.write('hidden')
    await b.api.request('DELETE', `${configMaps}/hidden`, undefined, agent)
    await until('the watch tells the deletion', () => open.events.some(({ name }) => name === 'hidden'))
    b.t.same(
      open.events.filter(({ name }) => name === 'hidden').map(({ type }) => type),
      ['DELETED'],
    )
    open.end()
    b.t.ok((await heal()) > 0)
  },
  async 'view-past'(b) {
    await b.write()
    const { heal } = await b.inject({ type: 'view-past', requests: mine, revisions: 5 })
    await b.write('future')
    b.t.notOk((await b.names()).includes('future'))
    await heal()
    b.t.ok((await b.names()).includes('future'))
  },
  async 'disk-lost-fsync'(b) {
    const victim = await b.follower()
    const { heal } = await b.inject({ type: 'disk-lost-fsync', actors: victim })
    for (let i = 0; i < 3; i++) await b.write(`kept-${i}`)
    const before = await b.incarnation(victim)
    await b.cluster.kill(victim)
    await b.runsAgain(victim, before)
    await heal()
    b.t.ok((await b.names()).includes('kept-2'), 'the others have it')
  },
  async 'disk-torn-write'(b) {
    const victim = await b.follower()
    const before = await b.incarnation(victim)
    const { heal } = await b.inject({ type: 'disk-torn-write', actors: victim })
    await until('it dies of it', async () => {
      await b.write()
      return (await b.incarnation(victim)) > before || /^crashed/.test(await b.lastExit(victim))
    })
    await heal()
    await b.runsAgain(victim, before)
  },
  'disk-bit-flip': corruptingFault('disk-bit-flip', 'store-4', true),
  'disk-misdirected-write': corruptingFault('disk-misdirected-write', 'store-5', false),
  async 'disk-full'(b) {
    const victim = await b.follower()
    const before = await b.incarnation(victim)
    const { heal } = await b.inject({ type: 'disk-full', actors: victim })
    await until('it dies of it', async () => {
      await b.write()
      return /no space/.test(await b.lastExit(victim))
    })
    await heal()
    await b.runsAgain(victim, before)
  },
  async 'disk-slow'(b) {
    const { heal } = await b.inject({ type: 'disk-slow', actors: 'store-*', delayMs: 100, calls: ['sync'] })
    b.t.ok((await msOf(() => b.write())) >= 99)
    b.t.ok((await heal()) > 0)
  },
  async 'clock-skew'(b) {
    const { heal } = await b.inject({ type: 'clock-skew', actors: 'apiserver', offsetMs: '-24h' })
    b.t.ok(Math.abs((await b.madeAgo()) - dayMs) < 60_000, 'made yesterday')
    await heal()
    b.t.ok(Math.abs(await b.madeAgo()) < 60_000, 'made now')
  },
  async 'clock-jump'(b) {
    await b.inject({ type: 'clock-jump', actors: 'apiserver', byMs: '2h' })
    b.t.ok(Math.abs((await b.madeAgo()) + 7_200_000) < 60_000, 'made two hours from now')
    await b.restart('apiserver')
    await until('it is now again', async () => Math.abs(await b.madeAgo()) < 60_000)
  },
  async 'clock-drift'(b) {
    const { heal } = await b.inject({ type: 'clock-drift', actors: 'apiserver', rate: 100 })
    await until('it has gained a minute', async () => (await b.madeAgo()) < -60_000)
    await heal()
    await b.restart('apiserver')
  },
}

/** Pod and node faults are tested in pods.test.ts and oci-cases.ts. Disk corruption runs last, because its victim may not recover. */
const faultTypes = allTypes.filter((type) => !['pod', 'node', 'operation'].includes(faultCatalog[type].layer))
const lastKinds: readonly FaultType[] = ['disk-bit-flip', 'disk-misdirected-write']

t.test('every fault type works on live threads', async (t) => {
  t.same(Object.keys(live).sort(), [...faultTypes].sort(), 'every fault type has a test')
  const cluster = await startCluster(t, { nodes: 1, replicas: 5, runtime: 'sim', seed: 'kinds' })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  let written = 0
  const hits = new Map<string, number>()
  internals.get(cluster)?.host.onFaultHit(({ id, count }) => hits.set(id, count))
  const actor = async (name: string) => (await cluster.actors()).find((one) => one.name === name)
  const withRole = (role: string) =>
    until(`a ${role}`, async () => {
      const replicas = (await cluster.actors()).filter(({ name }) => ['store-1', 'store-2', 'store-3'].includes(name))
      return replicas.find(({ details }) => (details as { role?: string } | undefined)?.role === role)?.name
    })
  const write = (name = `written-${++written}`): Promise<Answer | string> =>
    api.request('POST', configMaps, { metadata: { name } }, agent).catch((error: Error) => error.message)
  const incarnation = async (name: string) => (await actor(name))?.incarnation ?? 0
  const runsAgain = async (name: string, after: number) =>
    void (await until(`${name} runs again`, async () => {
      const now = await actor(name)
      return isUp(now?.state) && now.incarnation > after
    }))
  const benchOf = (t: Test): Bench => ({
    t,
    cluster,
    api,
    write,
    names: async (query = '') =>
      ((await api.request('GET', `${configMaps}${query}`, undefined, agent)).body.items as { metadata: { name: string } }[]).map(
        ({ metadata }) => metadata.name,
      ),
    async inject(fault) {
      const { id } = await cluster.chaos.inject(fault)
      return { heal: () => cluster.chaos.heal(id), hits: () => hits.get(id) ?? 0 }
    },
    incarnation,
    lastExit: async (name) => (await actor(name))?.lastExit ?? '',
    runsAgain,
    async restart(name) {
      const before = await incarnation(name)
      await cluster.kill(name)
      await runsAgain(name, before)
      await until('it answers', async () => typeof (await write()) !== 'string')
    },
    follower: () => withRole('follower'),
    leader: async () =>
      until(
        'a leader',
        async () => (await cluster.actors()).find(({ details }) => (details as { role?: string } | undefined)?.role === 'leader')?.name,
      ),
    async madeAgo() {
      const answer = await write()
      if (typeof answer === 'string') throw new Error(answer)
      return Date.now() - Date.parse(answer.body.metadata.creationTimestamp)
    },
  })
  const kinds = faultTypes.filter((type) => faultCatalog[type].stages.includes('threads'))
  for (const type of [...kinds.filter((kind) => !lastKinds.includes(kind)), ...lastKinds])
    await t.test(type, async (t) => {
      await live[type](benchOf(t))
      await until('a write is acknowledged afterwards', async () => {
        const answer = await write()
        return typeof answer !== 'string' && answer.status === 201
      })
    })
})
