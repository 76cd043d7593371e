/** Runs the store's contract against simulated replicas, replicas on threads over gRPC, and a real etcd. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { createEtcdApi } from '../../src/store/etcd/api.js'
import type { EtcdApi } from '../../src/store/etcd/call.js'
import type { Secrets } from '../../src/store/etcd/server-context.js'
import { type EtcdClient, grpcClient, localClient } from '../support/etcd-api.js'
import { etcdThreads } from '../support/etcd-threads.js'
import { noTool, realEtcd } from '../support/real-etcd.js'
import { withStore } from '../support/store-harness.js'
import { scenarios } from './contract/suite.js'

t.setTimeout(300_000)
const seed = process.env['TROUPE_SEED'] ?? '1'
const only = process.env['TROUPE_SCENARIO']
const chosen = Object.entries(scenarios).filter(([name]) => !only || name.includes(only))

/** Fake Secrets that keep passwords in plain text, because the simulator has no cryptography. */
function openSecrets(): Secrets {
  let tokens = 0
  return {
    hash: async (password) => `plain ${password}`,
    verify: async (password, hash) => hash === `plain ${password}`,
    token: () => `token-${++tokens}`,
    sha256: () => ({ update: () => {}, digest: () => new Uint8Array(32) }),
  }
}

for (const [name, scenario] of chosen)
  t.test(`${name}, simulated`, async (t) => {
    const apis = new Map<string, EtcdApi>()
    const secrets = openSecrets()
    const serveEtcd: NonNullable<Parameters<typeof withStore>[0]['serveEtcd']> = async (context, service, { clientUrls }) => {
      apis.set(context.self.name, createEtcdApi(context, service, { secrets, clientUrls }))
      return { close: async () => {} }
    }
    const settings = { etcd: { host: '', port: 0, clientUrls: {} } }
    await withStore({ seed, settings, serveEtcd }, async (harness) => {
      await harness.leader()
      await sleep(harness.clock, 500)
      const client = localClient(
        () => apis.get('store-2') as EtcdApi,
        (ms) => sleep(harness.clock, ms),
      )
      await scenario(t, client)
    })
  })

t.test('on threads', async (t) => {
  for (const [name, scenario] of chosen)
    await t.test(name, async (t) => {
      const directory = await mkdtemp(join(tmpdir(), 'troupe-contract-'))
      const store = await etcdThreads(directory)
      const client = grpcClient(store.endpoints[2] as string)
      try {
        await scenario(t, client)
      } finally {
        client.close()
        await store.close()
        await rm(directory, { recursive: true })
      }
    })
})

t.test('a real etcd', { skip: noTool('etcd') }, async (t) => {
  for (const [name, scenario] of chosen)
    await t.test(name, async (t) => {
      const etcd = await realEtcd()
      const client: EtcdClient = grpcClient(etcd.endpoint)
      try {
        await scenario(t, client)
      } finally {
        client.close()
        await etcd.stop()
      }
    })
})
