/** Tests the check at rest in the simulator: what it finds, and that it excuses only the work of timers. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { sleep } from '../../src/base/clock.js'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { runScenario } from '../../src/cluster/sim/run-scenario.js'
import { template, User } from '../../src/cluster/sim/scenarios/controllers/user.js'
import { CommitLog } from '../../src/cluster/sim/scenarios/everything/commit-log.js'
import { checkRest, type RestResult } from '../../src/faults/rest/check.js'
import { isHeartbeat } from '../../src/faults/verdicts/invariants/kubernetes/idempotence.js'
import { describeViolation } from '../../src/faults/verdicts/invariants/violation.js'
import * as api from '../../src/kubernetes/client/resources.js'

setMaxListeners(0)
t.setTimeout(300_000)

interface Variation {
  readonly mutant?: string
  readonly timersMs?: number
  /** Delays each restart, as a slow machine would. */
  readonly restartDelayMs?: number
  readonly clockLeadMs?: number
}

/** Runs `work` on a small cluster, and then the check. */
async function checkAfter(work: (user: User) => Promise<unknown>, variation: Variation = {}) {
  const { mutant, timersMs = 90_000, restartDelayMs = 0, clockLeadMs = 0 } = variation
  let found: RestResult | undefined
  async function run(sim): Promise<void> {
    const { context } = sim
    const { clock, signal } = context
    const log = new CommitLog(sim)
    await work(new User(sim, Promise.resolve()))
    const restart = (name: string) => sleep(clock, restartDelayMs).then(() => sim.supervisor.restart(name))
    const writes = async (after, through) => log.objects.filter(({ revision }) => revision > after && revision <= through)
    const options = { roles: ['controller', 'scheduler', 'kubelet'], patienceMs: 10_000, timersMs, restartMs: 500, clockLeadMs, signal }
    found = await checkRest({ context, clock, supervisor: { ...sim.supervisor, restart }, writes }, options)
  }
  const settings = () => ({ nodes: 1, replicas: 1, prefills: true })
  const scenario = { name: 'rest', description: '', topology: 'cluster', takesNoPlan: true, settings, run } as const
  const { result } = await runScenario({ scenario, seed: '1', mutants: mutant ? [mutant] : [] }, { turn: nextTurn })
  if (!found) throw new Error(result.message)
  const hidden = Object.fromEntries(found.hidden.counts().map(({ filter, examples }) => [filter, examples]))
  return { ...found, violations: found.violations.map(describeViolation), hidden }
}

const replicaSpec = (app: string, more = {}) => ({ replicas: 1, selector: { matchLabels: { app } }, template: template(app), ...more })

/** A Service gets its pod later, which `endpoints-ignore-pods` misses. */
async function serviceThenPod(user: User): Promise<void> {
  await user.create(api.services, 'web', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } })
  await user.sim.settled()
  await user.create(api.pods, 'web', { spec: template('web').spec }, { labels: { app: 'web' } })
}

/** Leaves a ReplicaSet in a back-off of 40 s, after which its pod is no longer refused. No event tells its controller so. */
async function backOff(user: User): Promise<void> {
  await user.create(api.resourceQuotas, 'none', { spec: { hard: { pods: '0' } } })
  await user.sim.settled()
  await user.create(api.replicaSets, 'refused', { spec: replicaSpec('refused') })
  await sleep(user.sim.context.clock, 45_000)
  await user.delete(api.resourceQuotas, 'none')
}

t.test('a dropped event is found by the write that follows the restart', async (t) => {
  const sound = await checkAfter(serviceThenPod)
  t.strictSame([sound.violations, sound.busy, sound.hidden], [[], [], {}])
  for (const name of ['endpoints-controller', 'cronjob-controller', 'scheduler', 'kubelet-node-1'])
    t.ok(sound.confirmed.includes(name), name)
  const { violations } = await checkAfter(serviceThenPod, { mutant: 'endpoints-ignore-pods' })
  t.match(violations, [/^QuietMeansNoWrites: Endpoints default\/web: was changed in .*subsets/])
})

t.test('the same check finds the dropped events of other controllers', async (t) => {
  async function createAndDelete(user: User): Promise<void> {
    const volume = { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/data' } }
    await user.create(api.persistentVolumes, 'data', { spec: volume })
    await user.create(api.podDisruptionBudgets, 'web', { spec: { minAvailable: 1, selector: { matchLabels: { app: 'web' } } } })
    await user.create(api.pods, 'web', { spec: template('web').spec }, { labels: { app: 'web' }, finalizers: ['example.com/hold'] })
    await user.sim.settled()
    await user.delete(api.pods, 'web', { gracePeriodSeconds: 0 })
    await user.sim.settled()
    await user.release(api.pods, 'web')
    await user.delete(api.persistentVolumes, 'data')
  }
  t.strictSame((await checkAfter(createAndDelete)).violations, [])
  const cases = {
    'budget-ignores-deletion': /PodDisruptionBudget default\/web: was changed/,
    'protection-ignores-updates': /PersistentVolume data: was deleted/,
  }
  for (const [mutant, message] of Object.entries(cases))
    t.match((await checkAfter(createAndDelete, { mutant })).violations, [message], mutant)
})

t.test('a retry gets to run first, or else only its own controller is left out [filter: owed-timer]', async (t) => {
  const patient = await checkAfter(backOff)
  t.strictSame([patient.violations, patient.hidden], [[], {}])
  t.ok(patient.confirmed.includes('replicaset-controller'))
  const hasty = await checkAfter(backOff, { timersMs: 1_000 })
  t.strictSame([hasty.violations, hasty.hidden], [[], { 'owed-timer': ['replicaset-controller'] }])
  const both = (user: User) => serviceThenPod(user).then(() => backOff(user))
  t.match((await checkAfter(both, { timersMs: 1_000, mutant: 'endpoints-ignore-pods' })).violations, [/Endpoints default\/web/])
})

t.test('a scheduler that waits for a provisioner is left out, and the controllers are not [filter: owed-timer]', async (t) => {
  async function awaitProvisioner(user: User): Promise<void> {
    await serviceThenPod(user)
    await user.create(api.storageClasses, 'absent', { provisioner: 'disks.example.com', volumeBindingMode: 'WaitForFirstConsumer' })
    const claim = { storageClassName: 'absent', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    await user.create(api.persistentVolumeClaims, 'data', { spec: claim })
    await user.sim.settled()
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
    await user.create(api.pods, 'waiting', { spec: template('waiting', { volumes }).spec })
    await user.sim.settled()
    await user.delete(api.storageClasses, 'absent')
  }
  const { violations, hidden } = await checkAfter(awaitProvisioner)
  t.strictSame([violations, hidden], [[], { 'owed-timer': ['scheduler'] }])
  t.match((await checkAfter(awaitProvisioner, { mutant: 'endpoints-ignore-pods' })).violations, [/Endpoints default\/web/])
})

t.test('a deadline excuses writes only if it passes during the restarts [filter: due-timer]', async (t) => {
  async function withDeadline(user: User): Promise<void> {
    await serviceThenPod(user)
    await user.create(api.replicaSets, 'slow', { spec: replicaSpec('slow', { minReadySeconds: 50 }) })
  }
  const slow = await checkAfter(withDeadline, { restartDelayMs: 60_000 })
  t.strictSame([slow.violations, Object.keys(slow.hidden)], [[], ['due-timer']])
  t.notOk(slow.confirmed.includes('replicaset-controller'))
  t.match((await checkAfter(withDeadline, { mutant: 'endpoints-ignore-pods' })).violations, [/Endpoints default\/web/])
})

t.test('a timer that fires between the barrier and the restarts is not taken for a dropped event', async (t) => {
  async function withSlowReport(user: User): Promise<void> {
    await serviceThenPod(user)
    await user.create(api.replicaSets, 'slow', { spec: replicaSpec('slow', { minReadySeconds: 5 }) })
    const { incarnation } = user.sim.supervisor.workers().find(({ spec }) => spec.start.name === 'scheduler')
    const activity = incarnation.activity.bind(incarnation)
    // The check counts the watches after its first barrier.
    incarnation.activity = async (query) => {
      if (query.kinds.join() === 'watch') await sleep(user.sim.context.clock, 6_000)
      return activity(query)
    }
  }
  const sound = await checkAfter(withSlowReport)
  t.strictSame([sound.violations, sound.hidden], [[], {}])
  t.match((await checkAfter(withSlowReport, { mutant: 'endpoints-ignore-pods' })).violations, [/Endpoints default\/web/])
})

t.test('the check waits for the time that a clock is ahead, and still finds a dropped event', async (t) => {
  const clockLeadMs = 5_000
  async function availableEarly(user: User): Promise<void> {
    await serviceThenPod(user)
    await user.create(api.replicaSets, 'early', { spec: replicaSpec('early', { replicas: 0, minReadySeconds: 4 }) })
    await user.sim.settled()
    await user.sim.faultTarget.faults.fault('replicaset-controller', { id: 'j', layer: 'clock', type: 'jump', byMs: clockLeadMs })
    await user.patch(api.replicaSets, 'early', { spec: { replicas: 1 } })
    await user.sim.settled()
    await user.sim.faultTarget.faults.heal('replicaset-controller', 'j')
  }
  t.match((await checkAfter(availableEarly)).violations, [/ReplicaSet default\/early: was changed in status.availableReplicas/])
  t.strictSame((await checkAfter(availableEarly, { clockLeadMs })).violations, [])
  const { violations } = await checkAfter(availableEarly, { clockLeadMs, mutant: 'endpoints-ignore-pods' })
  t.match(violations, [/Endpoints default\/web/])
})

t.test('a watch that outlives its client is found in the API server, the store and an informer', async (t) => {
  const cases = {
    'watch-outlives-client': [async () => {}, /apiserver: watches held for clients that have left/],
    'store-watch-outlives-client': [({ sim }) => sim.supervisor.restart('apiserver'), /store-1: watches held for apiserver: 2, wanted: 1/],
    'stopped-informer-watches': [backOff, /apiserver: watches held for resourcequota-controller/],
  } as const
  for (const [mutant, [work, message]] of Object.entries(cases)) t.match((await checkAfter(work, { mutant })).violations, [message], mutant)
})

t.test('an actor that keeps the barrier from returning ends the check', async (t) => {
  const { busy, confirmed } = await checkAfter(({ sim }) =>
    sim.faultTarget.faults.fault('scheduler', { id: 'p', layer: 'actor', type: 'pause' }),
  )
  t.strictSame([busy.map(({ actor }) => actor), confirmed], [['scheduler'], []])
})

t.test("only a kubelet's part of a Node counts as a heartbeat", async (t) => {
  const status = { conditions: [{ type: 'Ready', status: 'True' }] }
  const previous = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n' }, spec: { taints: [{ key: 'a' }] }, status }
  const changes = [{ status: { ...status, images: [{}] } }, { status: { ...status, volumesAttached: [{}] } }, { spec: {} }]
  const verdicts = changes.map((change) => isHeartbeat({ type: 'MODIFIED', previous, object: { ...previous, ...change } }))
  t.strictSame(verdicts, [true, false, false])
})

t.test("a taint that waits for its zone's eviction rate is no dropped event", async (t) => {
  const status = { conditions: [{ type: 'Ready', status: 'False' }] }
  const found = await checkAfter(async (user) => {
    for (const name of ['a', 'b']) await user.create(api.nodes, name, { status })
  })
  t.strictSame(found.violations, [])
  t.ok(found.confirmed.includes('node-lifecycle-controller'))
})
