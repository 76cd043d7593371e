/**
 * Runs the resource handlers over three real store replicas in the simulator while replicas are killed and restarted. Acknowledged writes
 * must survive, no write may be applied twice, and a watch must report every write in order.
 */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { createRandom } from '../../../src/base/random.js'
import { ApiError } from '../../../src/kubernetes/api/meta/status.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import type { ApiCall, HandlerResult } from '../../../src/kubernetes/apiserver/pipeline/request.js'
import { requestInfo, resolve } from '../../../src/kubernetes/apiserver/pipeline/router.js'
import { createResources } from '../../../src/kubernetes/apiserver/resource/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { type StoreHarness, withStore } from '../../support/store-harness.js'

const configMaps = '/api/v1/namespaces/default/configmaps'
const registry = builtinRegistry()

function client({ context, client: store }: StoreHarness) {
  const resources = createResources({ context, store, registry, settings: { freeze: true } })
  const call = (method: string, url: string, body?: unknown, signal = new AbortController().signal): ApiCall => {
    const [path = '', text = ''] = url.split('?')
    const query = new URLSearchParams(text)
    const bytes = body === undefined ? new Uint8Array() : new TextEncoder().encode(JSON.stringify(body))
    const target = resolve(requestInfo(method, path, query), method, registry)
    if (!target) throw new Error(`${path} is nowhere`)
    const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}
    const user = { name: 'system:admin', groups: ['system:masters'] }
    return { target, method, path, query, headers, body: bytes, user, signal, warnings: new Set(), upgradable: false }
  }
  return {
    resources,
    open: (url: string) => resources.handler(call('GET', url)),
    async ask(method: string, url: string, body?: unknown): Promise<{ code: number; body: Loose }> {
      try {
        const handled: HandlerResult = await resources.handler(call(method, url, body))
        if (handled.type === 'object') return { code: handled.code, body: JSON.parse(handled.served.json()) }
        if (handled.type === 'list') return { code: 200, body: handled.items.map((item) => JSON.parse(item.json())) }
        return { code: 200, body: undefined }
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        return { code: error.status.code ?? 0, body: error.status }
      }
    },
  }
}

for (const seed of [1, 2, 3])
  t.test(`writers lose nothing while replicas die (seed ${seed})`, async (t) => {
    const { result } = await withStore({ seed, virtualMs: 1_200_000 }, async (harness) => {
      const { resources, ask, open } = client(harness)
      await resources.start()
      const made = await ask('POST', configMaps, { metadata: { name: 'counter' }, data: { n: '0' } })
      const watched: [string, string][] = []
      const handled = await open(`${configMaps}?watch=1&resourceVersion=${made.body.metadata.resourceVersion}`)
      if (handled.type === 'watch')
        void (async () => {
          for await (const batch of handled.events)
            for (const { type, served } of batch) watched.push([type, served.object.metadata.resourceVersion ?? ''])
        })()
      let running = true
      const chaos = (async () => {
        const random = createRandom(`chaos/${seed}`)
        while (running) {
          await sleep(harness.clock, random.between(100, 1000))
          const victim = random.pick(harness.names)
          if (!harness.running().includes(victim)) continue
          harness.kill(victim, random.chance(0.5))
          await sleep(harness.clock, random.between(100, 800))
          await harness.start(victim)
        }
      })()
      const counts = { done: 0, unknown: 0 }
      const work = async (worker: number): Promise<void> => {
        const random = createRandom(`worker/${seed}/${worker}`)
        for (let i = 0; i < 25; i++) {
          await sleep(harness.clock, random.between(0, 400))
          const created = await ask('POST', configMaps, { metadata: { name: `w${worker}-${i}` } })
          if (created.code !== 201) counts.unknown++
          for (;;) {
            const read = await ask('GET', `${configMaps}/counter`)
            if (read.code !== 200) continue
            const put = await ask('PUT', `${configMaps}/counter`, { ...read.body, data: { n: String(Number(read.body.data.n) + 1) } })
            if (put.code === 200) counts.done++
            if (put.code === 409) continue
            if (put.code !== 200) counts.unknown++
            break
          }
        }
      }
      await Promise.all([work(0), work(1), work(2)])
      running = false
      await chaos
      const counter = await ask('GET', `${configMaps}/counter`)
      const list = await ask('GET', configMaps)
      await sleep(harness.clock, 1000)
      return {
        counts,
        n: Number(counter.body.data.n),
        names: list.body.map((item: Loose) => item.metadata.name),
        watched,
        kills: harness.exits.length,
      }
    })
    const { counts, n, names, watched, kills } = result
    t.ok(kills > 3, `${kills} replicas died`)
    t.ok(n >= counts.done && n <= counts.done + counts.unknown, `counted ${n}, acknowledged ${counts.done}, unknown ${counts.unknown}`)
    t.ok(names.length >= 76 - counts.unknown)
    const revisions = watched.map(([, revision]) => Number(revision))
    t.same(
      revisions,
      [...revisions].sort((a, b) => a - b),
      'watch events arrive in order',
    )
    t.equal(new Set(revisions).size, revisions.length, 'no event arrives twice')
    t.equal(watched.filter(([type]) => type === 'ADDED').length, names.length - 1, 'every create was seen')
    t.equal(watched.filter(([type]) => type === 'MODIFIED').length, n, 'every update was seen')
  })

t.test('two API servers on one store see each other’s writes at once and never allocate a value twice', async (t) => {
  await withStore({ seed: 4, virtualMs: 120_000 }, async (harness) => {
    const servers = [client(harness), client(harness)] as const
    await Promise.all(servers.map(({ resources }) => resources.start()))
    const [first, second] = servers
    for (let i = 0; i < 5; i++) {
      t.equal((await first.ask('POST', configMaps, { metadata: { name: `n-${i}` }, data: { n: '0' } })).code, 201)
      t.equal((await second.ask('GET', `${configMaps}/n-${i}`)).code, 200)
    }
    const service = (name: string) => ({ metadata: { name }, spec: { type: 'NodePort', ports: [{ port: 80, nodePort: 31_000 }] } })
    const made = await Promise.all(servers.map(({ ask }, i) => ask('POST', '/api/v1/namespaces/default/services', service(`s-${i}`))))
    t.same(made.map(({ code }) => code).sort(), [201, 422], 'only one Service gets the node port')
    const count = async ({ ask }: (typeof servers)[number]) => {
      for (let done = 0; done < 5;) {
        const { body } = await ask('GET', `${configMaps}/n-0`)
        const { code } = await ask('PUT', `${configMaps}/n-0`, { ...body, data: { n: String(Number(body.data.n) + 1) } })
        if (code === 200) done++
      }
    }
    await Promise.all(servers.map(count))
    t.equal((await first.ask('GET', `${configMaps}/n-0`)).body.data.n, '10', 'every update counted')
  })
})
