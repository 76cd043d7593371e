/** A write's watch event is sent before its response, and neither a watcher nor a lagging watch cache holds the response. */
import { once } from 'node:events'
import { connect } from 'node:http2'
import { request } from 'node:https'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { configMap, deployment, podSpec, widget, widgetCrd } from '../../support/manifests.js'
import { createMemoryStore } from '../../support/memory-store.js'
import { createResourceHarness } from '../../support/resource-harness.js'

t.setTimeout(600_000)

const configMaps = '/api/v1/namespaces/default/configmaps'
const pods = '/api/v1/namespaces/default/pods'
const deployments = '/apis/apps/v1/namespaces/default/deployments'
const widgets = '/apis/example.com/v1/namespaces/default/widgets'
const mergePatch = 'application/merge-patch+json'
const applyPatch = 'application/apply-patch+yaml'

/** Each is the collection that gets one event, and then the request: its method, the rest of its path, its body and the body's type. */
const writes = [
  [configMaps, 'POST', '', configMap('a')],
  [configMaps, 'PUT', '/a', configMap('a', { by: 'put' })],
  [configMaps, 'PATCH', '/a', { data: { by: 'patch' } }, mergePatch],
  [configMaps, 'PATCH', '/a?fieldManager=test', configMap('a', { applied: 'yes' }), applyPatch],
  [configMaps, 'PATCH', '/b?fieldManager=test', configMap('b'), applyPatch],
  [configMaps, 'DELETE', '/a'],
  [configMaps, 'DELETE', '?fieldSelector=metadata.name=b'],
  [deployments, 'POST', '', deployment('a')],
  [deployments, 'PATCH', '/a/scale', { spec: { replicas: 2 } }, mergePatch],
  [deployments, 'PATCH', '/a/status', { status: { replicas: 2 } }, mergePatch],
  [deployments, 'DELETE', '/a'],
  [pods, 'POST', '', { metadata: { name: 'a' }, spec: podSpec() }],
  [pods, 'POST', '/a/binding', { metadata: { name: 'a' }, target: { name: 'absent' } }],
  [pods, 'PATCH', '/a/status', { status: { phase: 'Failed' } }, mergePatch],
  [widgets, 'POST', '', widget('a')],
  [widgets, 'PATCH', '/a', { spec: { size: 1 } }, mergePatch],
  [widgets, 'DELETE', '/a'],
] as const

/** Sends a request, and resolves with the body as soon as the head of a successful response has arrived. */
type Send = (method: string, path: string, body?: unknown, type?: string) => Promise<Readable>

const checked = (status: number, body: Readable, path: string): Readable => {
  if (status >= 300) throw new Error(`${path}: status ${status}`)
  return body
}

function overHttp2(t, { server, tls: { ca, cert, key } }): Send {
  const session = connect(server, { ca, cert, key })
  t.teardown(() => session.destroy())
  return async (method, path, body, type = 'application/json') => {
    const stream = session.request({ ':method': method, ':path': path, 'content-type': type }, { endStream: false })
    const [head] = await once(stream.end(JSON.stringify(body)), 'response')
    return checked(head[':status'], stream, path)
  }
}

function overHttp1(_t, { server, tls }): Send {
  return async (method, path, body, type = 'application/json') => {
    const sent = request(`${server}${path}`, { ...tls, method, headers: { 'content-type': type } })
    const [response] = await once(sent.end(JSON.stringify(body)), 'response')
    return checked(response.statusCode, response, path)
  }
}

/** Returns the writes whose event had not arrived when their response did. */
async function lateEvents(watch: Send, write: Send, resourceVersion: string): Promise<string[]> {
  let events = 0
  const streams: Readable[] = []
  for (const collection of new Set(writes.map(([one]) => one))) {
    const input = await watch('GET', `${collection}?watch=1&resourceVersion=${resourceVersion}`)
    const lines = createInterface({ input }).on('error', () => {})
    lines.on('line', () => events++)
    streams.push(input)
  }
  const late: string[] = []
  for (const [i, [collection, method, rest, body, type]] of writes.entries()) {
    const response = await write(method, collection + rest, body, type)
    // Node reads sockets that are readable together in any order.
    if (watch !== write) await nextTurn()
    if (events <= i) late.push(`${method} ${collection}${rest}`)
    await once(response.resume(), 'end')
    await until('the event arrives', () => events === i + 1)
  }
  for (const stream of streams) stream.destroy()
  return late
}

for (const replicas of [1, 3])
  t.test(`store replicas: ${replicas}`, { timeout: 300_000 }, async (t) => {
    // Without controllers and a scheduler, every event is that of a test's write.
    const cluster = await startCluster(t, { runtime: 'sim', nodes: 0, replicas, disable: ['controllers', 'scheduler'] })
    await cluster.apply([widgetCrd(), { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' } }])
    const checkpoint = await cluster.checkpoint()
    const api = apiOf(cluster.kubeconfig)
    t.teardown(api.close)
    const versions = { 'HTTP/2': overHttp2, 'HTTP/1.1': overHttp1 }

    async function check(t, watch: Send, write: Send): Promise<void> {
      await cluster.reset(checkpoint)
      const { metadata } = (await api.request('GET', configMaps)).body
      t.strictSame(await lateEvents(watch, write, metadata.resourceVersion), [])
    }

    t.test('the event comes first on one HTTP/2 connection', (t) => {
      const send = overHttp2(t, api)
      return check(t, send, send)
    })

    for (const [watched, watchOver] of Object.entries(versions))
      for (const [written, writeOver] of Object.entries(versions))
        t.test(`an event over ${watched} comes before a response over ${written}`, (t) => check(t, watchOver(t, api), writeOver(t, api)))

    if (replicas === 1)
      t.test('watchers that do not read hold no response', async (t) => {
        await cluster.reset(checkpoint)
        const send = overHttp2(t, api)
        const blocked = await Promise.all([send, overHttp1(t, api)].map((one) => one('GET', `${configMaps}?watch=1`)))
        // More than the flow control window and the sockets' buffers hold.
        const count = 24
        for (let i = 0; i < count; i++) {
          const response = await send('POST', configMaps, configMap(`large-${i}`, { text: 'x'.repeat(900_000) }))
          await once(response.resume(), 'end')
        }
        for (const input of blocked) {
          let events = 0
          for await (const _ of createInterface({ input })) if (++events === count) break
          t.equal(events, count, 'the watcher gets every event later')
          input.destroy()
        }
      })
  })

t.test('with a watch cache that gets events after the results of their writes', async (t) => {
  const store = createMemoryStore()
  let eventDelayMs = 0
  const watch = async function* (params, options) {
    for await (const item of store.watch(params, options)) {
      if (eventDelayMs > 0 && item.events.length > 0) await sleep(clock, eventDelayMs)
      yield item
    }
  }
  const harness = await createResourceHarness({ memory: { ...store, watch } })
  t.teardown(harness.stop)
  const { clock } = harness.timeline

  async function create(name: string, delayMs: number) {
    eventDelayMs = 0
    await harness.pass(20_000)
    eventDelayMs = delayMs
    return timedCreate(name)
  }

  async function timedCreate(name: string) {
    const began = clock.monotonic()
    const call = { ...harness.call('POST', configMaps, configMap(name)), attempt: { isCaughtUp: false, isFinal: false } }
    const responded = harness.resources.handler(call).then(() => ({
      waitedMs: clock.monotonic() - began,
      isCached: harness.resources.lookup.get({ group: '', resource: 'configmaps' }, 'default', name) !== undefined,
    }))
    return harness.until(responded)
  }

  t.strictSame(await create('soon', 20), { waitedMs: 20, isCached: true }, 'a response waits for its event')
  t.strictSame(await create('late', 5_000), { waitedMs: 100, isCached: false }, 'but only briefly')
  t.strictSame(await timedCreate('next'), { waitedMs: 0, isCached: false }, 'and not at all while the cache lags')
  t.strictSame(await create('recovered', 20), { waitedMs: 20, isCached: true }, 'it waits again once the cache has caught up')
})
