/** Run by power-loss.test.ts, on the runtimes that have node-stop but not power-loss. */
import t from 'tap'
import { openImageStore } from '../../src/library/index.js'
import { startCluster } from '../support/cluster.js'
import { claim, eventOf, outputOf, powerLossClass } from './power-support.js'
import { pod } from './support.js'

const runtime = process.env.RUNTIME
if (runtime === 'oci') await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime, nodes: 1, replicas: 1 })
const { chaos } = cluster
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)

test('node-stop empties memory and keeps the disk', async (t) => {
  const volumes = [
    { name: 'ram', emptyDir: { medium: 'Memory' } },
    { name: 'disk', emptyDir: {} },
    { name: 'secret', secret: { secretName: 's' } },
    { name: 'projected', projected: { sources: [{ secret: { name: 's' } }] } },
  ]
  const common = { image: 'busybox', volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })) }
  const initContainers = [{ ...common, name: 'init', command: ['sh', '-c', 'echo init >>/ram/init'] }]
  await cluster.apply([
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' }, stringData: { key: 'hidden\n' } },
    pod('db', {}, { volumes, initContainers, containers: [{ ...common, name: 'app', command: ['sleep', '999'] }] }),
  ])
  await outputOf(cluster, 'db', 'for place in ram disk dev/shm; do echo $place >/$place/file; done')
  const read = () => outputOf(cluster, 'db', 'echo $(cat /ram/* /dev/shm/file /disk/file /secret/key /projected/key)')
  t.equal(await read(), 'ram init dev/shm disk hidden hidden')
  const { id } = await chaos.inject({ type: 'node-stop', nodes: 'node-1' })
  t.equal(await chaos.heal(id), 1)
  t.equal(await read(), 'init disk hidden hidden')
})

test('power-loss and its claims are refused', async (t) => {
  const cause = runtime === 'oci' ? 'needs root, and this cluster is rootless' : 'needs the oci runtime as root; this cluster uses process'
  const fault = { type: 'power-loss', nodes: 'node-1' }
  const refusal = { code: 'InvalidPlan', message: `power-loss, which ${cause}` }
  await t.rejects(chaos.inject(fault), refusal)
  await t.rejects(chaos.run({ name: 'p', duration: '1h', steps: [{ at: '30m', fault }] }).result, refusal)
  await cluster.apply([powerLossClass(), claim('data')])
  t.match(await eventOf(cluster, 'data', 'ProvisioningFailed'), `powerLoss of StorageClass "lossy" ${cause}`)
  t.same(await cluster.client.list('persistentvolumes'), [])
})
