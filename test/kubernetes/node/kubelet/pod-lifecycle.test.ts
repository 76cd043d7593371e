/** Tests the pod state machine: the actions for each event, and that no order of events breaks its invariants. */
import t from 'tap'
import { createRandom, type Random } from '../../../../src/base/random.js'
import { backoff } from '../../../../src/kubernetes/node/kubelet/container-lifecycle.js'
import { adopt } from '../../../../src/kubernetes/node/kubelet/pod-adoption.js'
import { advance } from '../../../../src/kubernetes/node/kubelet/pod-lifecycle.js'
import { newPodState, type PodAction, type PodEvent, type PodState } from '../../../../src/kubernetes/node/kubelet/pod-state.js'
import { podStatus, qosClassOf } from '../../../../src/kubernetes/node/kubelet/status.js'
import type { Loose } from '../../../support/resource-harness.js'

const epoch = Date.UTC(2026, 0, 1)

/** Drives one pod's state machine with explicit events and times. */
function drive(spec: Loose, metadata: Loose = {}) {
  const pod: Loose = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p', namespace: 'ns', uid: 'u', generation: 1, ...metadata }, spec }
  const state = newPodState(pod as never, epoch)
  let now = epoch
  let ids = 0
  const step = (event: PodEvent): PodAction[] => advance(state, event, now)
  return {
    state,
    step,
    at: (ms: number) => (now = epoch + ms),
    get now() {
      return now
    },
    /** Makes the volumes and the sandbox ready, and returns the next actions. */
    prepare(): PodAction[] {
      step({ type: 'spec', pod: state.pod })
      step({ type: 'volumes-ready' })
      return step({ type: 'sandbox-ready', id: 'box', ip: '127.244.1.10' })
    },
    run(name: string, hook = false): PodAction[] {
      const id = `${name}-${++ids}`
      step({ type: 'container-created', name, id, imageId: 'image' })
      return step({ type: 'container-started', name, id, hook })
    },
    exit(name: string, code: number): PodAction[] {
      const record = state.containers.find((each) => each.name === name)
      return step({
        type: 'container-exited',
        name,
        id: record?.id ?? '',
        exit: { code, reason: code ? 'Error' : 'Completed', message: '', startedAt: now, finishedAt: now, containerId: record?.id ?? '' },
      })
    },
    remove(graceSeconds = 30): PodAction[] {
      return step({
        type: 'spec',
        pod: {
          ...state.pod,
          metadata: { ...state.pod.metadata, deletionTimestamp: new Date(now).toISOString(), deletionGracePeriodSeconds: graceSeconds },
        },
      })
    },
    status: (): Loose => podStatus(state, '127.244.1.1', now, state.pod.status ?? {}),
    phaseOf: (name: string) => state.containers.find((each) => each.name === name)?.phase,
  }
}
const names = (actions: readonly PodAction[]) =>
  actions
    .filter(({ type }) => type !== 'event' && type !== 'wake')
    .map((action) => ('name' in action ? `${action.type} ${action.name}` : action.type))
const wakes = (actions: readonly PodAction[]) => actions.flatMap((action) => (action.type === 'wake' ? [action.at - epoch] : []))
const container = (name: string, more: Loose = {}) => ({ name, image: 'busybox', ...more })
const conditionOf = (status: Loose, type: string) => status.conditions.find((each: Loose) => each.type === type)

t.test('a pod gets volumes, a sandbox and containers, in that order', async (t) => {
  const pod = drive({ containers: [container('a'), container('b')] })
  t.same(names(pod.step({ type: 'spec', pod: pod.state.pod })), ['set-up-volumes'])
  t.same(names(pod.step({ type: 'volumes-ready' })), ['run-sandbox'])
  t.match(pod.status(), { phase: 'Pending', containerStatuses: [{ state: { waiting: { reason: 'ContainerCreating' } } }, Object] })
  t.same(names(pod.step({ type: 'sandbox-ready', id: 'box', ip: '127.244.1.10' })), ['start-container a', 'start-container b'])
  t.same(names(pod.run('a')), [])
  t.match(pod.status(), { phase: 'Pending' }, 'only one of two containers runs')
  t.match(conditionOf(pod.status(), 'Ready'), {
    status: 'False',
    reason: 'ContainersNotReady',
    message: 'containers with unready status: [b]',
  })
  pod.run('b')
  t.match(pod.status(), { phase: 'Running', podIP: '127.244.1.10' })
  t.equal(conditionOf(pod.status(), 'Ready').status, 'True')
})

t.test('the adopted containers of a pod that has ended are stopped before the clean-up', async (t) => {
  for (const event of [{ type: 'timer' }, { type: 'rejected', reason: 'OutOfcpu', message: '' }] as const) {
    const pod = drive({ containers: [container('a')] })
    pod.prepare()
    pod.run('a')
    // As after a restart of the kubelet, if another writer has set the phase.
    if (event.type === 'timer') pod.state.terminal = { phase: 'Failed', reason: '', message: '' }
    t.same(names(pod.step(event)), ['stop-container a'])
    t.same(names(pod.exit('a', 143)), ['clean-up'])
    t.equal(pod.status().phase, 'Failed')
  }
})

t.test('the late response to the start of a run that has exited is not taken for the next run', async (t) => {
  const exit = { code: 128, reason: 'StartError', message: '', startedAt: 0, finishedAt: epoch, containerId: 'first' }
  const responses: PodEvent[] = [
    { type: 'container-started', name: 'a', id: 'first', hook: false },
    { type: 'container-failed', name: 'a', reason: 'RunContainerError', message: '', exit },
  ]
  for (const response of responses) {
    const pod = drive({ containers: [container('a')] })
    pod.prepare()
    pod.step({ type: 'container-created', name: 'a', id: 'first', imageId: 'image' })
    t.same(names(pod.exit('a', 1)), ['start-container a'])
    pod.step(response)
    t.equal(pod.phaseOf('a'), 'starting', response.type)
    t.strictSame(names(pod.remove()), [])
    t.match(pod.run('a').at(-1), { type: 'stop-container', id: 'a-1' })
  }
})

t.test('failed volume and sandbox setup is retried', async (t) => {
  const pod = drive({ containers: [container('a')] })
  pod.step({ type: 'spec', pod: pod.state.pod })
  t.same(wakes(pod.step({ type: 'volumes-failed', failures: [{ reason: 'FailedMount', message: 'no' }] })), [backoff.syncMs])
  pod.at(backoff.syncMs)
  t.same(names(pod.step({ type: 'timer' })), ['set-up-volumes'])
  pod.step({ type: 'volumes-ready' })
  t.match(pod.step({ type: 'sandbox-failed', message: 'no' })[0], { reason: 'FailedCreatePodSandBox' })
  pod.at(2 * backoff.syncMs)
  t.same(names(pod.step({ type: 'timer' })), ['run-sandbox'])
})

t.test('the last container to fail its probe stops a pod that never restarts', async (t) => {
  const pod = drive({ restartPolicy: 'Never', containers: ['a', 'b'].map((name) => container(name, { startupProbe: {} })) })
  pod.prepare()
  for (const name of ['a', 'b']) pod.run(name)
  const messages = pod.state.containers.map(
    ({ name, id }) => pod.step({ type: 'probe', name, id, probe: 'startup', healthy: false })[0].message,
  )
  t.strictSame(messages, ['Container a failed startup probe', 'Stopping container b'])
})

t.test('before 1.36, a pod with a sidecar that fails in a back-off is no longer Initialized', async (t) => {
  for (const [forgetsInit, expected] of [
    [true, 'False'],
    [false, 'True'],
  ]) {
    const pod = drive({ initContainers: [container('s', { restartPolicy: 'Always' })], containers: [container('a')] })
    pod.state.forgetsInit = forgetsInit
    pod.prepare()
    pod.run('s')
    for (const code of [1, 2]) {
      pod.run('a')
      pod.exit('a', code)
    }
    t.equal(conditionOf(pod.status(), 'Initialized').status, 'True')
    pod.step({ type: 'fail', reason: 'DeadlineExceeded', message: '' })
    pod.exit('s', 0)
    pod.step({ type: 'cleaned' })
    t.equal(conditionOf(pod.status(), 'Initialized').status, expected)
  }
})

t.test('restart policies', async (t) => {
  const table: [string, number, string, string][] = [
    ['Always', 0, 'starting', 'Running'],
    ['Always', 1, 'starting', 'Running'],
    ['OnFailure', 0, 'exited', 'Succeeded'],
    ['OnFailure', 1, 'starting', 'Running'],
    ['Never', 0, 'exited', 'Succeeded'],
    ['Never', 1, 'exited', 'Failed'],
  ]
  for (const [restartPolicy, code, phase, podPhase] of table) {
    const pod = drive({ restartPolicy, containers: [container('a')] })
    pod.prepare()
    pod.run('a')
    pod.exit('a', code)
    if (podPhase !== 'Running') pod.step({ type: 'cleaned' })
    t.same([pod.phaseOf('a'), pod.status().phase], [phase, podPhase], `${restartPolicy}, exit ${code}`)
  }
})

t.test('the restart back-off is 0, 10 s, 20 s, … 300 s, and resets after ten minutes of running', async (t) => {
  const pod = drive({ containers: [container('a')] })
  pod.prepare()
  let ms = 0
  const delays: number[] = []
  for (let i = 0; i < 8; i++) {
    pod.run('a')
    pod.at((ms += 1000))
    const [wake] = wakes(pod.exit('a', 1))
    delays.push(wake === undefined ? 0 : wake - ms)
    if (wake === undefined) continue
    t.match(pod.status().containerStatuses[0].state, {
      waiting: { reason: 'CrashLoopBackOff', message: /^back-off (\d+m)?\d+s restarting failed container=a pod=p_ns\(u\)$/ },
    })
    t.same(wakes(pod.exit('a', 1)), [wake], 'a repeated exit event changes nothing')
    t.equal(pod.status().containerStatuses[0].restartCount, i, 'a restart counts once it has happened')
    pod.at((ms = wake))
    t.same(names(pod.step({ type: 'timer' })), ['start-container a'])
    t.same(names(pod.exit('a', 1)), [], 'a repeated exit event is also ignored while the next run starts')
  }
  t.same(delays, [0, 10_000, 20_000, 40_000, 80_000, 160_000, 300_000, 300_000])
  pod.run('a')
  pod.at((ms += 601_000))
  t.same(names(pod.exit('a', 1)), ['start-container a'])
  pod.run('a')
  t.equal(pod.status().containerStatuses[0].restartCount, 9)
})

t.test('init containers run one by one, and a sidecar starts before later containers and stops last', async (t) => {
  const pod = drive({
    restartPolicy: 'Never',
    initContainers: [container('i1'), container('s', { restartPolicy: 'Always', startupProbe: {} }), container('i2')],
    containers: [container('m')],
  })
  t.same(names(pod.prepare()), ['start-container i1'])
  t.match(pod.status(), { phase: 'Pending', containerStatuses: [{ state: { waiting: { reason: 'PodInitializing' } } }] })
  pod.run('i1')
  t.same(names(pod.exit('i1', 0)), ['start-container s'])
  t.same(names(pod.run('s')), [], 'the sidecar has not passed its startup probe')
  t.same(names(pod.step({ type: 'probe', name: 's', id: 's-2', probe: 'startup', healthy: true })), ['start-container i2'])
  t.match(conditionOf(pod.status(), 'Initialized'), { status: 'False', message: 'containers with incomplete status: [i2]' })
  pod.run('i2')
  t.same(names(pod.exit('i2', 0)), ['start-container m'])
  pod.run('m')
  t.same(names(pod.exit('s', 1)), ['start-container s'], 'a sidecar is restarted')
  pod.run('s')
  t.same(names(pod.exit('m', 0)), ['stop-container s'])
  t.same(names(pod.exit('s', 137)), ['clean-up'], 'the sidecar is not restarted once the pod is done')
  t.match(pod.status(), { phase: 'Succeeded' })
})

t.test('a failing init container fails the pod under restartPolicy Never, and is retried otherwise', async (t) => {
  const never = drive({ restartPolicy: 'Never', initContainers: [container('i')], containers: [container('m')] })
  never.prepare()
  never.run('i')
  t.same(names(never.exit('i', 1)), ['clean-up'])
  t.match(never.status(), { phase: 'Failed' })
  const always = drive({ initContainers: [container('i')], containers: [container('m')] })
  always.prepare()
  always.run('i')
  t.same(names(always.exit('i', 1)), ['start-container i'])
})

t.test('images that cannot be pulled back off', async (t) => {
  const pod = drive({ containers: [container('a')] })
  pod.prepare()
  const fail = () => pod.step({ type: 'container-failed', name: 'a', reason: 'ErrImagePull', message: 'why' })
  fail()
  t.match(pod.status().containerStatuses[0].state, { waiting: { reason: 'ErrImagePull', message: 'why' } })
  pod.at(1000)
  t.same(wakes(pod.step({ type: 'timer' })), [10_000])
  t.match(pod.status().containerStatuses[0].state, {
    waiting: { reason: 'ImagePullBackOff', message: 'Back-off pulling image "busybox": ErrImagePull: why' },
  })
  pod.at(10_000)
  t.same(names(pod.step({ type: 'timer' })), ['start-container a'])
  fail()
  t.match(pod.state.containers[0]?.retryAt, epoch + 30_000)
})

t.test('deletion stops, cleans up, and then deletes the object', async (t) => {
  const pod = drive({ containers: [container('a')] })
  pod.prepare()
  pod.run('a')
  const actions = pod.remove(7)
  t.match(
    actions.filter(({ type }) => type === 'stop-container'),
    [{ graceMs: 7000, runPreStop: true }],
  )
  t.equal(conditionOf(pod.status(), 'Ready').status, 'True', 'a terminating pod stays ready until it is gone')
  t.same(names(pod.remove(7)), [], 'seeing the same deletion again changes nothing')
  pod.at(1000)
  t.match(
    pod.remove(2).filter(({ type }) => type === 'stop-container'),
    [{ graceMs: 2000 }],
    'a shorter grace period repeats the stop',
  )
  t.same(names(pod.exit('a', 0)), ['clean-up'])
  t.same(names(pod.step({ type: 'cleaned' })), ['delete-object'])
  t.match(pod.status(), { phase: 'Succeeded', containerStatuses: [{ ready: false, state: { terminated: { exitCode: 0 } } }] })
  t.same(names(pod.step({ type: 'gone' })), ['forget'])
})

t.test("a discarded pod gets the reset's grace period, even if a longer one has begun", async (t) => {
  for (const isStopping of [false, true]) {
    const pod = drive({ containers: [container('a')] })
    pod.prepare()
    pod.run('a')
    if (isStopping) pod.step({ type: 'gone' })
    t.same(pod.step({ type: 'discarded', graceMs: 0 }).at(-1), {
      type: 'stop-container',
      name: 'a',
      id: 'a-1',
      graceMs: 0,
      runPreStop: true,
      isUrgent: true,
    })
  }
})

t.test('deletion waits for a container start in progress', async (t) => {
  const pod = drive({ containers: [container('a')] })
  pod.prepare()
  t.same(names(pod.remove()), [])
  t.same(names(pod.run('a')), ['stop-container a'])
})

t.test('probes', async (t) => {
  const pod = drive({
    containers: [container('a', { startupProbe: {}, readinessProbe: {}, livenessProbe: { terminationGracePeriodSeconds: 3 } })],
  })
  pod.prepare()
  pod.run('a')
  const probe = (kind: 'startup' | 'liveness' | 'readiness', healthy: boolean) =>
    pod.step({ type: 'probe', name: 'a', id: 'a-1', probe: kind, healthy })
  t.match(pod.status().containerStatuses[0], { started: false, ready: false })
  probe('startup', true)
  t.match(pod.status().containerStatuses[0], { started: true, ready: false })
  probe('readiness', true)
  t.match(pod.status().containerStatuses[0], { ready: true })
  probe('readiness', false)
  t.equal(conditionOf(pod.status(), 'Ready').status, 'False')
  t.match(probe('liveness', false), [
    { type: 'event', reason: 'Killing', message: 'Container a failed liveness probe, will be restarted' },
    { type: 'stop-container', graceMs: 3000 },
  ])
  t.same(names(pod.exit('a', 0)), ['start-container a'])
})

t.test('readiness gates keep a pod unready until their conditions are true', async (t) => {
  const pod = drive({ readinessGates: [{ conditionType: 'example.com/gate' }], containers: [container('a')] })
  pod.prepare()
  pod.run('a')
  t.match(conditionOf(pod.status(), 'Ready'), {
    status: 'False',
    reason: 'ReadinessGatesNotReady',
    message: 'corresponding condition of pod readiness gate "example.com/gate" does not exist.',
  })
  t.equal(conditionOf(pod.status(), 'ContainersReady').status, 'True')
  pod.step({ type: 'spec', pod: { ...pod.state.pod, status: { conditions: [{ type: 'example.com/gate', status: 'True' }] } } })
  t.equal(conditionOf(pod.status(), 'Ready').status, 'True')
})

t.test('a deadline fails the pod', async (t) => {
  const pod = drive({ activeDeadlineSeconds: 5, terminationGracePeriodSeconds: 2, containers: [container('a')] })
  t.same(wakes(pod.prepare()), [5000])
  pod.run('a')
  pod.at(5000)
  t.match(pod.step({ type: 'timer' }), [{ reason: 'DeadlineExceeded' }, { reason: 'Killing' }, { type: 'stop-container', graceMs: 2000 }])
  pod.exit('a', 0)
  t.match(pod.status(), { phase: 'Failed', reason: 'DeadlineExceeded' })
})

t.test('a lost sandbox is recreated and init containers run again, unless restartPolicy is Never', async (t) => {
  const pod = drive({ initContainers: [container('i')], containers: [container('m')] })
  pod.prepare()
  pod.run('i')
  pod.exit('i', 0)
  pod.run('m')
  const actions = pod.step({ type: 'sandbox-lost' })
  t.same(names(actions), ['run-sandbox'])
  t.match(actions[0], { reason: 'SandboxChanged' })
  t.same(names(pod.step({ type: 'sandbox-ready', id: 'box2', ip: '127.244.1.10' })), ['start-container i'])
  const never = drive({ restartPolicy: 'Never', containers: [container('m')] })
  never.prepare()
  never.run('m')
  t.same(names(never.step({ type: 'sandbox-lost' })), ['clean-up'])
  t.match(never.status(), {
    phase: 'Failed',
    containerStatuses: [{ state: { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown' } } }],
  })
})

t.test('a pod that ended before its init containers ran again stays uninitialized in a restart of the kubelet', async (t) => {
  const pod = drive({ activeDeadlineSeconds: 5, initContainers: [container('i')], containers: [container('m')] })
  pod.prepare()
  pod.run('i')
  pod.exit('i', 0)
  pod.run('m')
  pod.step({ type: 'sandbox-lost' })
  pod.step({ type: 'sandbox-failed', message: 'no network' })
  pod.at(5000)
  pod.step({ type: 'timer' })
  const status = pod.status()
  t.match([status.phase, conditionOf(status, 'Initialized').status], ['Failed', 'False'])

  const restarted = newPodState({ ...pod.state.pod, status }, pod.now)
  const firstRun = { id: 'i-1', podUid: 'u', name: 'i', attempt: 0, state: { type: 'exited', code: 0, reason: 'Completed' } }
  adopt(restarted, { sandboxes: [], containers: [firstRun] }, undefined)
  t.strictSame(conditionOf(podStatus(restarted, '127.244.1.1', pod.now + 9000, status), 'Initialized'), conditionOf(status, 'Initialized'))
})

t.test('an ended pod keeps the start error of an ephemeral container in a restart of the kubelet', async (t) => {
  const pod = drive({ activeDeadlineSeconds: 5, containers: [container('m')], ephemeralContainers: [container('debug')] })
  pod.prepare()
  pod.run('m')
  pod.state.containers[1].waiting = { reason: 'CreateContainerError', message: 'no runtime' }
  pod.state.containers[1].phase = 'waiting'
  pod.state.containers[1].retryAt = Number.POSITIVE_INFINITY
  pod.at(5000)
  pod.step({ type: 'timer' })
  pod.exit('m', 0)
  const status = pod.status()
  t.match(status, { phase: 'Failed', ephemeralContainerStatuses: [{ state: { waiting: { reason: 'CreateContainerError' } } }] })

  const restarted = newPodState({ ...pod.state.pod, status }, pod.now)
  adopt(restarted, { sandboxes: [], containers: [] }, undefined)
  t.strictSame(podStatus(restarted, '127.244.1.1', pod.now, status).ephemeralContainerStatuses, status.ephemeralContainerStatuses)
})

const messages = (actions: readonly PodAction[]) => actions.flatMap((action) => (action.type === 'event' ? action.message : []))
const failProbe = (pod: ReturnType<typeof drive>, name: string) =>
  pod.step({ type: 'probe', name, id: pod.state.containers.find((each) => each.name === name).id, probe: 'liveness', healthy: false })
const setImages = (pod: ReturnType<typeof drive>, list: string, image: string) => {
  const { spec } = pod.state.pod
  return pod.step({ type: 'spec', pod: { ...pod.state.pod, spec: { ...spec, [list]: spec[list].map((each) => ({ ...each, image })) } } })
}
const sidecar = (name: string) => container(name, { restartPolicy: 'Always' })

t.test('containers that outlive their sandbox are stopped gracefully, and start again in a new one', async (t) => {
  const pod = drive({ restartPolicy: 'OnFailure', containers: [container('m')] })
  pod.prepare()
  pod.run('m')
  t.match(pod.step({ type: 'sandbox-lost', hasSurvivors: true }), [{ message: 'Stopping container m' }, { graceMs: 30_000 }])
  t.same(names(pod.exit('m', 0)), ['run-sandbox'])
  t.same(names(pod.step({ type: 'sandbox-ready', id: 'box2', ip: '127.244.1.10' })), ['start-container m'])
})

t.test('after a failed probe, the back-off counts from the end of the run before', async (t) => {
  const pod = drive({ restartPolicy: 'OnFailure', containers: [container('a')] })
  pod.prepare()
  const killAt = (ms: number) => {
    pod.run('a')
    pod.at(ms)
    failProbe(pod, 'a')
    return pod.exit('a', 0)
  }
  for (const ms of [1_000, 2_000, 13_000]) t.same(names(killAt(ms)), ['start-container a'], `killed at ${ms}`)
  t.match(messages(killAt(14_000)), [/^Back-off restarting/])
  t.equal(pod.status().phase, 'Succeeded', 'within the back-off, the restart policy decides')
})

t.test('the event for a failed probe says what follows', async (t) => {
  const pod = drive({ restartPolicy: 'Never', initContainers: [sidecar('s')], containers: [container('a'), container('b')] })
  pod.prepare()
  for (const name of ['s', 'a', 'b']) pod.run(name)
  t.same(messages(failProbe(pod, 's')), ['Init container s failed liveness probe'])
  t.same(messages(failProbe(pod, 'a')), ['Container a failed liveness probe'])
  pod.exit('a', 1)
  t.same(messages(failProbe(pod, 'b')), ['Stopping container b'])
})

t.test('a run is reported once its postStart hook has returned, and a failed hook forces no restart', async (t) => {
  const pod = drive({ restartPolicy: 'OnFailure', containers: [container('a')] })
  pod.prepare()
  pod.run('a', true)
  t.match(pod.status(), { phase: 'Pending', containerStatuses: [{ state: { waiting: { reason: 'ContainerCreating' } } }] })
  t.same(messages(pod.step({ type: 'hook-failed', name: 'a', id: 'a-1', message: 'secret' })), [
    'PostStartHook failed',
    'FailedPostStartHook',
  ])
  t.same(names(pod.exit('a', 0)), ['clean-up'])
})

t.test('a new image restarts a container once under Never, and leaves a running init container alone', async (t) => {
  const pod = drive({ restartPolicy: 'Never', initContainers: [container('i')], containers: [container('a')] })
  pod.prepare()
  pod.run('i')
  t.same(names(setImages(pod, 'initContainers', 'alpine')), [])
  pod.exit('i', 0)
  pod.run('a')
  setImages(pod, 'containers', 'absent')
  t.same(names(pod.exit('a', 0)), ['start-container a'])
  pod.step({ type: 'container-failed', name: 'a', reason: 'ErrImagePull', message: 'not found' })
  t.match(pod.status(), { phase: 'Succeeded', containerStatuses: [{ restartCount: 0, image: 'docker.io/library/busybox:latest' }] })
})

t.test("a sidecar's new image waits for its startup probe, and a failed pull does not hide its exit with 0", async (t) => {
  const pod = drive({ initContainers: [{ ...sidecar('s'), startupProbe: {} }], containers: [container('a')] })
  pod.prepare()
  pod.run('s')
  t.same(names(setImages(pod, 'initContainers', 'absent')), [])
  t.same(names(pod.step({ type: 'probe', name: 's', id: 's-1', probe: 'startup', healthy: true })), ['stop-container s'])
  pod.exit('s', 0)
  pod.step({ type: 'container-failed', name: 's', reason: 'ErrImagePull', message: 'not found' })
  t.match(pod.status().initContainerStatuses, [{ state: { terminated: { exitCode: 0 } } }])
  t.strictSame(pod.status().initContainerStatuses[0].lastState, {}, 'its only run is shown once')
})

t.test('while the last sidecar is down, a main container that has exited waits for it', async (t) => {
  const pod = drive({ initContainers: [sidecar('s')], containers: [container('a')] })
  pod.prepare()
  for (const name of ['s', 'a']) pod.run(name)
  t.same(names(pod.exit('s', 1)), ['start-container s'])
  t.same(names(pod.exit('a', 1)), [])
  t.same(names(pod.run('s')), ['start-container a'])
})

t.test("a new sandbox ends an init container's back-off", async (t) => {
  const pod = drive({ initContainers: [container('i')], containers: [container('a')] })
  pod.prepare()
  for (let run = 0; run < 2; run++) {
    pod.run('i')
    pod.exit('i', 1)
  }
  pod.step({ type: 'sandbox-lost' })
  t.same(names(pod.prepare()), ['start-container i'])
})

t.test('an older kubelet forgets the init containers of an earlier sandbox', async (t) => {
  for (const forgetsInit of [false, true]) {
    const pod = drive({ initContainers: [container('i'), container('j')], containers: [container('a')] })
    pod.state.forgetsInit = forgetsInit
    for (let sandbox = 0; sandbox < 2; sandbox++) {
      pod.step({ type: 'sandbox-lost' })
      pod.prepare()
      for (const name of ['i', 'j']) {
        pod.run(name)
        pod.exit(name, 0)
      }
      pod.run('a')
    }
    const shown = pod.status().initContainerStatuses.map(({ restartCount, lastState }) => `${restartCount} ${Object.keys(lastState)}`)
    t.same(shown, forgetsInit ? ['1 ', '0 '] : ['1 terminated', '1 terminated'])
  }
})

t.test('a pod that is deleted before it has started fails, but keeps its pending conditions', async (t) => {
  const pod = drive({ initContainers: [container('i'), container('j')], containers: [container('a')] })
  pod.prepare()
  pod.step({ type: 'container-failed', name: 'i', reason: 'CreateContainerConfigError', message: 'no secret' })
  pod.remove()
  const waiting = { state: { waiting: { reason: 'PodInitializing' } } }
  const unknown = { state: { terminated: { reason: 'ContainerStatusUnknown' } } }
  t.match(pod.status(), { phase: 'Failed', initContainerStatuses: [unknown, waiting], containerStatuses: [waiting] })
  t.equal(conditionOf(pod.status(), 'Ready').reason, 'ContainersNotReady')
})

t.test('a container in back-off ends as its last run on deletion, and as unknown on a deadline', async (t) => {
  const [deleted, late] = [0, 1].map(() => {
    const pod = drive({ activeDeadlineSeconds: 5, containers: [container('a')] })
    pod.prepare()
    for (let run = 0; run < 2; run++) {
      pod.run('a')
      pod.exit('a', 0)
    }
    return pod
  })
  deleted.remove()
  t.match(deleted.status(), { phase: 'Succeeded', containerStatuses: [{ state: { terminated: { exitCode: 0 } } }] })
  late.at(5_000)
  late.step({ type: 'timer' })
  t.match(late.status(), { phase: 'Failed', containerStatuses: [{ state: { terminated: { reason: 'ContainerStatusUnknown' } } }] })
})

t.test('statuses are sorted by name, share 12 KiB of messages, and show no readiness for ephemeral containers', async (t) => {
  const pod = drive({
    restartPolicy: 'Never',
    containers: ['c', 'a', 'b'].map((name) => container(name)),
    ephemeralContainers: [container('e')],
  })
  pod.prepare()
  for (const name of ['a', 'e']) pod.run(name)
  const exit = { code: 1, reason: 'Error', message: 'x'.repeat(4096), startedAt: 1, finishedAt: 1, containerId: 'a-1' }
  pod.step({ type: 'container-exited', name: 'a', id: 'a-1', exit })
  const { containerStatuses, ephemeralContainerStatuses } = pod.status()
  t.equal(containerStatuses.map(({ name }) => name).join(), 'a,b,c')
  t.equal(containerStatuses[0].state.terminated.message.length, 3072)
  t.strictSame([ephemeralContainerStatuses[0].ready, ephemeralContainerStatuses[0].started], [false, undefined])
})

t.test('a rejected pod has no conditions, and a finished one observes no later spec', async (t) => {
  const rejected = drive({ containers: [container('a')] })
  t.same(messages(rejected.step({ type: 'rejected', reason: 'OutOfcpu', message: 'Pod was rejected: full' })), ['full'])
  t.same(Object.keys(rejected.status()).sort(), ['message', 'observedGeneration', 'phase', 'qosClass', 'reason', 'startTime'])
  rejected.remove()
  t.equal(conditionOf(rejected.status(), 'Ready').reason, 'PodFailed', 'until it is changed')
  const pod = drive({ restartPolicy: 'Never', containers: [container('a')] })
  pod.prepare()
  pod.run('a')
  pod.exit('a', 0)
  const { metadata, spec } = pod.state.pod
  const changed = {
    metadata: { ...metadata, generation: 2 },
    spec: { ...spec, ephemeralContainers: [container('e')] },
    status: pod.status(),
  }
  pod.step({ type: 'spec', pod: { ...pod.state.pod, ...changed } })
  t.strictSame(pod.status(), changed.status)
})

t.test('a changed image restarts its container, whatever the exit code', async (t) => {
  const pod = drive({ restartPolicy: 'OnFailure', containers: [container('a')] })
  pod.prepare()
  pod.run('a')
  t.match(
    pod.step({ type: 'spec', pod: { ...pod.state.pod, spec: { ...pod.state.pod.spec, containers: [{ name: 'a', image: 'node' }] } } }),
    [{ message: 'Container a definition changed, will be restarted' }, { type: 'stop-container' }],
  )
  const seen = () => pod.status().conditions?.find(({ type }: Loose) => type === 'Ready')?.status
  t.equal(seen(), 'True', 'the pod stays ready between the runs')
  t.same(names(pod.exit('a', 0)), ['start-container a'])
  t.equal(seen(), 'True')
  t.match(pod.status().containerStatuses, [{ restartCount: 0, state: { running: Object } }])
  pod.run('a')
  t.match(pod.status().containerStatuses, [{ restartCount: 1, ready: true, lastState: { terminated: { exitCode: 0 } } }])
})

t.test('a resize is admitted, then applied in place or by a restart, as resizePolicy says', async (t) => {
  const requesting = (cpu: string, memory: string) => ({ requests: { cpu, memory } })
  const resizePolicy = [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }]
  const pod = drive({ containers: [container('a', { resizePolicy, resources: requesting('1', '1Gi') })] })
  pod.prepare()
  pod.run('a')
  let generation = 1
  const resize = (resources: Loose) => {
    const metadata = { ...pod.state.pod.metadata, generation: ++generation }
    const containers = [container('a', { resizePolicy, resources })]
    return pod.step({ type: 'spec', pod: { ...pod.state.pod, metadata, spec: { containers } } as never })
  }
  const decide = (refusal?: Loose) => pod.step({ type: 'resize-decided', generation, refusal } as never)
  const given = () => pod.status().containerStatuses[0].resources.requests

  t.same(names(resize(requesting('1000m', '1024Mi'))), [], 'equal amounts in another notation are no resize')
  t.same(names(resize(requesting('2', '1Gi'))), ['admit-resize'])
  const seen = () => podStatus(pod.state, '', pod.now, { observedGeneration: 2 }).observedGeneration
  t.equal(seen(), 2, 'observedGeneration waits for the admission result')
  t.same(wakes(decide({ reason: 'Deferred', message: 'no room' })), [backoff.syncMs])
  t.match(conditionOf(pod.status(), 'PodResizePending'), { status: 'True', reason: 'Deferred', message: 'no room' })
  t.equal(seen(), 3)
  t.match(given(), { cpu: '1000m' })
  pod.at(backoff.syncMs)
  t.same(names(pod.step({ type: 'timer' })), ['admit-resize'], 'a deferred resize is retried')
  t.same(names(decide()), ['resize-container a'])
  t.notOk(conditionOf(pod.status(), 'PodResizePending'))
  t.ok(conditionOf(pod.status(), 'PodResizeInProgress'))
  const done = { type: 'container-resized', name: 'a', id: 'a-1', resources: requesting('2', '1Gi') } as const
  pod.step({ ...done, message: 'busy' })
  t.match(conditionOf(pod.status(), 'PodResizeInProgress'), { reason: 'Error', message: 'busy' })
  pod.at(2 * backoff.syncMs)
  t.same(names(pod.step({ type: 'timer' })), ['resize-container a'])
  pod.step(done)
  t.notOk(conditionOf(pod.status(), 'PodResizeInProgress'))
  t.match(given(), { cpu: '2', memory: '1Gi' })

  resize(requesting('2', '2Gi'))
  t.same(names(decide()), ['stop-container a'])
  t.same(names(pod.exit('a', 0)), ['start-container a'])
  pod.run('a')
  t.match(given(), { cpu: '2', memory: '2Gi' })
})

const onExit = (action: string, operator: string, ...values: number[]) => ({
  restartPolicy: 'Never',
  restartPolicyRules: [{ action, exitCodes: { operator, values } }],
})

t.test("a container's restart policy and rules override the pod's", async (t) => {
  const table: [string, Loose, number, string][] = [
    ['Always', { restartPolicy: 'Never' }, 1, 'Failed'],
    ['Always', { restartPolicy: 'OnFailure' }, 0, 'Succeeded'],
    ['Never', { restartPolicy: 'Always' }, 0, 'Running'],
    ['Never', onExit('Restart', 'In', 5), 5, 'Running'],
    ['Always', onExit('Restart', 'In', 5), 6, 'Failed'],
    ['Never', onExit('Restart', 'NotIn', 5), 6, 'Running'],
    ['Never', onExit('Restart', 'NotIn', 5), 5, 'Failed'],
  ]
  for (const [restartPolicy, own, code, phase] of table) {
    const pod = drive({ restartPolicy, containers: [container('a', own)] })
    pod.prepare()
    pod.run('a')
    pod.exit('a', code)
    t.equal(pod.status().phase, phase, `${restartPolicy}, ${JSON.stringify(own)}, exit ${code}`)
  }
})

t.test('RestartAllContainers starts over from the first init container', async (t) => {
  const pod = drive({
    restartPolicy: 'Never',
    initContainers: [container('i')],
    containers: [container('a', onExit('RestartAllContainers', 'In', 42)), container('b')],
  })
  pod.prepare()
  pod.run('i')
  pod.exit('i', 0)
  pod.run('a')
  pod.run('b')
  t.match(pod.exit('a', 42), [{ type: 'stop-container', name: 'b', graceMs: 0, runPreStop: false }])
  t.equal(conditionOf(pod.status(), 'AllContainersRestarting').status, 'True')
  t.same(names(pod.exit('b', 137)), ['start-container i'])
  t.equal(pod.status().phase, 'Running')
  pod.run('i')
  t.same(names(pod.exit('i', 0)), ['start-container a', 'start-container b'])
  pod.run('b')
  t.match(pod.status().containerStatuses[1], { restartCount: 1, lastState: { terminated: { reason: 'RestartingAllContainers' } } })
  t.equal(conditionOf(pod.status(), 'AllContainersRestarting').status, 'False')
})

t.test('a postStart hook holds back the next container', async (t) => {
  const pod = drive({ containers: [container('proxy', { lifecycle: { postStart: {} } }), container('app')] })
  t.same(names(pod.prepare()), ['start-container proxy'])
  t.same(names(pod.run('proxy', true)), [])
  t.same(names(pod.step({ type: 'hook-done', name: 'proxy', id: 'proxy-1' })), ['start-container app'])
})

t.test('a new image resets the crash back-off', async (t) => {
  const pod = drive({ containers: [container('a')] })
  pod.prepare()
  pod.run('a')
  pod.exit('a', 1)
  pod.run('a')
  pod.step({ type: 'spec', pod: { ...pod.state.pod, spec: { containers: [{ name: 'a', image: 'node' }] } } })
  t.same(names(pod.exit('a', 0)), ['start-container a'])
})

t.test('QoS classes', async (t) => {
  const of = (...resources: Loose[]) =>
    qosClassOf({ spec: { containers: resources.map((each) => ({ name: 'c', resources: each })) } } as never)
  t.equal(of({}), 'BestEffort')
  t.equal(of({ limits: { cpu: '1', memory: '1Gi' } }), 'Guaranteed')
  t.equal(of({ limits: { cpu: '1', memory: '1Gi' }, requests: { cpu: '500m' } }), 'Burstable')
  t.equal(of({ limits: { cpu: '1', memory: '1Gi' } }, {}), 'Burstable')
})

t.test('no order of events breaks an invariant, and a deleted pod is always removed', async (t) => {
  const seed = Number(process.env['SEED'] ?? 1)
  t.comment(`SEED=${seed}`)
  for (let run = 0; run < 400; run++) {
    const random = createRandom(`${seed}/${run}`)
    const forgotten = runRandomPod(random)
    if (!forgotten) t.fail(`a pod was not removed: SEED=${seed}, run ${run}`)
  }
  t.pass()
})

/** Runs a random pod with random events and failures, and deletes it. Returns whether it was removed. */
function runRandomPod(random: Random): boolean {
  const spec = {
    restartPolicy: random.pick(['Always', 'OnFailure', 'Never']),
    ...(random.chance(0.3) ? { activeDeadlineSeconds: random.between(1, 50) } : {}),
    initContainers: Array.from({ length: random.below(3) }, (_, i) =>
      container(`i${i}`, random.chance(0.4) ? { restartPolicy: 'Always' } : {}),
    ),
    containers: Array.from({ length: random.between(1, 3) }, (_, i) =>
      container(
        `c${i}`,
        random.chance(0.5) ? { livenessProbe: {}, readinessProbe: {} } : random.pick([{}, onExit('RestartAllContainers', 'NotIn', 0)]),
      ),
    ),
  }
  const pod = drive(spec)
  let ms = 0
  let ids = 0
  let deletedAt = random.between(20, 80)
  const pending: PodEvent[] = [{ type: 'spec', pod: pod.state.pod }]
  for (let i = 0; i < 2000; i++) {
    const event: PodEvent =
      random.chance(0.7) && pending.length
        ? (pending.splice(random.below(pending.length), 1)[0] as PodEvent)
        : randomEvent(pod.state, random)
    if (--deletedAt <= 0 && !pod.state.pod.metadata.deletionTimestamp) react(pod.remove(random.below(30)))
    pod.at((ms += random.below(3000)))
    if (react(pod.step(event))) return true
  }
  return false

  function react(actions: readonly PodAction[]): boolean {
    for (const action of actions) {
      if (action.type === 'forget') return true
      if (action.type === 'set-up-volumes')
        pending.push(
          random.chance(0.8) ? { type: 'volumes-ready' } : { type: 'volumes-failed', failures: [{ reason: 'FailedMount', message: '' }] },
        )
      else if (action.type === 'run-sandbox')
        pending.push(
          random.chance(0.8) ? { type: 'sandbox-ready', id: `box${++ids}`, ip: '127.244.1.10' } : { type: 'sandbox-failed', message: '' },
        )
      else if (action.type === 'clean-up') pending.push({ type: 'cleaned' })
      else if (action.type === 'delete-object') pending.push({ type: 'gone' })
      else if (action.type === 'stop-container')
        pending.push({
          type: 'container-exited',
          name: action.name,
          id: action.id,
          exit: { code: 137, reason: 'Error', message: '', startedAt: 0, finishedAt: pod.now, containerId: action.id },
        })
      else if (action.type === 'start-container') {
        if (random.chance(0.2))
          pending.push({
            type: 'container-failed',
            name: action.name,
            reason: random.pick(['ErrImagePull', 'CreateContainerConfigError']),
            message: '',
          })
        else {
          const id = `${action.name}-${++ids}`
          pod.step({ type: 'container-created', name: action.name, id, imageId: '' })
          pending.push({ type: 'container-started', name: action.name, id, hook: false })
        }
      }
    }
    return false
  }
}

function randomEvent(state: PodState, random: Random): PodEvent {
  const record = random.pick(state.containers)
  const id = record.id ?? ''
  switch (random.below(6)) {
    case 0:
      return {
        type: 'container-exited',
        name: record.name,
        id,
        exit: { code: random.pick([0, 1, 137]), reason: 'Error', message: '', startedAt: 0, finishedAt: epoch, containerId: id },
      }
    case 1:
      return { type: 'probe', name: record.name, id, probe: random.pick(['startup', 'liveness', 'readiness']), healthy: random.chance(0.7) }
    case 2:
      return random.chance(0.2) ? { type: 'sandbox-lost' } : { type: 'timer' }
    default:
      return { type: 'timer' }
  }
}

t.test('a restarted kubelet keeps the start time that the status has for a running container', async (t) => {
  const before = drive({ containers: [{ name: 'main', image: 'a' }] })
  before.prepare()
  // The runtime started the container two seconds before it responded.
  before.at(2_000)
  before.run('main')
  const status = podStatus(before.state, '127.0.0.1', before.now, {})
  const startedAtWith = (id: string) => {
    const state = newPodState({ ...before.state.pod, status }, epoch + 9_000)
    const container = { id, podUid: 'u', name: 'main', image: 'a', attempt: 0, state: { type: 'running', startedAt: epoch } }
    adopt(state, { sandboxes: [], containers: [container] } as never, { postpone() {} } as never)
    return state.containers[0]?.startedAt
  }
  t.equal(startedAtWith('main-1'), epoch + 2_000)
  t.equal(startedAtWith('main-2'), epoch, 'a later run has its own time')
})
