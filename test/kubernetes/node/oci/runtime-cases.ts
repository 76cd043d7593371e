/** Run by runtime.test.ts, once for each engine and kind of user. */
import { existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { removeTree } from '../../../../src/base/machine/user-namespace.js'
import { programFile } from '../../../../src/kubernetes/node/runtime/drivers/oci/programs.js'
import { until } from '../../../support/cluster.js'
import { familyOf, survivors } from '../../../support/troupe.js'
import {
  connect,
  defaultPod,
  directory,
  drain,
  ended,
  logged,
  output,
  pod,
  probe,
  run,
  runtime,
  server,
  start,
  volume,
} from './runtime-fixture.js'
import { userNamespaceCases } from './user-namespace-cases.js'

const identity = process.env.IDENTITY
const app = { image: 'app', security: { runAsUser: 0 } }
const pidMode = (pid) => ({ namespaces: { pid, ipc: 'pod', user: 'node' } })
const status = (field, security) => output(`awk '/^${field}:/ {print $2}' /proc/self/status`, { security })
t.teardown(async () => {
  runtime.close()
  await server.stop()
})

t.test('exit codes, messages and start errors', async (t) => {
  const result = await run('echo $$ $(hostname) >/dev/stdout; printf bye >/dev/termination-log; touch /new; exit 3')
  t.has(result, { code: 3, reason: 'Error', message: 'bye', log: '1 web' })
  t.has(await run('test ! -e /new'), { code: 0, reason: 'Completed' }, 'writes do not reach the image')
  await t.rejects(start('', { command: ['absent'] }), { code: 'StartContainer', message: /absent.*not found/ })
  await t.rejects(start('', { command: [] }), { code: 'CreateContainer', message: 'no command specified' })
})

t.test('images share layers, and containers cannot change them', async (t) => {
  const mounts = [{ image: 'layered', hostPath: '', containerPath: '/i', readOnly: true }]
  const script = `stat -c %h /data/seed; ls /data | wc -l; ls /i/data | wc -l; echo own >/data/seed
    { mount -o remount,bind,rw /i; echo own >/i/data/seed; } 2>/dev/null; cat /data/seed /i/data/seed`
  t.equal(await output(script, { image: 'layered', mounts, security: { privileged: true } }), '1\n100\n100\nown\nseed')
  t.equal(await output('cat /data/seed', app), 'seed')
})

t.test("the image's configuration", async (t) => {
  const pulled = await runtime.pullImage('app', [], { policy: 'Never' })
  t.match(pulled, { id: /app@sha256:/, user: 'app' })
  t.strictSame(pulled.warnings, [])
  await t.rejects(runtime.pullImage('absent', [], { policy: 'Never' }), { code: 'ErrImageNeverPull' })
  t.equal(await output('', { ...app, command: [] }), 'entry cmd')
  t.equal(await output('', { ...app, command: [], args: ["it's $A"] }), "entry it's $A")
  const id = await start('trap "exit 7" USR1; echo $A $B $PWD; sleep 999 & wait', { ...app, env: [{ name: 'B', value: 'pod' }] })
  await logged(id, 'image pod /data')
  await runtime.stopContainer(id, 60_000)
  t.has(await ended(id), { code: 7 }, 'stop signal')
})

if (identity === 'single-uid')
  t.test('the missing subuid range is named', async (t) => {
    await t.rejects(start('id', { image: 'app' }), { code: 'CreateContainerConfig', message: /uid 1000.*subuid range/ })
    t.match((await run('chown 999 /tmp')).message, /subuid range/)
    t.match((await runtime.info()).features.users, /subuid range/)
    t.match(probe.fix, /sudo usermod --add-subuids 100000-165535/)
  })
else
  t.test('users, groups and fsGroup', async (t) => {
    const script = 'echo $(id -u) $(id -G) $HOME >/dev/stderr'
    t.has(await run(script, { image: 'app' }), { log: '1000 1001 50 /home/app', user: { uid: 1000, gid: 1001 } })
    const strict = { runAsGroup: 7, supplementalGroups: [8], supplementalGroupsPolicy: 'Strict' }
    t.equal(await output(script, { image: 'app', security: strict }), '1000 7 8 /home/app')
    const mount = { ...volume(), ownership: { fsGroup: 2000, changePolicy: 'Always', readOnly: false } }
    writeFileSync(join(mount.hostPath, 'old'), 'readable\n', { mode: 0o600 })
    const options = { mounts: [mount], security: { runAsUser: 5, supplementalGroups: [2000] } }
    t.equal(await output('cat /v/old; mkdir /v/d; touch /v/d/f; chmod 700 /v/d; stat -c %u:%g /v/d/f', options), 'readable\n5:2000')
    t.equal(await output('stat -c %a /v/d', options), '700', 'fsGroup is applied once per pod')
    await removeTree(mount.hostPath)
    t.notOk(existsSync(mount.hostPath), "other users' files can be removed")
  })

t.test('security context', async (t) => {
  t.equal(await status('CapEff', {}), '00000000a80425fb')
  t.equal(await status('CapEff', { dropCapabilities: ['ALL'], addCapabilities: ['NET_ADMIN'] }), '0000000000001000')
  await t.rejects(status('CapEff', { addCapabilities: ['FLY'] }), /"FLY": Linux has no such capability/)
  t.equal(await status('NoNewPrivs', { noNewPrivileges: true }), '1')
  const mounting = 'mount -t tmpfs tmpfs /tmp 2>/dev/null && echo mounted; grep -c " /proc/sys " /proc/mounts'
  t.equal(await output(mounting), '1')
  t.equal(await output(mounting, { security: { privileged: true } }), 'mounted\n0')
  const readOnly = { image: 'app', security: { runAsUser: 0, readOnlyRootFilesystem: true } }
  t.equal(await output('touch /x /data/x /dev/shm/x 2>&1; cat /data/seed', readOnly), 'touch: /x: Read-only file system\nseed')
  const devices = 'for d in /tmp /dev /dev/shm /v; do (mknod $d/n c 1 3 && cat $d/n && echo $d) 2>/dev/null; done; echo done'
  t.equal(await output(devices, { mounts: [volume()] }), 'done', 'a new device node cannot be opened')
})

t.test('seccomp', async (t) => {
  const script = 'unshare -U true 2>&1 && echo allowed'
  t.equal(await output(script), 'allowed')
  t.match(await output(script, { security: { seccomp: { type: 'RuntimeDefault' } } }), /^unshare.*Operation not permitted$/)
  const localhostRef = join(directory, 'profile.json')
  const security = { seccomp: { type: 'Localhost', localhostRef } }
  await t.rejects(start('true', { security }), /cannot load seccomp profile.*ENOENT/)
  const syscalls = [{ names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO' }]
  writeFileSync(localhostRef, JSON.stringify({ defaultAction: 'SCMP_ACT_ALLOW', syscalls }))
  t.match(await output('mkdir /x', { security }), /Operation not permitted/)
})

/** A 32-bit x86 program that exits with the result of getuid32(2). */
function getuid32() {
  const code = Buffer.from('b8c7000000 cd80 89c3 b801000000 cd80'.replaceAll(' ', ''), 'hex')
  const words = [0x464c457f, 0x10101, 0, 0, 0x30002, 1, 0x8048054, 52, 0, 0, 0x200034, 1, 0, 1, 0, 0x8048000, 0, 100, 100, 5, 4096]
  return Buffer.concat([Buffer.from(new Uint32Array(words).buffer), code])
}

/** A 64-bit program that exits with the errno of socket(family, SOCK_SEQPACKET, 0). */
function openSocket(family) {
  const file = programFile('pause')
  Buffer.from(`6a${family.toString(16).padStart(2, '0')}5f 6a055e 31d2 6a2958 0f05 f7d8 89c7 6a3c58 0f05`.replaceAll(' ', ''), 'hex').copy(
    file,
    120,
  )
  return file
}

t.test('RuntimeDefault runs 32-bit programs, and denies AF_ALG and AF_VSOCK', { skip: process.arch !== 'x64' }, async (t) => {
  const mount = volume()
  const programs = { getuid32: getuid32(), alg: openSocket(38), vsock: openSocket(40), unix: openSocket(1) }
  for (const [name, content] of Object.entries(programs)) writeFileSync(join(mount.hostPath, name), content, { mode: 0o755 })
  const options = { mounts: [mount], security: { seccomp: { type: 'RuntimeDefault' } } }
  // 253 is the negated descriptor 3.
  t.equal(await output('for name in alg vsock unix; do /v/$name; echo $?; done', options), '1\n1\n253')
  const unconfined = await run('/v/getuid32', { mounts: [mount] })
  t.equal((await run('/v/getuid32', options)).code, unconfined.code, 'a kernel without 32-bit support refuses both')
})

t.test('hostUsers: false', { timeout: 100_000 }, userNamespaceCases)

if (identity !== 'root')
  t.test("containers take nothing from the user's quota of keys", async (t) => {
    const id = await start('sleep 999')
    const keys = await output('cat /proc/keys', { security: { privileged: true } })
    t.notMatch(keys, id, 'engines name a keyring after its container')
    t.match(keys, /keyring +_ses:/, 'the server has a session keyring')
    await runtime.removeContainer(id)
  })

if (identity === 'root')
  t.test("the pids limit covers all of a pod's containers", async (t) => {
    // One container fits and two do not. The rest is for runc, which has about 10 threads for each container and more during a start.
    const sandbox = await pod({ pidsLimit: 190 })
    const spawn = 'for i in $(seq 100); do sleep 999 & done; echo started'
    await logged(await start(`${spawn}; wait`, { sandbox }), 'started')
    t.match(await output(spawn, { sandbox }), /can't fork/)
    t.equal(await output(spawn, { sandbox: await pod({ pidsLimit: 190 }) }), 'started')
    await runtime.removeSandbox(sandbox)
  })

t.test('AppArmor is enforced or refused', async (t) => {
  const security = { appArmor: { type: 'RuntimeDefault' }, addCapabilities: ['SYS_ADMIN'] }
  const script = 'cat /proc/self/attr/current; mount -t tmpfs tmpfs /tmp 2>&1'
  const support = (await runtime.info()).features.appArmor
  if (support !== true) return void (await t.rejects(start(script, { security }), { message: support }))
  t.match(await output(script, { security }), /^troupe-default \(enforce\).*denied/s)
  await t.rejects(start('true', { security: { appArmor: { type: 'Localhost', localhostRef: 'absent' } } }), /not found absent/)
})

t.test('namespaces and sysctls', async (t) => {
  const sandbox = await pod({ ...pidMode('pod'), sysctls: { 'kernel.shm_rmid_forced': '1', 'net.ipv4.tcp_keepalive_time': '77' } })
  t.equal(await output('cd /proc; cat 1/comm sys/kernel/shm_rmid_forced sys/net/ipv4/tcp_keepalive_time', { sandbox }), 'pause\n1\n77')
  const script = 'for name in net ipc uts pid; do readlink /proc/self/ns/$name; done'
  const shared = await output(script, { sandbox })
  t.equal(await output(script, { sandbox }), shared)
  t.same(
    (await output(script)).split('\n').filter((line) => shared.includes(line)),
    [],
  )
  const leaver = await start('setsid sleep 999 & echo up; wait', { sandbox })
  await logged(leaver, 'up')
  await runtime.stopContainer(leaver, 0)
  await until('its leftover is killed and reaped', async () => (await run('pidof sleep', { sandbox })).code === 1)
  t.match(await output('cat /proc/1/cmdline', { targetContainerId: await start('sleep 998') }), /998/)
  const node = await pod({ hostNetwork: true, namespaces: { pid: 'node', ipc: 'node', user: 'node' } })
  t.match(await output('ip -4 addr; ps', { sandbox: node }), /172\.30\.0\.2.*\/pause/s)
  await t.rejects(pod({ sysctls: { 'net.absent': '1' } }), /net.absent/)
  await runtime.removeSandbox(sandbox)
})

t.test('volumes', async (t) => {
  const disk = volume()
  writeFileSync(join(disk.hostPath, 'file'), 'content\n')
  symlinkSync(directory, join(disk.hostPath, 'out'))
  const mounts = [
    { ...disk, subPath: 'file', containerPath: '/v/f', readOnly: true },
    { ...disk, subPath: 'a/b' },
  ]
  t.equal(await output('cat /v/f; stat -c %a /v; touch /v/kept /v/f 2>&1', { mounts }), 'content\n777\ntouch: /v/f: Read-only file system')
  t.ok(existsSync(join(disk.hostPath, 'a/b/kept')), 'removing the container keeps the data')
  await t.rejects(start('true', { mounts: [{ ...disk, subPath: 'out/made' }] }), /not within volume path/)
  t.notOk(existsSync(join(directory, 'made')))
  const memory = volume()
  await runtime.mountMemory(memory.hostPath, { sizeBytes: 65_536 })
  t.match(await output('head -c 99999 /dev/zero >/v/f', { mounts: [memory] }), /No space|I\/O error/)
  t.equal(await output('wc -c </v/f', { mounts: [memory] }), '65536')
  t.same(readdirSync(memory.hostPath), [])
  t.equal(await output('stat -c %a /v /part', { mounts: [memory, { ...memory, containerPath: '/part', subPath: 'new' }] }), '1777\n1777')
  const image = { image: 'app', hostPath: '', containerPath: '/i', subPath: 'data', readOnly: true }
  t.equal(await output('cat /i/seed; touch /i/x 2>&1', { mounts: [image] }), 'seed\ntouch: /i/x: Read-only file system')
})

if (identity !== 'root')
  t.test("a rootless container can mount the host's /dev", async (t) => {
    const mounts = [{ hostPath: '/dev', containerPath: '/dev', readOnly: false }]
    t.has(await run('test -c /dev/null', { mounts, security: { privileged: true } }), { code: 0 })
  })

t.test('mount propagation', async (t) => {
  const shared = volume()
  const reader = await start('until cat /v/m/f 2>/dev/null; do sleep 0.1; done', {
    mounts: [{ ...shared, propagation: 'HostToContainer' }],
  })
  const writer = { mounts: [{ ...shared, propagation: 'Bidirectional' }], security: { privileged: true } }
  t.equal(await output('mkdir /v/m; mount -t tmpfs tmpfs /v/m; echo seen >/v/m/f', writer), '')
  t.equal((await ended(reader)).log, 'seen')
  t.match(await output('touch /v/m/g', { mounts: [{ ...shared, readOnly: true, recursiveReadOnly: true }] }), /Read-only/)
  t.notMatch(readFileSync('/proc/self/mounts', 'utf8'), /volume-|\/runtime\//, 'the host sees no mount')
})

t.test('exec, attach, terminals and port-forward', async (t) => {
  const id = await start('nc -ll -p 80 -e wc -c & read line; echo got $line', { stdin: true })
  const piped = await runtime.exec(id, { command: ['sh', '-c', 'cat /dev/stdin; echo e >&2; exit 4'], stdin: true, tty: false })
  void piped.write(Buffer.alloc(3_000_000, 'x')).then(() => piped.end())
  const { stdout, ...rest } = await drain(piped)
  t.has({ ...rest, bytes: stdout.length }, { code: 4, stderr: 'e\n', bytes: 3_000_000 })
  t.has(await runtime.execSync(id, ['sleep', '999'], 100), { timedOut: true })
  await t.rejects(runtime.execSync(id, ['absent'], 0), /absent.*not found/)
  const connection = await until('it listens', () => runtime.dial(defaultPod, 80, { localhost: true }))
  await connection.write(Buffer.from('four'))
  connection.end()
  t.equal(await text(connection.input), '4\n')
  const script = 'read line; stty size; echo $TERM; exit 5'
  const terminal = { stdin: true, tty: true }
  for (const session of [
    await runtime.exec(id, { command: ['sh', '-c', script], ...terminal }),
    await runtime.attach(await start(script, terminal), terminal),
  ]) {
    session.resize(100, 40)
    await session.write(Buffer.from('hi\r'))
    t.has(await drain(session), { code: 5, stdout: 'hi\r\n40 100\r\nxterm\r\n' })
  }
  const attached = await runtime.attach(id, { stdin: true, tty: false })
  await attached.write(Buffer.from('this\n'))
  t.has(await drain(attached), { code: 0, stdout: 'got this\n' })
})

t.test('a terminal keeps the output of a command that exits at once', { timeout: 100_000 }, async (t) => {
  const id = await start('sleep 999')
  const exec = () => runtime.exec(id, { command: ['echo', 'out'], stdin: true, tty: true }).then(drain)
  const results = []
  while (results.length < (probe.setup.engine === 'crun' ? 48 : 8)) results.push(...(await Promise.all(Array.from({ length: 8 }, exec))))
  t.same(
    results.filter(({ code, stdout }) => code !== 0 || stdout !== 'out\r\n'),
    [],
  )
  t.has(await run('echo out; exit 3', { tty: true }), { code: 3, log: 'out' })
  t.match(await runtime.exec(id, { command: ['absent'], stdin: true, tty: true }).then(drain), { code: 127, message: /absent.*not found/ })
})

t.test('commands that exit at once', { timeout: 100_000 }, async (t) => {
  const id = await start('sleep 999')
  const command = ['sh', '-c', 'echo out; exit 2']
  const both = () => [runtime.execSync(id, command, 0), runtime.exec(id, { command, stdin: false, tty: false }).then(drain)]
  const results = []
  while (results.length < (probe.setup.engine === 'crun' ? 200 : 20)) results.push(...(await Promise.all([...both(), ...both()])))
  t.same([...new Set(results.map(({ code, stdout }) => `${code} ${stdout}`))], ['2 out\n'])
})

t.test("a command has its container's settings", async (t) => {
  const show = `grep -E '^(Umask|[UG]id|Groups|Sig(Blk|Ign)|Cap...|NoNewPrivs|Seccomp|Cpus_allowed):' /proc/self/status
    cat /proc/self/oom_score_adj /proc/self/cgroup /proc/self/limits; for ns in /proc/self/ns/*; do readlink $ns; done; env | sort; echo shown`
  const security = { noNewPrivileges: true, seccomp: { type: 'RuntimeDefault' }, dropCapabilities: ['CHOWN'] }
  const user = identity === 'single-uid' ? {} : { image: 'app' }
  const id = await start(`{ ${show}; } > /tmp/own; echo ready; sleep 999`, { ...user, security, oomScoreAdj: 876 })
  await logged(id, 'ready')
  const exec = async (script) => String((await runtime.execSync(id, ['sh', '-c', script], 0)).stdout)
  const own = await exec('cat /tmp/own')
  t.match(own, /^876$/m)
  t.equal(await exec(show), own)
})

if (identity === 'root')
  t.test("a container's group holds only its own processes", async (t) => {
    const count = 'cd /sys/fs/cgroup; [ -d pids ] && cd pids; read n < pids.current'
    const untilCount = (wanted) => `for i in $(seq 200); do ${count}; [ $n = ${wanted} ] && break; sleep 0.05; done; echo $n`
    for (const tty of [false, true]) {
      t.equal(await output(`${count}; echo $n`, { tty, security: { privileged: true } }), '1', 'from the start, if it is privileged')
      t.equal(await output(untilCount(1), { tty }), '1')
      const session = await runtime.exec(await start('exec sleep 999'), { command: ['sh', '-c', untilCount(2)], stdin: false, tty })
      t.equal((await drain(session)).stdout.trim(), '2')
    }
  })

t.test('resources', async (t) => {
  const hog = 'exec dd if=/dev/zero of=/dev/null bs=80M'
  const memoryLimitBytes = 40 * 2 ** 20
  t.has(await run(hog, { memoryLimitBytes }), { code: 137, reason: 'OOMKilled' })
  const id = await start('sleep 999', { memoryLimitBytes, cpuLimitMillis: 900 })
  t.ok((await runtime.stats()).find((each) => each.id === id).memoryBytes > 0)
  const { resizes, features } = await runtime.info()
  if (!resizes) return void t.match(features.resourceLimits, /CPU is not limited/)
  await runtime.updateContainer(id, { memoryLimitBytes: 2 ** 26, cpuLimitMillis: 700 })
  const files = ['memory.max', 'cpu.max', 'memory/memory.limit_in_bytes', 'cpu/cpu.cfs_quota_us'].map((name) => `/sys/fs/cgroup/${name}`)
  t.match(String((await runtime.execSync(id, ['cat', ...files], 0)).stdout), /^67108864\n70000\b/)
  t.has(await run(hog, { sandbox: await pod({ resources: { memoryLimitBytes } }) }), { reason: 'OOMKilled' }, 'pod-level limit')
})

t.test('a restarted kubelet sees the pod that its predecessor was creating', async (t) => {
  const [first, second] = [connect(), connect()]
  pod({ name: 'in-flight' }, first).catch(() => {})
  await first.info()
  first.close()
  t.ok((await second.list()).sandboxes.some(({ config }) => config.name === 'in-flight'))
  second.close()
})

t.test('containers die with their pause container, and all die with the server', async (t) => {
  const id = await start('sleep 999')
  for (const { pid, command } of familyOf(server.pid())) if (command === '/pause') process.kill(pid, 'SIGKILL')
  t.has(await ended(id), { code: 137 })
  await start('sleep 999', { sandbox: await pod() })
  const family = familyOf(server.pid())
  process.kill(server.pid(), 'SIGKILL')
  await until('no process is left', () => survivors(family).length === 0)
  t.same(await until('the server is back', () => runtime.list()), { sandboxes: [], containers: [] })
  t.equal(await output('echo again', { sandbox: await pod() }), 'again')
})
