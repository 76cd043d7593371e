/** The API server actor in its own thread, with a real store: actor messages, HTTPS and restarts. */
import { mkdtempSync, rmSync } from 'node:fs'
import { request as httpsRequest } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { entryOf } from '../../../src/cluster/threads/topology/entries.js'
import type { Context } from '../../../src/kernel/context.js'
import type { NoProtocol } from '../../../src/kernel/protocol.js'
import { createThreadHost, type ThreadHost } from '../../../src/kernel/thread/host.js'
import type { ApiServerConfig } from '../../../src/kubernetes/apiserver/config.js'
import type { ApiServerProtocol } from '../../../src/kubernetes/apiserver/protocol.js'
import type { StoreReplicaConfig } from '../../../src/store/config.js'

const decoder = new TextDecoder()

async function joinAs(host: ThreadHost, role: string, name: string): Promise<{ context: Context; leave(): Promise<void> }> {
  let context: Context | undefined
  const { leave } = await host.join<NoProtocol>(name, {
    role,
    init(own) {
      context = own
      return {}
    },
  })
  if (!context) throw new Error('not joined')
  return { context, leave }
}

const send = async (context: Context, method: string, path: string, body?: object, server = 'apiserver') => {
  const { status, body: bytes } = await context.actor<ApiServerProtocol>(server).call(
    'request',
    {
      method,
      path,
      headers: { 'content-type': 'application/json' },
      ...(body ? { body: new TextEncoder().encode(JSON.stringify(body)) } : {}),
    },
    { timeoutMs: 20_000 },
  )
  return { status, json: JSON.parse(decoder.decode(bytes)) as ReturnType<typeof JSON.parse> }
}

/** Starts a store replica and an API server in threads, and joins two client actors. `t` tears them down. */
async function startServer(t: Test) {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-apiserver-'))
  const pki = createPki({ clusterName: 'actor', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] })
  const host = createThreadHost({
    entryOf,
    seed: 'front-actor',
    watchdog: {},
    heapMiBDefault: 512,
    onLog: (record) => (record.level === 'error' ? t.comment(JSON.stringify(record)) : undefined),
  })
  const admin = await joinAs(host, 'cluster', 'cluster')
  const scheduler = await joinAs(host, 'scheduler', 'scheduler')
  t.teardown(async () => {
    await admin.leave()
    await scheduler.leave()
    await host.close()
    rmSync(directory, { recursive: true, force: true })
  })
  const storeConfig: StoreReplicaConfig = { id: 1, peers: [{ id: 1, name: 'store-1' }], directory: join(directory, 'store-1') }
  host.start({ role: 'store-replica', name: 'store-1', entry: 'store-replica', config: storeConfig })
  const config: ApiServerConfig = {
    host: '127.0.0.1',
    port: 0,
    replicas: ['store-1'],
    certificate: pki.serverCertificate,
    key: pki.serverKey,
    clientCa: pki.caCertificate,
    serviceAccountKey: pki.serviceAccountKey,
  }
  const spec = { role: 'apiserver', name: 'apiserver', entry: 'apiserver', config }
  const first = host.start(spec)
  await first.ready
  return { pki, host, admin, scheduler, config, spec, first }
}

t.test('the API server in its thread', async (t) => {
  const { pki, host, admin, scheduler, config, spec, first } = await startServer(t)

  t.test('messages are authenticated by their sender', async (t) => {
    const me = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
    const selves = '/apis/authentication.k8s.io/v1/selfsubjectreviews'
    t.match((await send(admin.context, 'POST', selves, me)).json.status.userInfo, {
      username: 'system:admin',
      groups: ['system:masters', 'system:authenticated'],
    })
    t.match((await send(scheduler.context, 'POST', selves, me)).json.status.userInfo, { username: 'system:kube-scheduler' })
    t.match((await send(scheduler.context, 'GET', '/api/v1/pods')).status, 200, 'the bootstrap roles exist')
    t.match((await send(scheduler.context, 'GET', '/api/v1/secrets')).json, {
      code: 403,
      message: /User "system:kube-scheduler" cannot list resource "secrets"/,
    })
  })

  t.test("two servers on one store see each other's acknowledged writes", async (t) => {
    const own = (await first.inspect()) as { host: string; port: number }
    const other = host.start({ ...spec, name: 'apiserver-2', config })
    await other.ready
    const { port: otherPort } = (await other.inspect()) as { port: number }
    t.not(otherPort, own.port)
    const path = '/api/v1/namespaces/default/configmaps'
    for (const [writes, reads] of [
      ['apiserver', 'apiserver-2'],
      ['apiserver-2', 'apiserver'],
    ] as const) {
      const made = await send(admin.context, 'POST', path, { metadata: { name: `by-${writes}` } }, writes)
      t.equal(made.status, 201, writes)
      t.equal((await send(admin.context, 'GET', `${path}/by-${writes}`, undefined, reads)).status, 200, `by ${writes}, at ${reads}`)
    }
    const endpoints = await send(admin.context, 'GET', '/api/v1/namespaces/default/endpoints/kubernetes')
    const ports = endpoints.json.subsets.map((subset: { ports: { port: number }[] }) => subset.ports[0]?.port)
    t.same(
      ports,
      [own.port, otherPort].sort((a, b) => a - b),
      'the endpoints list both servers',
    )
    t.match(await other.stop(5_000), { type: 'shutdown' })
  })

  t.test("an actor's watch fails when the server dies", async (t) => {
    const stream = admin.context.actor<ApiServerProtocol>('apiserver').stream('open', { method: 'GET', path: '/api/v1/configmaps?watch=1' })
    const frames = stream[Symbol.asyncIterator]()
    t.match((await frames.next()).value, { head: { status: 200 } })
    let text = ''
    const until = async (what: string) => {
      while (!text.includes(what)) {
        const next = await frames.next()
        if (next.done) throw new Error(`ended before ${what}`)
        if ('bytes' in next.value) text += decoder.decode(next.value.bytes)
      }
    }
    t.equal((await send(admin.context, 'POST', '/api/v1/namespaces/default/configmaps', { metadata: { name: 'seen' } })).status, 201)
    await until('"name":"seen"')
    first.kill('killed', 'by the test')
    await first.exit
    await t.rejects(frames.next(), { code: 'ActorDown' })
  })

  t.test('a restarted server serves the stored objects, also over HTTPS', async (t) => {
    const second = host.start(spec)
    await second.ready
    t.equal((await send(admin.context, 'GET', '/api/v1/namespaces/default/configmaps/seen')).status, 200)
    const { port } = (await second.inspect()) as { port: number }
    const status = await new Promise((resolve, reject) => {
      const request = httpsRequest(
        { host: '127.0.0.1', port, path: '/readyz', ca: pki.caCertificate, cert: pki.adminCertificate, key: pki.adminKey, agent: false },
        (response) => resolve(response.resume().statusCode),
      )
      request.on('error', reject)
      request.end()
    })
    t.equal(status, 200)
    t.match(await second.stop(5_000), { type: 'shutdown' })
  })
})
