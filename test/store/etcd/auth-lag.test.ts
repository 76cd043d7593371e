/** A request is checked against the users and roles of the last acknowledged change, even at a replica that has not applied it yet. */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { createEtcdApi } from '../../../src/store/etcd/api.js'
import { localClient } from '../../support/etcd-api.js'
import { bytes, withStore } from '../../support/store-harness.js'

const secrets = { hash: async (password) => password, verify: async (password, hash) => password === hash, token: () => 'token' }
const auth = 'etcdserverpb.Auth'
const key = bytes('k')
const requests = {
  'etcdserverpb.KV/Put': { key },
  'etcdserverpb.KV/DeleteRange': { key },
  'etcdserverpb.KV/Txn': { success: [{ request_put: { key } }] },
  'etcdserverpb.Lease/LeaseRevoke': { ID: 7 },
  'etcdserverpb.Lease/LeaseTimeToLive': { ID: 7, keys: true },
  [`${auth}/UserAdd`]: { name: 'other', password: 'secret' },
  [`${auth}/UserChangePassword`]: { name: 'root', password: 'other' },
  [`${auth}/RoleGrantPermission`]: { name: 'root', perm: { key } },
  [`${auth}/AuthDisable`]: {},
}

/** Runs `scenario` with a client of the leader and one of a slow follower. The user root exists, and authentication is off. */
function withSlowFollower(scenario) {
  const apis = new Map()
  const serveEtcd = async (context, service, { clientUrls }) => {
    apis.set(context.self.name, createEtcdApi(context, service, { secrets, clientUrls }))
    return { close: async () => {} }
  }
  return withStore({ seed: 'auth-lag', settings: { etcd: { host: '', port: 0, clientUrls: {} } }, serveEtcd }, async (harness) => {
    const leaderName = await harness.leader()
    const followerName = harness.names.find((name) => name !== leaderName)
    const pause = (ms) => sleep(harness.clock, ms)
    const [leader, follower] = [leaderName, followerName].map((name) => localClient(() => apis.get(name), pause))
    await leader.call('etcdserverpb.Lease/LeaseGrant', { ID: 7, TTL: 100 })
    await leader.call('etcdserverpb.KV/Put', { key, lease: 7 })
    await leader.call(`${auth}/UserAdd`, { name: 'root', password: 'secret' })
    await leader.call(`${auth}/RoleAdd`, { name: 'root' })
    await leader.call(`${auth}/UserGrantRole`, { user: 'root', role: 'root' })
    await harness.converged()
    await harness.faults.fault(followerName, { id: 'slow', layer: 'actor', type: 'slow', perMessageMs: 20 })
    await scenario(leader, follower)
  })
}

for (const [method, request] of Object.entries(requests)) {
  t.test(`${method} without a user is refused as soon as authentication is on`, (t) =>
    withSlowFollower(async (leader, follower) => {
      await leader.call(`${auth}/AuthEnable`, {})
      await t.rejects(follower.call(method, request), { details: 'etcdserver: user name is empty' })
    }),
  )

  t.test(`${method} accepts a token that another replica has just issued`, (t) =>
    withSlowFollower(async (leader, follower) => {
      await leader.call(`${auth}/AuthEnable`, {})
      t.match(await follower.call(`${auth}/AuthStatus`, {}), { enabled: true })
      const { token } = await leader.call(`${auth}/Authenticate`, { name: 'root', password: 'secret' })
      await t.resolves(follower.call(method, request, { token }))
    }),
  )
}
