/** While one replica stays broken, etcd's API works at the others, and fails at that one so that its clients move. */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { createEtcdApi } from '../../../src/store/etcd/api.js'
import { localClient } from '../../support/etcd-api.js'
import { bytes, withStore } from '../../support/store-harness.js'

const key = bytes('k')
const unavailable = 14

for (const role of ['leader', 'follower'])
  for (const direction of ['send', 'receive'])
    t.test(`a ${role} that cannot ${direction}`, async (t) => {
      const apis = new Map()
      const serveEtcd = async (context, service, { clientUrls }) => {
        apis.set(context.self.name, createEtcdApi(context, service, { clientUrls }))
        return { close: async () => {} }
      }
      await withStore({ seed: 1, settings: { etcd: { host: '', port: 0, clientUrls: {} } }, serveEtcd }, async (harness) => {
        const leader = await harness.leader()
        const victim = harness.names.find((name) => (name === leader) === (role === 'leader'))
        const others = harness.names.filter((name) => name !== victim)
        const [broken, healthy] = [victim, others[0]].map((name) => localClient(() => apis.get(name)))
        const lost = broken.stream('etcdserverpb.Watch/Watch', { create_request: { key } }, { hasleader: 'true' })
        const kept = healthy.stream('etcdserverpb.Watch/Watch', { create_request: { key } })
        await Promise.all([lost.next(), kept.next()])

        const [senders, peers] = direction === 'send' ? [[victim], others] : [others, [victim]]
        for (const name of senders) await harness.faults.fault(name, { id: 'cut', layer: 'message', type: 'drop', probability: 1, peers })
        await t.rejects(broken.call('etcdserverpb.KV/Range', { key }), { code: unavailable })
        await sleep(harness.clock, 5_000)
        await t.rejects(broken.call('etcdserverpb.KV/Put', { key }), { code: unavailable })
        await t.rejects(lost.next(), { code: unavailable })

        await healthy.call('etcdserverpb.KV/Put', { key })
        t.match(await healthy.call('etcdserverpb.KV/Range', { key }), { kvs: [{ version: 1 }] })
        t.match(await kept.next(), { events: [{ kv: { version: 1 } }] })
      })
    })
