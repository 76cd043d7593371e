/** Run by members.test.ts. The members are the pods a, b and c, each with a Service of its own. */
import { execSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import t from 'tap'
import { loopObstacle } from '../../src/base/machine/loop-support.js'
import { listFiles, openClaim, openFile } from '../../src/kubernetes/node/faults/drivers/claim-files.js'
import { statusOf } from '../../src/kubernetes/node/runtime/drivers/oci/tracer/procfs.js'
import { descendants } from '../../src/kubernetes/node/runtime/drivers/processes.js'
import { openImageStore } from '../../src/library/index.js'
import { startCluster, until } from '../support/cluster.js'
import { nodePortService } from '../support/network-cluster.js'
import { programsOf } from '../support/troupe.js'
import { injectPodFault } from './effects/injection.js'
import { claim, outputOf, powerLossClass } from './power-support.js'
import { pod } from './support.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 2, replicas: 1 })
const { client, chaos } = cluster
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const waitFor = (name, condition) => cluster.waitFor(`pod/${name}`, condition, { timeoutMs: 200_000 })
const inject = (fault: object) => injectPodFault(cluster, fault)
const named = (...names: string[]) => ({ pods: { default: names } })
const sh = async (name: string, script: string): Promise<string> =>
  (await client.exec(`pod/${name}`, ['sh', '-c', script], { container: 'app' })).stdout.trim()
const container = (name: string, script: string) => ({ name, image: 'busybox', command: ['sh', '-c', script] })
const server = container('app', 'cd /tmp; hostname >name; exec httpd -f')

async function start(name: string, spec: object, labels: object = {}) {
  await cluster.apply(pod(name, { labels: { app: name, ...labels } }, { containers: [server], ...spec }))
  return waitFor(name, 'Ready')
}

const selector = { labelSelectors: { tier: 'db' } }
const members = await Promise.all(
  ['a', 'b', 'c'].map(async (name, i) => {
    await cluster.apply(nodePortService(name, { port: 80 }))
    const { status } = await start(name, { nodeName: `node-${1 + (i % 2)}` }, selector.labelSelectors)
    const { spec } = await client.get(`service/${name}`)
    const { nodePort } = spec.ports[0]
    return { nodePort, addresses: [status.podIP, spec.clusterIP, `${status.hostIP}:${nodePort}`] }
  }),
)
await start('client', {})

/** A member's name appears once for each path that leads to it: direct, cluster IP and NodePort. */
async function reachedFrom(name: string): Promise<string> {
  const requests = members.flatMap(({ addresses }) => addresses).map((address) => `timeout 4 wget -qO- ${address}/name &`)
  return (await sh(name, `${requests.join(' ')} wait`)).split('\n').sort().join('')
}
const reached = (): Promise<string[]> => Promise.all(['a', 'b', 'c', 'client'].map(reachedFrom))
const everyone = 'aaabbbccc'
const untilConnected = () => until('all are connected', async () => (await reached()).every((names) => names === everyone), 100_000)

test('split: only traffic between the sides is dropped', async (t) => {
  await untilConnected()
  for (const [shape, expected, detail] of [
    ['one', ['aaa', 'bbbccc', 'bbbccc'], /^default\/a cut off from default\/b, default\/c$/],
    ['bridge', [everyone, 'aaabbb', 'aaaccc'], /^default\/[bc] cut off from default\/[bc], while default\/a reaches both sides$/],
  ]) {
    const split = await inject({ type: 'pod-split', selector, shape, around: named('a') })
    t.match(split.detail, detail)
    const fromHost = members.map(async ({ nodePort }) => (await fetch(`http://127.0.0.1:${nodePort}/name`)).text())
    t.same(await Promise.all(fromHost), ['a\n', 'b\n', 'c\n'])
    t.same(await reached(), [...expected, everyone], shape)
    t.ok((await chaos.heal(split.id)) > 0)
    await untilConnected()
  }
  const outsider = await inject({ type: 'pod-split', selector, around: named('client') })
  t.same([outsider.actors, outsider.detail], [[], 'not split: "around" matches no member'])
})

const stopped = (): number[] => descendants(process.pid).filter((pid) => statusOf(pid, 'State') === 'T')
const pause = (name: string, more: object = {}) => inject({ type: 'pod-pause', selector: named(name), ...more })

test('pause: containers, overlapping faults, and a process that was already stopped', async (t) => {
  // Kubernetes turns each $$ into $.
  const side = container('side', `setsid sleep 999 & sh -c 'kill -STOP $$$$' & wait`)
  await start('pair', { containers: [server, side], shareProcessNamespace: true })
  await until('one process has stopped itself', () => stopped().length === 1, 30_000)
  const before = stopped()
  const one = await pause('pair', { containerNames: 'side' })
  t.same([stopped().length, await sh('pair', 'wget -qO- 127.0.0.1/name')], [3, 'pair'], 'the other container runs')
  const both = await pause('pair')
  t.same([await chaos.heal(one.id), stopped().length], [1, 4], 'the later fault still holds both')
  t.same([await chaos.heal(both.id), stopped()], [2, before])
  await t.rejects(pause('pair', { containerNames: 'absent' }), /no container "absent"/)
  await pause('pair')
  await client.delete('pod/pair')
  await until('it is deleted', async () => !(await client.list('pods')).some(({ metadata }) => metadata.name === 'pair'), 100_000)
  t.same(stopped(), [])
})

test('pause: a liveness probe restarts the container, and SIGCONT is reported', async (t) => {
  const livenessProbe = { httpGet: { path: '/name', port: 80 }, periodSeconds: 1, failureThreshold: 3 }
  await start('probed', { containers: [{ ...server, livenessProbe }] })
  const killed = await pause('probed')
  await waitFor('probed', ({ status }) => status.containerStatuses[0].restartCount === 1)
  t.same([stopped(), await chaos.heal(killed.id)], [[], 1])
  t.match(killed.lapses(), [{ isComplete: true }])
  const resumed = await pause('a')
  await sh('a', 'kill -CONT 1')
  await t.rejects(chaos.heal(resumed.id), /another process resumed container "app"/)
})

if (process.arch === 'x64')
  test('pause: a tracer that comes or goes does not end it', async (t) => {
    const skew = () => inject({ type: 'pod-clock-skew', timeOffset: '1h', selector: named('a') })
    const earlier = await skew()
    const paused = await pause('a')
    await chaos.heal(earlier.id)
    const later = await skew()
    t.equal(await reachedFrom('client'), 'bbbccc')
    t.equal(await chaos.heal(paused.id), 1)
    t.equal(await reachedFrom('client'), everyone)
    await chaos.heal(later.id)
  })

const role = { command: ['sh', '-c', 'echo >>/tmp/checks; wget -qO- 127.0.0.1/role'], output: 'primary' }
const run = (steps: object[], options: object = {}) =>
  chaos.run({ name: 'p', duration: '5m', steps }, { workload: false, checks: false, ...options }).result

async function promote(primary: string): Promise<void> {
  for (const name of 'abc') {
    const role = name === primary ? 'primary' : 'replica'
    await sh(name, `echo ${role} >/tmp/role`)
    await client.patch(`pod/${name}`, { metadata: { labels: { role } } })
  }
}

async function injectAndHeal(fault: object) {
  const injection = await inject(fault)
  await chaos.heal(injection.id)
  return injection
}

test('role: a label and a command follow a failover during the plan', async (t) => {
  await promote('a')
  const when = { requests: { verb: 'list', resource: 'podtemplates', namespace: 'default' } }
  const selectors = [{ labelSelectors: { role: 'primary' } }, { ...selector, role }]
  const steps = selectors.map((selector) => ({ when, fault: { type: 'pod-partition', selector } }))
  const [events, ending] = [[], new AbortController()]
  const result = run(steps, { onEvent: (event) => events.push(event), signal: ending.signal })
  await until('the plan runs', () => events.length > 0)
  await promote('b')
  const targets = () => events.filter(({ type }) => type === 'injected').map(({ actors }) => actors)
  await until('both are injected', () => client.list('podtemplates').then(() => targets().length === 2), 30_000).finally(() =>
    ending.abort(),
  )
  await result
  t.same(targets(), [['default/b'], ['default/b']])
  t.equal(await sh('a', 'wc -l </tmp/checks'), '1', 'validation ran no command')
})

test('role: in target and around, with a paused pod, and with a command that cannot run', async (t) => {
  await promote('c')
  const partition = await inject({ type: 'pod-partition', selector: named('client'), target: { selector: { ...selector, role } } })
  t.equal(await reachedFrom('client'), 'aaabbb')
  await chaos.heal(partition.id)
  const paused = await pause('a')
  const { detail } = await injectAndHeal({ type: 'pod-split', shape: 'majority', selector, around: { role } })
  t.equal(detail, 'default/c cut off from default/a, default/b; the role of default/a is unknown: the command timed out after 5 s')
  await until('the command was killed', async () => (await sh('a', 'pidof wget')) === '', 30_000)
  await chaos.heal(paused.id)
  t.equal(await sh('client', 'ls /tmp'), 'name', 'the command ran only in members')
  const select = (role: object) => injectAndHeal({ type: 'pod-pause', selector: { ...named('a'), role } })
  t.same((await select(role)).actors, [])
  for (const broken of [{ command: 'absent' }, { command: ['sh', '-c', 'absent'] }, { ...role, container: 'absent' }])
    await t.rejects(select(broken), { code: 'InjectionFailed', message: /role of default\/a.*absent/s })
})

const claimed = (name: string) => ({ name, persistentVolumeClaim: { claimName: name } })
const truncation = (name: string, more: object = {}) => ({ type: 'pod-file-truncate', selector: named(name), ...more })

test('files: only what the pod can write to in the one claim is damaged', async (t) => {
  const claims = ['data', 'second', 'frozen']
  await cluster.apply(claims.map((name) => claim(name, { storageClassName: undefined })))
  const host = `${process.env.HOME}/host`
  const volumeMounts = [
    { name: 'data', mountPath: '/data', subPath: 'own' },
    { name: 'data', mountPath: '/whole', readOnly: true },
    { name: 'host', mountPath: '/data/host' },
    { name: 'second', mountPath: '/data/second' },
    { name: 'frozen', mountPath: '/frozen', readOnly: true },
  ]
  await start('files', {
    volumes: [{ name: 'host', hostPath: { path: host, type: 'DirectoryOrCreate' } }, ...claims.map(claimed)],
    initContainers: [{ ...container('init', 'echo x >/data/foreign'), volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
    containers: [{ ...server, volumeMounts }],
  })
  const spared = 'host/a second/a hard setuid'
  await sh('files', `cd /data; mkdir wal; echo x | tee wal/1.log ${spared}; chmod u+s setuid; chmod 700 wal; chown -R 999 wal`)
  await sh('files', `cd /data; ln hard twin; ln -s ${host} directory; ln -s ${host}/a soft; ln -s .. up; mkfifo fifo`)
  t.equal((await inject(truncation('files'))).detail, 'default/files: "own/wal/1.log" in volume "data": truncated from 2 to 0 bytes')
  for (const path of [undefined, 'own/directory/a', 'own/up/foreign']) t.equal((await inject(truncation('files', { path }))).hits(), 0)
  for (const [fault, message] of [
    [truncation('files', { volume: 'host' }), /not one of the pod's claims: data, second, frozen/],
    [truncation('files', { volume: 'frozen' }), /no container mounts volume "frozen" for writing/],
    [truncation('a'), /has no PersistentVolumeClaim/],
  ]) {
    await t.rejects(run([{ fault }]), { code: 'InvalidPlan', message })
    await t.rejects(inject(fault), { code: 'InjectionFailed', message })
  }
  t.equal(await sh('files', `cd /data; echo $(cat ${spared} /whole/foreign)`), 'x x x x x')
  t.match((await inject(truncation('files', { volume: 'second' }))).detail, '"a" in volume "second"')
})

if (process.getuid() === 0)
  test('files: a bind mount inside the claim is not entered', async (t) => {
    const cwd = process.env.HOME
    execSync('mkdir -p claim/inner outside; echo x | tee claim/a outside/a; mount --bind outside claim/inner', { cwd })
    const root = await openClaim(`${cwd}/claim`)
    t.teardown(() => root.close())
    t.same([await listFiles(root, ''), await openFile(root, '/inner/a')], [['/a'], undefined])
  })

if (!loopObstacle())
  test('files: damage on a power-loss volume survives a power loss', async (t) => {
    await cluster.apply([powerLossClass(), claim('disk')])
    const containers = [{ ...server, volumeMounts: [{ name: 'disk', mountPath: '/data' }] }]
    await start('disk', { containers, volumes: [claimed('disk')], nodeSelector: { 'kubernetes.io/hostname': 'node-2' } })
    await sh('disk', 'cd /data; printf 12345 >a; sync a .')
    await inject(truncation('disk', { bytes: 2 }))
    await chaos.heal((await chaos.inject({ type: 'power-loss', nodes: 'node-2' })).id)
    t.equal(await outputOf(cluster, 'disk', 'cat /data/a'), '123')
    await waitFor('b', ({ status }) => status.containerStatuses[0].restartCount === 1 && status.containerStatuses[0].ready)
  })

// This comes last, because it ends all containers.
test('pause: no process outlasts its node or the runtime server', async (t) => {
  const crash = () => process.kill(programsOf(process.pid).findLast(({ command }) => command.includes('oci/server')).pid, 'SIGKILL')
  for (const [name, end] of [
    ['b', () => chaos.inject({ type: 'node-stop', nodes: 'node-2' })],
    ['a', crash],
  ]) {
    await pause(name)
    const pids = stopped()
    t.not(pids.length, 0)
    await end()
    await until('they have ended', () => !pids.some((pid) => existsSync(`/proc/${pid}`)), 100_000)
  }
})
