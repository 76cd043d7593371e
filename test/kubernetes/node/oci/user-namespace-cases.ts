/** Pods with hostUsers: false. Imported by runtime-cases.ts, which runs them under each engine and kind of user. */
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { createFileVolumes } from '../../../../src/kubernetes/node/kubelet/drivers/volumes.js'
import { until } from '../../../support/cluster.js'
import { directory, drain, logged, output, pod, run, runtime, start, volume } from './runtime-fixture.js'

const identity = process.env.IDENTITY
const hostsFile = join(directory, 'userns-hosts')
const userPod = () => pod({ hostsFile, namespaces: { pid: 'container', ipc: 'pod', user: 'pod' } })
const mapOf = async (sandbox) => (await output('cat /proc/self/uid_map', { sandbox })).split(/\s+/).map(Number)

export async function userNamespaceCases(t) {
  const { userNamespaces } = (await runtime.info()).features
  if (identity === 'single-uid') return void t.match(userNamespaces, /without a range of 65536 subordinate ids.*usermod/)
  t.equal(userNamespaces, true)
  writeFileSync(hostsFile, '127.0.0.1 localhost\n')
  const [sandbox, second] = [await userPod(), await userPod()]
  const [own, other] = [await mapOf(sandbox), await mapOf(second)]
  t.same([own[0], own[2]], [0, 65_536])
  t.ok(own[1] > 0 && other[1] > 0 && Math.abs(own[1] - other[1]) >= 65_536, `distinct ranges from ${own[1]} and ${other[1]}`)
  if (identity === 'subuids') await t.rejects(userPod(), /other pods use every range of 65536 ids \(2 in all\).*usermod/)

  const owners = 'touch /new && echo >> /etc/hosts && stat -c %u:%g / /new /bin/busybox /data/seed /dev/shm /etc/hosts | uniq > /dev/stderr'
  t.equal(await output(owners, { sandbox, image: 'app', security: { runAsUser: 0, runAsGroup: 0 } }), '0:0')
  t.has(await run('echo -n bye > /dev/termination-log', { sandbox, image: 'app' }), { code: 0, message: 'bye' })
  await t.rejects(start('true', { sandbox, security: { runAsUser: 65_536 } }), /with hostUsers: false, a pod covers ids up to 65535/)
  const masks = (procMount) => output('grep -c " /proc/" /proc/mounts', { sandbox, security: { procMount } })
  t.equal(await masks('Unmasked'), '0')
  t.not(await masks('Default'), '0')

  const web = await start('echo hi > /tmp/index.html; httpd -p 80 -h /tmp; echo up; sleep 999', { sandbox })
  await logged(web, 'up')
  t.match(String((await runtime.execSync(web, ['sh', '-c', 'id -u; ping -c1 localhost'], 0)).stdout), /^0\n.*1 packets received/s)
  t.match((await drain(await runtime.exec(web, { command: ['tty'], stdin: true, tty: true }))).stdout, '/dev/pts/')
  const connection = await runtime.dial(sandbox, 80)
  await connection.write(Buffer.from('GET / HTTP/1.0\r\n\r\n'))
  t.match(await text(connection.input), /200 OK.*hi/s)

  await generatedVolume(t, sandbox)
  await writableVolumes(t, sandbox, second)
  await runtime.removeSandbox(sandbox)
}

async function generatedVolume(t, sandbox) {
  const hostPath = join(directory, 'secret')
  const write = (path, value) =>
    createFileVolumes().setUp(hostPath, { type: 'files', files: [{ path, bytes: Buffer.from(value), mode: 0o400 }] })
  await write('key', 'one')
  const secret = { hostPath, containerPath: '/secret', readOnly: true, podVolume: 'generated' }
  const image = { hostPath: '', image: 'app', subPath: 'data', containerPath: '/image', readOnly: true }
  const id = await start('sleep 999', { sandbox, mounts: [secret, { ...secret, containerPath: '/key', subPath: 'key' }, image] })
  const shell = async (script) => String((await runtime.execSync(id, ['sh', '-c', script], 0)).stdout)
  t.equal(await shell('cat /secret/key /key; stat -Lc " %u" /secret/key /image/seed'), 'oneone 0\n 0\n')
  await write('renamed', 'two')
  await until('the update arrives', async () => (await shell('ls /secret; cat /secret/renamed')) === 'renamed\ntwo')
}

/** Also removes the second pod, whose range the next one can have. */
async function writableVolumes(t, sandbox, second) {
  const ownership = { fsGroup: 2000, changePolicy: 'Always', readOnly: false }
  const scratch = { ...volume(), podVolume: 'emptyDir', ownership }
  const write = (mount, where) => output('echo x > /v/file; stat -c %u:%g /v /v/file', { sandbox: where, mounts: [mount], image: 'app' })
  t.equal(await write(scratch, second), '0:2000\n1000:2000')
  await runtime.removeSandbox(second)
  t.equal(await write(scratch, sandbox), '0:2000\n1000:2000', 'in a later sandbox with another range')
  await runtime.removeSandbox(await userPod())
  const claim = volume()
  if (identity !== 'root') return t.rejects(write(claim, sandbox), /rootless cluster cannot create. Run the cluster as root/)
  await write(claim, sandbox)
  t.has(statSync(join(claim.hostPath, 'file')), { uid: 1000, gid: 1001 }, 'on disk, ids are those of the pod')
  await t.rejects(write({ ...claim, hostPath: '/proc/sys' }, sandbox), /idmapped mount of the volume at \/v/)
}
