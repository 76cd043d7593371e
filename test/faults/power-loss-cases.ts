/** Run by power-loss.test.ts, as root in its own network: the guide's PostgreSQL example, and the life of a power-loss volume. */
import { execFileSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { cutPower } from '../../src/kubernetes/node/runtime/drivers/disk-images.js'
import { openImageStore } from '../../src/library/index.js'
import { startCluster, until } from '../support/cluster.js'
import { docExamples } from '../support/doc-examples.js'
import { claim, eventOf, outputOf, powerLossClass } from './power-support.js'
import { pod } from './support.js'

const test = (name, body) => t.test(name, { timeout: 400_000 }, body)
const isAttached = (volume) => execFileSync(findTool('losetup'), ['--all'], { encoding: 'utf8' }).includes(volume)

test('PostgreSQL needs fsync', async (t) => {
  const { sh, block } = docExamples(t, 'docs/guides/chaos.md')
  const up = async () => JSON.parse((await sh('troupe up -d --json --runtime oci --nodes 2 --replicas 1 --kubeconfig kubeconfig')).stdout)
  await sh(block('Next: test a real database', 'sh'))
  await sh(`troupe image import ${process.env.ARCHIVE}`)
  const { pid } = await up()
  t.teardown(() => sh('troupe down'))
  const passed = await sh(block('PostgreSQL needs fsync', 'sh'))
  t.match(passed.stdout, /^Outcome: passed/m)
  const failed = await sh(block('PostgreSQL needs fsync', 'sh', 1), 6)
  t.match(failed.stdout, /lacks \d+ of \d+ acknowledged adds/)

  const rows = async () => (await sh(`kubectl exec postgres -- psql -U postgres -Atc 'SELECT count(*) FROM numbers'`)).stdout
  const before = await rows()
  const { stdout: volume } = await sh('kubectl get pvc data -o jsonpath={.spec.volumeName}')
  t.ok(isAttached(volume))
  process.kill(pid, 'SIGKILL')
  await until('the loop device is free', () => !isAttached(volume))
  await up()
  t.equal(await until('PostgreSQL is back', rows), before, 'the volume outlives the cluster')
})

test('only the file system of the image is shut down', (t) =>
  t.rejects(cutPower('/none/disk.img', homedir(), '/bin/true'), /is not mounted/))

function user(name, nodeName, claimName) {
  const volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'data', mountPath: '/sub', subPath: 'sub' },
  ]
  return pod(
    name,
    {},
    {
      nodeName,
      terminationGracePeriodSeconds: 0,
      securityContext: { runAsUser: 1000, fsGroup: 2000 },
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
      containers: [{ name: 'app', image: 'postgres:15', command: ['sleep', '999'], volumeMounts }],
    },
  )
}

test('volumes', async (t) => {
  await (await openImageStore()).import(process.env.ARCHIVE)
  const cluster = await startCluster(t, { runtime: 'oci', nodes: 2, replicas: 1 })
  const { chaos, client } = cluster
  const sh = (name, script) => outputOf(cluster, name, script)
  const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
  const size = (storage) => ({ resources: { requests: { storage } } })
  const volumeOf = async (name) => client.get(`pv/${(await client.get(`pvc/${name}`)).spec.volumeName}`)
  await cluster.apply([powerLossClass(), claim('small'), claim('large', size('100Gi')), user('a', 'node-1', 'small')])

  await test('a volume starts empty and sparse, with its group and capacity', async (t) => {
    t.equal(await sh('a', 'ls /data; touch /sub/file; stat -c %g /data/sub/file'), 'sub\n2000')
    t.match(await sh('a', 'dd if=/dev/zero of=/data/big bs=1M count=17 2>&1 || rm /data/big'), /No space left/)
    await cluster.apply(user('bystander', 'node-2', 'large'))
    await sh('bystander', 'echo unsynced >/data/file')
    t.ok(statSync(`${(await volumeOf('large')).spec.hostPath.path}/disk.img`).blocks * 512 < 2 ** 26)
  })

  await test('it moves off a node that has lost power, without its unsynced data', async (t) => {
    await cluster.apply(user('b', 'node-2', 'small'))
    t.match(await eventOf(cluster, 'b', 'FailedMount'), /one node at a time, and node-1 has this one/)
    await sh('a', 'cd /sub; echo old | tee appended overwritten replaced; sync * .')
    await sh('a', 'cd /sub; echo new >>appended; echo new 1<>overwritten; echo new >draft; mv draft replaced; echo new >created')
    const { id } = await chaos.inject({ type: 'power-loss', nodes: 'node-1' })
    t.equal(await sh('b', 'cd /sub; cat appended overwritten; grep new * || true'), 'old\nold')
    t.equal(await sh('bystander', 'cat /data/file'), 'unsynced')
    await client.delete('pod/a')
    t.equal(await chaos.heal(id), 1)
  })

  await test('syncVolumes saves what was written before the plan', async (t) => {
    for (const syncVolumes of [false, true]) {
      await sh('bystander', `echo ${syncVolumes} >/data/${syncVolumes}`)
      const steps = [{ fault: { type: 'power-loss', nodes: 'node-2' } }]
      await chaos.run({ name: 'p', duration: '1s', stableFor: 0, syncVolumes, steps }, { workload: false }).result
    }
    t.equal(await sh('bystander', 'cat /data/false /data/true 2>/dev/null || true'), 'true')
  })

  await test('what cannot work is refused', async (t) => {
    await cluster.apply([powerLossClass('value', { powerLoss: 'yes' }), powerLossClass('typo', { powerloss: 'true' })])
    for (const [name, spec, message, reason = 'ProvisioningFailed'] of [
      ['block', { volumeMode: 'Block' }, /does not support volumeMode Block/],
      ['many', { accessModes: ['ReadWriteMany'] }, /access mode ReadWriteMany/],
      ['huge', size('2Ti'), /at most 1Ti/],
      ['value', { storageClassName: 'value' }, /is "yes", but must be/],
      ['typo', { storageClassName: 'typo' }, /without effect: powerloss/, 'UnknownParameter'],
      ['small', size('1Gi'), /cannot be expanded/, 'VolumeResizeFailed'],
    ]) {
      await cluster.apply(claim(name, spec))
      t.match(await eventOf(cluster, name, reason), message)
    }
    t.equal((await client.get('pvc/small')).status.capacity.storage, '16Mi')
  })

  await test('deletion frees the device and the file, and a reset the device', async (t) => {
    const isFree = ({ metadata, spec }) => !isAttached(metadata.name) && !existsSync(spec.hostPath.path)
    const [small, large] = await Promise.all(['small', 'large'].map(volumeOf))
    for (const name of ['pod/b', 'pvc/small']) await client.delete(name)
    await until('the deleted volume is free', () => isFree(small))
    t.ok(isAttached(large.metadata.name))
    await cluster.reset()
    await until('the other is detached', () => !isAttached(large.metadata.name))
  })
})
