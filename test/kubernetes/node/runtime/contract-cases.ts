/** What a kubelet may expect of every runtime. A case that needs a feature runs wherever the runtime declares it. */
import { existsSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { rotatedFiles } from '../../../../src/kubernetes/node/runtime/drivers/log-file.js'
import { until } from '../../../support/cluster.js'
import { busyboxImage } from '../../../support/containerd.js'
import {
  connect,
  defaultPod,
  drain,
  exitOf,
  find,
  logged,
  logOf,
  openSession,
  output,
  pod,
  run,
  runtime,
  server,
  start,
  volume,
} from './contract-fixture.js'

const { features } = await runtime.info()
const withFeature = (feature, check) =>
  t.test(
    `feature ${feature}`,
    features[feature] === true ? check : async (t) => t.type(features[feature], 'string', 'has a reason for its absence'),
  )
const status = async (field, security) => (await output(`grep ^${field}: /proc/self/status`, { security })).split(/\s+/)[1]
t.teardown(async () => {
  runtime.close()
  await server?.stop()
})

t.test('exit codes, messages and start errors', async (t) => {
  const options = { env: [{ name: 'A', value: "it's é" }], workingDir: '/tmp', args: ['zero'] }
  t.has(await run('echo $0 $A $PWD', options), { code: 0, reason: 'Completed', log: "zero it's é /tmp" })
  t.has(await run('printf bye >/dev/termination-log; exit 3'), { code: 3, reason: 'Error', message: 'bye' })
  t.has(await run('echo last words; exit 1', { terminationMessagePolicy: 'FallbackToLogsOnError' }), { message: 'last words\n' })
  await t.rejects(start('', { command: ['absent'] }), { code: 'StartContainer', message: /absent/ })
})

t.test('a stop sends TERM, and KILL after the grace period', async (t) => {
  for (const [handler, graceMs, code] of [
    ['exit 7', 60_000, 7],
    ['', 200, 137],
  ]) {
    const id = await start(`trap "${handler}" TERM; echo up; sleep 999 & wait`)
    await logged(id, 'up')
    await runtime.stopContainer(id, graceMs)
    t.has((await find(id)).state, { type: 'exited', code })
  }
})

t.test('a new client finds the containers of its own node, until they are removed', async (t) => {
  const sandbox = await pod({ uid: 'adopted', attempt: 2 })
  const id = await start('sleep 999', { sandbox, name: 'kept', attempt: 3, labels: { a: 'b' } })
  const [again, other] = [await connect(), await connect('other')]
  t.teardown(() => [again.close(), other.close()])
  const listed = async () => (await again.list()).sandboxes.find((each) => each.id === sandbox)
  t.match(await listed(), { ready: true, config: { uid: 'adopted', attempt: 2, ip: /\.244\.1\./ } })
  const identity = { sandboxId: sandbox, podUid: 'adopted', name: 'kept', attempt: 3, image: busyboxImage, labels: { a: 'b' } }
  t.has(await find(id, again), { ...identity, state: { type: 'running' } })
  t.same(await other.list(), { sandboxes: [], containers: [] })
  await again.stopSandbox(sandbox)
  t.has([await listed(), await find(id)], [{ ready: false }, { state: { type: 'exited', code: 137 } }])
  await again.removeSandbox(sandbox)
  t.same([await listed(), await find(id)], [undefined, undefined])
  await t.resolves(Promise.all([again.removeSandbox(sandbox), again.removeContainer(id), again.stopContainer(id, 0)]), 'unknown ids')
})

t.test('logs are tailed, rotated, followed and removed', async (t) => {
  t.equal(await logOf((await run('seq 5')).id, { tailLines: 2 }), '4\n5')
  const gate = volume()
  const after = (file) => `until [ -e /v/${file} ]; do sleep 0.1; done`
  const script = `echo first; ${after('a')}; yes ${'x'.repeat(9999)} | head -n 1100; ${after('b')}; echo last`
  const id = await start(script, { mounts: [gate] })
  await logged(id, 'first')
  const { logPath } = await find(id)
  const finished = () => {
    writeFileSync(join(gate.hostPath, 'a'), '')
    return exitOf(id) !== undefined
  }
  const followed = logOf(id, { follow: true, finished })
  const rotated = await until('the log is rotated', () => rotatedFiles(logPath)[0])
  t.match(rotated, /\.log\.\d{8}-\d{6}$/)
  await until('the log is reopened', () => existsSync(logPath))
  writeFileSync(join(gate.hostPath, 'b'), '')
  const lines = (await followed).split('\n')
  t.same([lines[0], lines.length, lines.at(-1)], ['first', 1102, 'last'])
  t.ok(statSync(logPath).size < 2 ** 20)
  await runtime.removeLogs(logPath)
  t.same([logPath, rotated].filter(existsSync), [])
})

t.test('exec and attach', async (t) => {
  const id = await start('while read line && [ $line = ping ]; do echo pong; done; echo got $line; read line', { stdin: true })
  const { code, stdout, stderr } = await runtime.execSync(id, ['sh', '-c', 'echo o; exit 2'], 0)
  t.same([code, ...[stdout, stderr].map((bytes) => new TextDecoder().decode(bytes))], [2, 'o\n', ''])
  t.has(await runtime.execSync(id, ['sleep', '999'], 100), { timedOut: true })
  const piped = await openSession('exec', id, { command: ['sh', '-c', 'head -c 3000000; echo e >&2; exit 4'] })
  void piped.write(Buffer.alloc(3_000_000, 'x'))
  const result = await drain(piped)
  t.has({ ...result, stdout: result.stdout.length }, { code: 4, stderr: 'e\n', stdout: 3_000_000 })
  const script = 'read line; until [ "$(stty size)" = "40 100" ]; do sleep 0.1; done; echo sized $line; exit 5'
  const terminal = await openSession('exec', id, { command: ['sh', '-c', script], tty: true })
  terminal.resize(100, 40)
  await terminal.write(Buffer.from('hi\r'))
  t.match(await drain(terminal), { code: 5, stdout: /sized hi\r\n$/ })
  const attached = await openSession('attach', id)
  const received = { stdout: '', stderr: '' }
  const ended = drain(attached, received)
  // The input can be connected before the output, and what the container prints until then is not sent.
  await until('the output is attached', async () => received.stdout !== '' || void (await attached.write(Buffer.from('ping\n'))))
  await attached.write(Buffer.from('this\n'))
  // containerd detaches stdout as soon as stderr closes, so it can lose what a container prints just before it exits.
  await until('the reply arrives', () => received.stdout.endsWith('got this\n'))
  await attached.write(Buffer.from('exit\n'))
  const { code: exitCode, stdout: printed } = await ended
  t.same([exitCode, printed.replaceAll('pong\n', '')], [0, 'got this\n'])
})

t.test('connections to a pod', async (t) => {
  await start('busybox nc -ll -p 8080 -e wc -c')
  const exchange = async (port) => {
    const connection = await runtime.dial(defaultPod, port)
    await connection.write(Buffer.from('four'))
    connection.end()
    return text(connection.input).finally(connection.close)
  }
  t.equal(await until('it responds', () => exchange(8080)), '4\n')
  await t.rejects(exchange(8081), /refused/i)
})

withFeature('mounts', async (t) => {
  const disk = volume()
  writeFileSync(join(disk.hostPath, 'file'), 'content\n')
  symlinkSync(volume().hostPath, join(disk.hostPath, 'out'))
  const mounts = [
    { ...disk, subPath: 'file', containerPath: '/f', readOnly: true },
    { ...disk, subPath: 'a/b' },
  ]
  const { id, log } = await run('cat /f; echo data >/v/kept; touch /f 2>&1', { mounts })
  t.match(log, /^content\n.*Read-only file system$/)
  await runtime.removeContainer(id)
  t.equal(await runtime.readVolumeFile(disk.hostPath, 'a/b/kept'), 'data\n')
  t.ok((await runtime.diskUsage([], [disk.hostPath])).directories[0] > 0)
  await t.rejects(start('true', { mounts: [{ ...disk, subPath: 'out/made' }] }), /not within volume path/)
  const memory = volume()
  t.ok(await runtime.mountMemory(memory.hostPath, { sizeBytes: 65_536 }))
  await run('head -c 99999 /dev/zero >/v/f', { mounts: [memory] })
  t.equal(await output('wc -c </v/f', { mounts: [memory] }), '65536')
})

withFeature('hostname', async (t) => {
  const [hostsFile, resolvConfFile] = ['hosts', 'resolv.conf'].map((name) => join(volume().hostPath, name))
  writeFileSync(hostsFile, '192.0.2.99 alias\n')
  writeFileSync(resolvConfFile, 'nameserver 192.0.2.1\noptions ndots:5\n')
  const sandbox = await pod({ hostsFile, resolvConfFile })
  t.equal(
    await output('hostname; cat /etc/hosts /etc/resolv.conf', { sandbox }),
    'web\n192.0.2.99 alias\nnameserver 192.0.2.1\noptions ndots:5',
  )
})

withFeature('users', async (t) => {
  const mounts = [{ ...volume(), ownership: { fsGroup: 2000, changePolicy: 'Always', readOnly: false } }]
  const security = { runAsUser: 5, runAsGroup: 7, supplementalGroups: [2000] }
  t.equal(await output('touch /v/f; id -G; stat -c %u:%g /v/f', { mounts, security }), '7 2000\n5:2000')
  t.equal(await output('id -u; id -g', { security: { runAsGroup: 7 } }), '0\n7')
})

withFeature('resourceLimits', async (t) => {
  const hog = 'exec dd if=/dev/zero of=/dev/null bs=80M count=2'
  const memoryLimitBytes = 40 * 2 ** 20
  t.has(await run(hog, { memoryLimitBytes }), { code: 137 })
  const sandbox = await pod({ resources: { memoryLimitBytes } })
  t.has(await run(hog, { sandbox }), { code: 137 }, 'pod-level limit')
  await runtime.updateSandbox(sandbox, { memoryLimitBytes: 4 * memoryLimitBytes })
  t.has(await run(hog, { sandbox }), { code: 0 }, 'raised pod-level limit')
  const id = await start('sleep 999', { memoryLimitBytes, cpuLimitMillis: 900 })
  await runtime.updateContainer(id, { memoryLimitBytes: 2 ** 26, cpuLimitMillis: 700 })
  const files = ['memory.max', 'cpu.max', 'memory/memory.limit_in_bytes', 'cpu/cpu.cfs_quota_us'].map((name) => `/sys/fs/cgroup/${name}`)
  t.match(String((await runtime.execSync(id, ['cat', ...files], 0)).stdout), /^67108864\n70000\b/)
  const { memoryBytes, cpuNanoseconds } = (await runtime.stats()).find((each) => each.id === id)
  t.ok(memoryBytes > 0 && cpuNanoseconds > 0)
})

withFeature('images', async (t) => {
  t.match(await runtime.pullImage(busyboxImage, [], { policy: 'Never' }), { id: /sha256:/, user: 0 })
  t.ok((await runtime.listImages()).some(({ names, sizeBytes }) => names.includes(busyboxImage) && sizeBytes > 0))
  await t.rejects(runtime.pullImage('registry.test/absent', [], { policy: 'Never' }), { code: 'ErrImageNeverPull' })
  await t.rejects(runtime.pullImage('registry.test/absent', [], { policy: 'Always' }), { code: 'ImagePull' })
})

withFeature('capabilities', async (t) =>
  t.equal(await status('CapEff', { dropCapabilities: ['ALL'], addCapabilities: ['NET_ADMIN'] }), '0000000000001000'),
)
withFeature('noNewPrivileges', async (t) => t.equal(await status('NoNewPrivs', { noNewPrivileges: true }), '1'))
withFeature('readOnlyRootFilesystem', async (t) =>
  t.match(await output('touch /x', { security: { readOnlyRootFilesystem: true } }), /Read-only/),
)

withFeature('seccomp', async (t) => {
  t.equal(await output('unshare -U true'), '')
  t.match(await output('unshare -U true', { security: { seccomp: { type: 'RuntimeDefault' } } }), /not permitted/)
})

withFeature('sysctls', async (t) => {
  const sandbox = await pod({ sysctls: { 'kernel.shm_rmid_forced': '1' } })
  t.equal(await output('cat /proc/sys/kernel/shm_rmid_forced', { sandbox }), '1')
})

withFeature('sharedProcessNamespace', async (t) => {
  const sandbox = await pod({ namespaces: { pid: 'pod', ipc: 'pod', user: 'node' } })
  await start('sleep 997', { sandbox })
  t.match(await output('cat /proc/[0-9]*/cmdline', { sandbox }), /997/)
  t.match(await output('cat /proc/1/cmdline', { targetContainerId: await start('sleep 998') }), /998/)
})

withFeature('mountPropagation', async (t) => {
  const shared = volume()
  const reader = await start('until cat /v/m/f 2>/dev/null; do sleep 0.1; done', {
    mounts: [{ ...shared, propagation: 'HostToContainer' }],
  })
  const script = 'mkdir -p /v/m; mount -t tmpfs tmpfs /v/m && echo seen >/v/m/f'
  t.not((await run(script, { mounts: [shared] })).code, 0, 'only a privileged container can mount')
  t.equal(await output(script, { mounts: [{ ...shared, propagation: 'Bidirectional' }], security: { privileged: true } }), '')
  t.ok(await logged(reader, 'seen'))
})
