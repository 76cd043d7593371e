/** Tests kubelets with simulated containers in virtual time: runs are deterministic for a seed, and a kubelet crash loses nothing. */
import t from 'tap'
import { ResetTracker } from '../../../../src/kernel/resets.js'
import { type KubeletPorts, kubeletActor } from '../../../../src/kubernetes/node/kubelet/actor.js'
import { createSimulatedProber, createSimulatedVolumes } from '../../../../src/kubernetes/node/kubelet/simulated.js'
import { createSimulatedForwarder } from '../../../../src/kubernetes/node/network/forwarder.js'
import {
  createSimulatedMachine,
  createSimulatedRuntime,
  powerOffMachine,
  type SimulatedMachine,
} from '../../../../src/kubernetes/node/runtime/simulated.js'
import { planCommand } from '../../../../src/kubernetes/node/runtime/simulated-commands.js'
import { createControllerHarness, writeWithStatus } from '../../../support/controller-harness.js'
import { many } from '../../../support/many.js'
import type { Loose } from '../../../support/resource-harness.js'

async function simulate(
  seed: number,
  scenario: (harness: ReturnType<typeof createControllerHarness>, start, machine: SimulatedMachine) => Promise<void>,
): Promise<string[]> {
  const harness = createControllerHarness(seed)
  const machine = createSimulatedMachine()
  const random = harness.random.fork('runtime')
  const history: string[] = []
  harness.api.onChange(({ type, collection, object }) =>
    history.push(
      `${harness.clock.now()} ${type} ${collection} ${object.metadata.name} ${JSON.stringify((object as Loose).status?.phase ?? '')}`,
    ),
  )
  const start = async (more = {}) => {
    const actor = harness.actor('kubelet-n1')
    const ports: KubeletPorts = {
      runtime: () => createSimulatedRuntime({ clock: harness.clock, random, node: 'n1', machine }),
      volumes: createSimulatedVolumes,
      prober: createSimulatedProber,
      forwarder: createSimulatedForwarder,
      transport: () => harness.api.transport,
    }
    const config = { node: 'n1', runtime: 'sim', directory: '/sim', podCidr: '127.244.1.0/24', ...more }
    const resets = new ResetTracker(harness.clock.now, (run) => run())
    await kubeletActor.init({ ...actor.context, resets }, config, ports)
    return Object.assign(() => actor.kill(), { enter: (phase) => resets.enter({ phase, resets: 1, checkpoints: 0 }) })
  }
  await scenario(harness, start, machine)
  harness.stop()
  return history
}
const pod = (name: string, spec: Loose, annotations: Loose = {}): Loose => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'default', annotations },
  spec: { nodeName: 'n1', restartPolicy: 'Always', containers: [{ name: 'c', image: 'nginx' }], ...spec },
})

const phases = (harness: ReturnType<typeof createControllerHarness>, wanted: string) =>
  harness.api.all('pods').filter(({ status }) => status?.phase === wanted)

/** Starts fifteen pods, three of which run to completion, and deletes them. */
function manyPods(seed: number, check: (running: Loose[]) => void = () => {}): Promise<string[]> {
  return simulate(seed, async (harness, start) => {
    await start()
    const job = { restartPolicy: 'Never', containers: [{ name: 'c', image: 'busybox', command: ['sh', '-c', 'sleep 3; exit 0'] }] }
    for (let i = 0; i < 15; i++) await harness.api.put('pods', pod(`p${i}`, i % 5 === 0 ? job : {}))
    await harness.until('all are up or done', () => phases(harness, 'Running').length === 12 && phases(harness, 'Succeeded').length === 3)
    check(phases(harness, 'Running'))
    for (let i = 0; i < 15; i++) void harness.api.transport.request({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/p${i}` })
    await harness.until('all are gone', () => harness.api.all('pods').length === 0)
  })
}

t.test('pods start, finish and are deleted identically for the same seed', async (t) => {
  const first = await manyPods(3, (running) =>
    t.equal(new Set(running.map(({ status }) => status.podIP)).size, 12, 'each pod has its own IP'),
  )
  t.same(await manyPods(3), first)
  t.notSame(await manyPods(4), first)
})

t.test('after a reboot, no pod gets an address that the status of another pod still shows', async (t) => {
  await simulate(5, async (harness, start, machine) => {
    const addresses = () => harness.api.all('pods').flatMap(({ status }) => status?.podIP ?? [])
    const kill = await start()
    for (const name of ['b', 'c']) await harness.api.put('pods', pod(name, {}))
    await harness.until('both run', () => phases(harness, 'Running').length === 2)
    const before = addresses()
    kill()
    powerOffMachine(machine, harness.clock.now())
    await harness.api.put('pods', pod('a', {}))
    const seen = new Set<string>()
    harness.api.onChange(({ object }) => void (object.metadata.name === 'a' && seen.add((object as Loose).status?.podIP)))
    await start()
    await harness.until('all run', () => [...machine.runs.values()].filter(({ state }) => state.type === 'running').length === 3)
    await harness.until('the new pod has an address', () => addresses().length === 3)
    t.same(
      before.filter((address) => seen.has(address)),
      [],
    )
  })
})

t.test('the kubelet restores a status that another writer has changed', async (t) => {
  await simulate(5, async (harness, start) => {
    await start()
    await harness.api.put('pods', pod('a', {}))
    const readiness: string[] = []
    harness.api.onChange(({ object }) => {
      if (object.kind !== 'Pod') return
      const ready = ((object as Loose).status?.conditions as Loose[] | undefined)?.find(({ type }) => type === 'Ready')?.status
      if (ready !== undefined && ready !== readiness.at(-1)) readiness.push(ready)
    })
    await harness.until('it is ready', () => readiness.at(-1) === 'True')
    const seen = structuredClone(harness.api.all('pods')[0]) as Loose
    for (const condition of seen.status?.conditions ?? []) if (condition.type === 'Ready') condition.status = 'False'
    await harness.api.putStatus('pods', seen)
    await harness.until('it is ready again', () => readiness.at(-1) === 'True' && readiness.includes('False'))
    t.same(readiness.slice(-2), ['False', 'True'])
  })
})

/** Runs a pod with one container for a minute. Returns its statuses and the messages of its events. */
async function outcomeOf(fields: Loose, { spec = {}, annotations = {}, config = {} }: Loose = {}) {
  let outcome: Loose
  await simulate(5, async (harness, start) => {
    await start(config)
    await harness.api.put('secrets', { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'present', namespace: 'default' } })
    await harness.api.put('pods', pod('a', { containers: [{ name: 'c', image: 'nginx', ...fields }], ...spec }, annotations))
    await harness.run(60_000)
    const [{ status }] = harness.api.all('pods') as Loose[]
    const events = harness.api.all('events').filter(({ involvedObject }: Loose) => involvedObject.kind === 'Pod') as Loose[]
    outcome = { ...status.containerStatuses[0], events, messages: events.map(({ message }) => message) }
  })
  return outcome
}
const sh = (script: string) => ({ command: ['sh', '-c', script] })

t.test('a probe with an unknown port name is reported, and has no result', async (t) => {
  const error = 'probe errored and resulted in unknown state: strconv.Atoi: parsing "health": invalid syntax'
  const live = await outcomeOf({ livenessProbe: { httpGet: { port: 'health' } } })
  t.match(live, { ready: true, restartCount: 0 })
  t.equal(live.messages.at(-1), `Liveness ${error}`)
  t.match(await outcomeOf({ readinessProbe: { tcpSocket: { port: 'health' } } }), { started: true, ready: false })
  t.match(await outcomeOf({ startupProbe: { httpGet: { port: 'health' } } }), { started: false, restartCount: 0 })
})

t.test('a probe or hook fails if its manifest says so', async (t) => {
  for (const postStart of [{ httpGet: { port: 'admin' } }, { tcpSocket: { port: 80 } }, { exec: { command: ['false'] } }]) {
    const { messages, ready } = await outcomeOf({ lifecycle: { postStart } })
    t.same([ready, messages.includes('PostStartHook failed')], [false, true], JSON.stringify(postStart))
  }
  const probed = (script: string) => outcomeOf({ readinessProbe: { exec: sh(script) } })
  t.equal((await probed('echo no; exit 1')).messages.at(-1), 'Readiness probe failed: no\n')
  t.match((await probed('sleep 2')).messages.at(-1), 'timed out after 1s')
  for (const script of ['test -e /up && exit 0; exit 1', 'false || true', 'false; true', 'echo a | grep b && exit 1', 'sleep 9 &'])
    t.equal((await probed(script)).ready, true, script)
})

t.test('an invalid image, variable or medium is reported as upstream does', async (t) => {
  t.match((await outcomeOf({ image: 'Nginx' })).state.waiting.message, /format: repository name \(library\/Nginx\) must be lowercase$/)
  t.equal((await outcomeOf({ image: 'troupe-missing-image', imagePullPolicy: 'Never' })).state.waiting.reason, 'ErrImageNeverPull')
  const env = [{ name: 'CPU', valueFrom: { resourceFieldRef: { containerName: 'other', resource: 'limits.cpu' } } }]
  const unresolved = await outcomeOf({ env })
  t.equal(unresolved.state.waiting.message, 'container other not found')
  t.ok(unresolved.events.at(-1).count < 15, 'the retries leave room for later events')
  const volumes = ['Tape', 'HugePages'].map((medium, i) => ({ name: `v${i}`, emptyDir: { medium } }))
  t.match((await outcomeOf({}, { spec: { volumes } })).messages, [/"v0" : unknown storage medium "Tape"$/, /"v1" : .*no resource request/])
  const secret = { secretName: 'present', items: [{ key: 'other', path: 'file' }] }
  t.match((await outcomeOf({}, { spec: { volumes: [{ name: 'v', secret }] } })).messages, [/ : references non-existent secret key: other$/])
  t.match((await outcomeOf({}, { spec: { imagePullSecrets: [{ name: 'absent' }] } })).messages[0], 'image pull secrets (absent)')
})

t.test("events have the wording of the cluster's version", async (t) => {
  const messagesOn = async (kubernetesVersion: string) =>
    (await outcomeOf({ image: 'nginx:1' }, { config: { kubernetesVersion } })).messages
  t.match(await messagesOn('1.34'), [/on machine$/, 'Created container: c', 'Started container c'])
  t.match(await messagesOn('1.35'), [/accessed by the pod$/, 'Container created', 'Container started'])
})

t.test('a container gets time to stop even with a grace period of 0', async (t) => {
  const spec = { terminationGracePeriodSeconds: 0, restartPolicy: 'Never' }
  t.equal((await outcomeOf({ livenessProbe: { exec: { command: ['false'] } } }, { spec })).state.terminated.exitCode, 0)
})

t.test('a termination message comes from the annotation, the command or the log', async (t) => {
  const messageOf = async (fields: Loose, annotations = {}) =>
    (await outcomeOf(fields, { annotations, spec: { restartPolicy: 'Never' } })).state.terminated.message
  const fallback = { terminationMessagePolicy: 'FallbackToLogsOnError' }
  t.equal(await messageOf({}, { 'troupe.dev/exit-code': '1', 'troupe.dev/termination-message': 'given' }), 'given')
  t.equal(await messageOf(sh(`echo "a;  b">/dev/termination-log && printf 'c' >> /dev/termination-log`)), 'a;  b\nc')
  t.equal(await messageOf({ ...sh('echo -n own >/end; echo other >/dev/termination-log'), terminationMessagePath: '/end' }), 'own')
  t.equal(await messageOf({ ...sh('echo full >&2; echo $UNKNOWN; exit 1'), ...fallback }), 'c of a started\nfull\n')
  t.equal(await messageOf({ ...sh('echo fine'), ...fallback }), undefined)
})

t.test('a force-deleted pod is stopped without a report of its end', async (t) => {
  await simulate(5, async (harness, start, machine) => {
    await start()
    await harness.api.put('pods', pod('a', {}))
    await harness.until('it runs', () => phases(harness, 'Running').length === 1)
    const body = new TextEncoder().encode(JSON.stringify({ gracePeriodSeconds: 0 }))
    const requests = t.capture(harness.api.transport, 'request', harness.api.transport.request)
    void harness.api.transport.request({ method: 'DELETE', path: '/api/v1/namespaces/default/pods/a', body })
    await harness.until('its container is removed', () => machine.runs.size === 0)
    const removedAt = harness.clock.now()
    await harness.until('requests in flight have arrived', () => harness.clock.now() > removedAt + 1_000)
    // The server sets deletionTimestamp before it removes the pod. The kubelet may react with one status, in which the container still
    // runs.
    const [deletion, ...others] = requests.args().flatMap(([request]) => (request.path.includes('/pods/a') ? request : []))
    t.equal(deletion.method, 'DELETE')
    t.ok(others.length <= 1)
    for (const { body } of others) t.ok(JSON.parse(new TextDecoder().decode(body)).status.containerStatuses[0].state.running)
  })
})

t.test("a discarded pod's preStop hook does not stop the pod that resumes in its place", async (t) => {
  await simulate(5, async (harness, start) => {
    const { api, clock } = harness
    const kubelet = await start()
    const manifest = () => pod('a', { containers: [{ name: 'c', image: 'nginx', lifecycle: { preStop: { sleep: { seconds: 5 } } } }] })
    await api.put('pods', manifest())
    await harness.until('it runs', () => phases(harness, 'Running').length === 1)
    const { status } = structuredClone(api.get('pods', 'default/a'))
    void api.transport.request({ method: 'DELETE', path: '/api/v1/namespaces/default/pods/a' })
    await harness.until('its hook has begun', () => api.all('events').some(({ reason }) => reason === 'Killing'))
    kubelet.enter('held')
    await api.remove('pods', 'default/a')
    await writeWithStatus(api, 'pods', { ...manifest(), status })
    const restoredAt = clock.now()
    await harness.until('the kubelet has seen it', () => clock.now() > restoredAt + 100)
    kubelet.enter('restored')
    await harness.until('the hook has ended', () => clock.now() > restoredAt + 10_000)
    t.same(api.get('pods', 'default/a').status.containerStatuses, status.containerStatuses)
  })
})

t.test('annotations decide how a simulated pod runs', async (t) => {
  await simulate(5, async (harness, start) => {
    await start()
    await harness.api.put('pods', pod('fails', { restartPolicy: 'Never' }, { 'troupe.dev/run-seconds': '2', 'troupe.dev/exit-code': '7' }))
    await harness.until('it fails', () => phases(harness, 'Failed').length === 1)
    t.match(harness.api.get('pods', 'default/fails').status.containerStatuses[0].state, { terminated: { exitCode: 7, reason: 'Error' } })
  })
})

t.test('pods follow a normal life without annotations', async (t) => {
  await simulate(5, async (harness, start) => {
    await start()
    const app = { name: 'c', image: 'example.test/kubectl:1', args: ['--verbose'] }
    const once = { restartPolicy: 'Never', containers: [app] }
    const job = (name: string, command: string[]) => {
      const made = pod(name, { ...once, containers: [{ ...app, command, args: [] }] })
      made.metadata.ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name, uid: name }]
      return made
    }
    const initContainers = [
      { ...app, name: 'sidecar', restartPolicy: 'Always' },
      { ...app, name: 'init' },
    ]
    const cases: [Loose, string][] = [
      [pod('init', { initContainers }), 'Running'],
      [pod('non-root', { securityContext: { runAsNonRoot: true }, containers: [app] }), 'Running'],
      [pod('root-image', { securityContext: { runAsNonRoot: true } }), 'Pending'],
      [pod('csi', { volumes: [{ name: 'v', csi: { driver: 'example.test' } }] }), 'Running'],
      [pod('bare', once), 'Running'],
      [pod('hook', once, { 'helm.sh/hook': 'test' }), 'Succeeded'],
      [job('job', ['/migrate']), 'Succeeded'],
      [job('polls', ['sh', '-c', 'while true; do nc -z db 5432 && break; done']), 'Succeeded'],
      [job('fails', ['false']), 'Failed'],
      [job('idles', ['sleep', 'infinity']), 'Running'],
      [job('sleeps', ['sh', '-c', 'sleep 1h; /migrate']), 'Running'],
    ]
    for (const [each] of cases) await harness.api.put('pods', each)
    await harness.run(10_000)
    for (const [{ metadata }, phase] of cases)
      t.equal(harness.api.get('pods', `default/${metadata.name}`).status.phase, phase, metadata.name)
  })
})

t.test('a kubelet that crashes at any moment loses no pod and starts no container twice', async (t) => {
  for (let seed = 1; seed <= 5; seed++) {
    await simulate(seed, async (harness, start, machine) => {
      let kill = await start()
      for (let i = 0; i < 4; i++) await harness.api.put('pods', pod(`p${i}`, {}))
      for (let crash = 0; crash < 4; crash++) {
        await harness.run(harness.random.fork(`crash ${crash}`).between(10, 400))
        kill()
        await harness.run(50)
        kill = await start()
      }
      await harness.until(`all run (seed ${seed})`, () => phases(harness, 'Running').length === 4)
      const restarts = harness.api.all('pods').map(({ status }) => status.containerStatuses[0].restartCount)
      if (restarts.some((count) => count !== 0)) t.fail(`containers were restarted needlessly: ${restarts} (seed ${seed})`)
      await harness.run(6_000)
      t.equal(phases(harness, 'Running').length, 4)
      t.equal([...machine.runs.values()].filter(({ state }) => state.type === 'running').length, 4, 'one container per pod')
    })
  }
})

t.test('planCommand derives the run time and exit code from the command', async (t) => {
  t.hasStrict(planCommand(['sleep', '5']), { runMs: 5001, code: 0 })
  t.hasStrict(planCommand(['sh', '-c', 'echo x; sleep 2 && exit 3']), { runMs: 2001, code: 3 })
  t.hasStrict(planCommand(['false']), { runMs: 1, code: 1 })
  t.hasStrict(planCommand(['nginx', '-g', 'daemon off;']), { runMs: undefined, code: 0 })
  t.hasStrict(planCommand([]), { runMs: undefined, code: 0 })
  t.hasStrict(planCommand(['/usr/bin/bash', '-ec', 'echo "a; exit 1"; /bin/sleep "2"\n']), { runMs: 2001, code: 0 })
  const servers = [['--events-addr=http://events.example./'], ['--flag=/etc/hostname'], ['/app/echo'], ['/data/'], [''], ['echo server']]
  for (const argv of servers) t.equal(planCommand(argv).runMs, undefined, JSON.stringify(argv))
  t.hasStrict(planCommand(['echo', 'a;', 'exit', '1']), { runMs: 1, code: 0 }, 'arguments are not a script')
})

const remove = (harness: ReturnType<typeof createControllerHarness>, name: string) =>
  harness.api.transport.request({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/${name}` })

t.test('a pod with 120 containers starts and stops with few status writes', async (t) => {
  const history = await simulate(1, async (harness, start, machine) => {
    await start()
    await harness.api.put('pods', pod('wide', { containers: many(120, (i) => ({ name: `c${i}`, image: 'nginx' })) }))
    await harness.until('it runs', () => phases(harness, 'Running').length === 1)
    t.equal(phases(harness, 'Running')[0]?.status.containerStatuses.filter(({ ready }) => ready).length, 120)
    t.equal(machine.runs.size, 120)
    void remove(harness, 'wide')
    await harness.until('it is gone', () => harness.api.all('pods').length === 0)
  })
  const writes = history.filter((line) => line.includes(' pods wide ')).length
  t.ok(writes < 40, `${writes} writes`)
})

t.test('a large pod whose status cannot be stored is still deleted', async (t) => {
  await simulate(1, async (harness, start, machine) => {
    const { transport } = harness.api
    const send = transport.request.bind(transport)
    let refusals = 0
    transport.request = async (request, ...rest) => {
      if (!request.path.endsWith('/pods/large/status')) return send(request, ...rest)
      refusals++
      throw new Error('etcdserver: request is too large')
    }
    await start()
    await harness.api.put('pods', pod('large', { containers: [{ name: 'c', image: 'nginx', args: ['x'.repeat(300_000)] }] }))
    await harness.run(30_000)
    t.equal(machine.runs.size, 1)
    t.ok(refusals > 1 && refusals < 10, `${refusals} attempts in 30 s`)
    void remove(harness, 'large')
    await harness.until('it is gone', () => harness.api.all('pods').length === 0)
  })
})

t.test('variables that double at each step are a configuration error', async (t) => {
  await simulate(1, async (harness, start) => {
    await start()
    const env = many(60, (i) => ({ name: `V${i}`, value: i === 0 ? 'x' : `$(V${i - 1})$(V${i - 1})` }))
    await harness.api.put('pods', pod('doubling', { containers: [{ name: 'c', image: 'nginx', env }] }))
    const waiting = (): Loose => harness.api.all('pods')[0]?.status?.containerStatuses?.[0].state.waiting
    await harness.until('it is refused', () => waiting()?.message !== undefined)
    t.strictSame(waiting(), {
      reason: 'CreateContainerConfigError',
      message: "the container's environment and arguments expand to more than 6291456 characters",
    })
  })
})

for (const [what, specOf] of Object.entries({
  'pull secrets': (names: string[]) => ({ imagePullSecrets: names.map((name) => ({ name })) }),
  volumes: (names: string[]) => ({ volumes: names.map((name) => ({ name, secret: { secretName: name, optional: true } })) }),
  variables: (names: string[]) => ({
    containers: [{ name: 'c', image: 'nginx', envFrom: names.map((name) => ({ secretRef: { name, optional: true } })) }],
  }),
}))
  t.test(`a deleted pod's remaining ${what} are not read`, async (t) => {
    await simulate(1, async (harness, start) => {
      const { transport } = harness.api
      const send = transport.request.bind(transport)
      let reads = 0
      transport.request = async (request, ...rest) => {
        if (request.path.includes('/secrets/') && ++reads === 200) void remove(harness, 'wide')
        return send(request, ...rest)
      }
      await start()
      await harness.api.put('pods', pod('wide', specOf(many(2000, (i) => `s${i}`))))
      await harness.until('it is gone', () => reads >= 200 && harness.api.all('pods').length === 0)
      await harness.run(60_000)
      t.ok(reads < 1000, `${reads} reads`)
    })
  })
