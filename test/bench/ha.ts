/** How long a control plane of three hosts takes to recover when its leader fails, with default timing. Needs root and etcd. */
import { configMaps, serviceAccounts } from '../../src/kubernetes/client/resources.js'
import { until } from '../support/cluster.js'
import { ControlPlane } from '../support/control-plane.js'
import { enterHostNetwork, startHost } from '../support/hosts.js'
import { noTool } from '../support/real-etcd.js'
import { report } from './report.js'

await enterHostNetwork(noTool('etcd'))
const plane = new ControlPlane(await Promise.all(['cp1', 'cp2', 'cp3'].map(startHost)))
const options = { namespace: 'default', timeoutMs: 1000 }
const write = (client) =>
  until('a write', () => client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'm' } }, options))

try {
  await plane.start()
  for (const [fault, inject] of Object.entries(plane.faults)) {
    const victim = await plane.leader()
    const live = plane.hosts.filter((host) => host !== victim)
    const [other, own] = [plane.client(live), plane.client([victim, ...live])]
    await Promise.all([other, own].map(write))
    const recover = await inject(victim)
    const startedAt = performance.now()
    const time = (what, done) =>
      done.then(() => report({ bench: 'ha', what: `leader ${fault}: ${what}`, unit: 'ms' }, [performance.now() - startedAt]))
    const reconciled = async () => {
      await until('a new leader', async () => (await plane.leader()) !== victim)
      await until('the deletion', () => other.delete(serviceAccounts, 'default', options))
      await until('a new ServiceAccount', () => other.get(serviceAccounts, 'default', options))
    }
    await Promise.all([
      time('write through another host', write(other)),
      time('write by a client of that host', write(own)),
      time('controllers work', reconciled()),
    ])
    await recover()
    await write(plane.client([victim]))
  }
} finally {
  await plane.stop()
}
