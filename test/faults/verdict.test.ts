/** Each check behind a live verdict, with a planted failure. */

import t from 'tap'
import { troupeVersion } from '../../src/base/version.js'
import { compareEndStates } from '../../src/faults/verdicts/invariants/kubernetes/same-end-state.js'
import { reportHtml, reportJunit, reportText } from '../support/chaos-reports.js'
import { startCluster, until } from '../support/cluster.js'
import { pod, runAround, workload } from './support.js'

const timeout = 300_000
t.setTimeout(3 * timeout)
const test = (name, body) => t.test(name, { timeout }, body)
const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim' })
const { client } = cluster
const plan = (fault, more = {}) => ({ name: 'p', duration: '3s', steps: [{ fault }], ...more })
const harmless = { type: 'clock-jump', actors: 'scheduler', byMs: 1 }
const run = (given) => cluster.chaos.run(given, { workload: false }).result
const wait = { timeoutMs: timeout }

test('one actor hangs, and the verdict waits for its recovery', async (t) => {
  const { verdict, recoveries } = await run(plan({ type: 'hang', actors: 'statefulset-controller' }, { duration: '100ms' }))
  t.equal(verdict.outcome, 'passed')
  t.equal(recoveries.length, 1)
  t.match(recoveries[0], { actor: 'statefulset-controller', reason: /^hung/, ms: Number })
})

test('an outage lasts until the next acknowledged write', async (t) => {
  const fault = { type: 'api-error', code: 429, requests: { verb: 'write', resource: 'configmaps' } }
  const { workload, events, verdict } = await cluster.chaos.run(plan(fault, { duration: '8s' })).result
  const refused = workload.writes.filter(({ outcome }) => outcome === 'refused')
  t.ok(workload.longestGapMs > (refused.at(-1).atMs - refused[0].atMs) / 2, `${workload.longestGapMs} ms in ${events.at(-1).atMs} ms`)
  t.same(verdict.reasons, [])
})

test('a lost write fails the run', async (t) => {
  const lose = async () => {
    // The writer creates its second object after the first was acknowledged.
    const written = () => client.list('configmaps', { labelSelector: 'troupe.dev/chaos' })
    await until('two writes', async () => (await written()).length > 1)
    await client.delete(`configmap/${(await written())[0].metadata.name}`)
  }
  const { verdict } = await runAround(cluster, lose, { workload: { writers: 1 } })
  t.equal(verdict.outcome, 'failed')
  t.match(verdict.reasons.join('\n'), /^lost: chaos-\S+ contains nothing, but \S+ was acknowledged/m)
})

test('a fault from outside the plan that is still on is reported', async (t) => {
  const outside = await cluster.chaos.inject({ type: 'clock-skew', actors: 'scheduler', offsetMs: 1 })
  const { warnings } = await run(plan({ type: 'clock-skew', actors: 'apiserver', offsetMs: 1 }, { duration: '300ms' }))
  await cluster.chaos.heal(outside.id)
  t.match(warnings.at(-1), /^a fault from outside the plan is still on: .*shift the clock of scheduler/)
  t.notMatch(warnings.join(), 'apiserver')
})

test('a step that acts fewer times than asked is reported', async (t) => {
  const result = await run({ name: '<a\x01>', duration: '300ms', steps: [{ name: 's', fault: harmless, every: '1m', times: 3 }] })
  t.same(result.warnings, ['step "s" took effect 1 of 3 times'])
  t.match(reportJunit(result), /<testsuite name="&#60;a\ufffd&#62;" tests="2" failures="0"[\s\S]*1 of 3 times/)
  for (const report of [reportText, reportHtml, reportJunit]) t.match(report(result), `Troupe ${troupeVersion}`)
})

test('a probe aborts the plan when its tolerance is used up', async (t) => {
  // A late check counts for longer, and slow checks overlap. This one returns at once, and a delay of its period counts as a stall.
  const check = { type: 'actor', actors: 'scheduler', running: false }
  const probe = { name: 'x', phases: 'during', every: '2s', tolerance: 0.022, abort: true, check }
  const result = await run(plan(harmless, { duration: '250s', probes: [probe] }))
  t.match(result, { verdict: { outcome: 'failed' }, probes: [{ failures: 3 }] })
  t.match(reportJunit(result), /name="probe &#34;x&#34;"><failure/)
})

test('a node that is not Ready fails the run, unless it was so before', async (t) => {
  const { verdict } = await runAround(cluster, () => client.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'dead' } }))
  t.same(verdict.reasons, ['Node dead did not recover: is not Ready (NodesReady)'])
  t.match(await run(plan(harmless, { duration: '100ms' })), { verdict: { outcome: 'passed' }, preexisting: [/Node dead/] })
  await client.delete('node/dead')
})

test('the verdict waits for a paused node to be Ready again', async (t) => {
  const status = { conditions: [{ type: 'Ready', status: 'Unknown' }] }
  const markUnknown = () => client.patch('node/node-1', { status }, { type: 'strategic', subresource: 'status' })
  const { verdict, steps } = await runAround(cluster, markUnknown, { plan: plan({ type: 'pause', actors: '*-node-1' }, { settle: '2m' }) })
  t.ok(steps[0].hits > 0)
  t.same(verdict.reasons, [])
  t.equal((await client.get('node/node-1')).status.conditions.find(({ type }) => type === 'Ready').status, 'True')
})

test('a violated invariant fails the run, even if it is repaired', async (t) => {
  const names = ['a', 'b']
  await cluster.apply(names.map((name) => pod(name, {}, { schedulerName: 'none' })))
  const status = { podIP: '10.99.0.1', podIPs: [{ ip: '10.99.0.1' }] }
  const shareAddress = async () => {
    await Promise.all(names.map((name) => client.patch(`pod/${name}`, { status }, { type: 'merge', subresource: 'status' })))
    await Promise.all(names.map((name) => client.delete(`pod/${name}`)))
  }
  const { verdict } = await runAround(cluster, shareAddress, { plan: { settle: '1m' } })
  t.match(verdict, { outcome: 'failed', reasons: [/^invariant violated: PodIpUnique: Pod default\/a, Pod default\/b/] })
})

test('a Deployment that reports pods it does not have is named', async (t) => {
  await cluster.apply(workload('Deployment', 'web', 4))
  await cluster.waitFor('deployment/web', ({ status }) => status?.availableReplicas === 4, wait)
  const pods = await client.list('pods', { labelSelector: 'app=web' })
  const { id } = await cluster.chaos.inject({ type: 'view-hidden', requests: { actor: 'replicaset-controller' } })
  t.teardown(() => cluster.chaos.heal(id))
  const { verdict } = await runAround(cluster, () =>
    Promise.all(pods.map(({ metadata }) => client.delete(`pod/${metadata.name}`, { gracePeriodSeconds: 0 }))),
  )
  t.match(verdict, { outcome: 'failed', reasons: [/Deployment default\/web did not recover: status reports 4\/4 pods ready, but 0 exist/] })
})

test('an actor that stays down fails the run', async (t) => {
  const { verdict } = await runAround(cluster, () => cluster.nodes.stop('node-1'))
  t.match(verdict, { outcome: 'failed', reasons: [/^actors did not recover .*kubelet-node-1/] })
})

test('a kill reports whether anything was running', async (t) => {
  await cluster.nodes.stop('node-1')
  t.equal(await cluster.kill('kubelet-node-1'), false)
  t.equal(await cluster.kill('scheduler'), true)
  await until('the scheduler is back', async () => (await cluster.actors()).find(({ name }) => name === 'scheduler').state === 'running')
  const result = await run(plan({ type: 'kill', actors: 'kubelet-node-1' }, { duration: '100ms', settle: '100ms' }))
  t.match(result, { steps: [{ hits: 0 }], preexisting: ['actor "kubelet-node-1" was not running'] })
})

test('end states are compared without uids, versions and times', async (t) => {
  const volume = (n, claim = 'data') => {
    const uid = `0000000${n}-0000-4000-8000-000000000000`
    const metadata = { name: `pvc-${uid}`, annotations: { [uid]: `at 2026-01-0${n}T00:00:00Z` } }
    return [{ apiVersion: 'v1', kind: 'PersistentVolume', metadata, spec: { claimRef: { name: claim, uid, resourceVersion: `${n}` } } }]
  }
  t.same(compareEndStates(volume(1), volume(2)), [])
  t.match(compareEndStates(volume(1), volume(2, 'other')), [{ message: /claimRef.name is "other"/ }])
})
