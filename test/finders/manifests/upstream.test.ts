/** Findings and their repairs, repeated with kubectl on upstream's control plane. This file plays the kubelets. */
import { setTimeout } from 'node:timers/promises'
import t from 'tap'
import { startPeer } from '../../bench/peer.js'
import { apiOf, until } from '../../support/cluster.js'
import { noKubectl, shellFor } from '../../support/kubectl.js'
import { noTool } from '../../support/real-etcd.js'
import { host, zone } from './objects.js'
import { fixture, repaired } from './rehearse.js'

const timeout = 400_000
t.setTimeout(timeout)
const bin = process.env['TROUPE_UPSTREAM_BIN']
const skip =
  noTool('etcd') || noKubectl() || (!bin && 'TROUPE_UPSTREAM_BIN is not set: micromamba install -c conda-forge kubernetes-server')
const podsPath = '/api/v1/namespaces/default/pods'
const ready = () => [{ type: 'Ready', status: 'True', lastTransitionTime: new Date().toISOString() }]

async function playKubelets(api, signal) {
  for (; !signal.aborted; await setTimeout(200))
    for (const pod of (await api.request('GET', podsPath)).body.items.filter(({ spec }) => spec.nodeName)) {
      const path = `${podsPath}/${pod.metadata.name}`
      if (pod.metadata.deletionTimestamp) await api.request('DELETE', `${path}?gracePeriodSeconds=0`)
      else if (pod.status.phase === 'Pending')
        await api.request('PUT', `${path}/status`, { ...pod, status: { ...pod.status, phase: 'Running', conditions: ready() } })
    }
}

t.test('on upstream', { skip, timeout }, async (t) => {
  const peer = await startPeer({ bin, members: 1, managerFlags: { 'node-monitor-grace-period': '1h' } })
  const [api, kubectl, ended] = [apiOf(peer.kubeconfig), shellFor(peer.kubeconfigPath), new AbortController()]
  const kubelets = playKubelets(api, ended.signal)
  t.teardown(async () => {
    ended.abort()
    await kubelets.finally(() => Promise.all([api.close(), peer.stop()]))
  })
  const capacity = { cpu: '4', memory: '16Gi', pods: '110' }
  const rolledOut = () => kubectl.ok('rollout status deployment/web --timeout=100s')
  const apply = (text) => kubectl.ok('apply --server-side --force-conflicts -f -', text)
  const shows = (query, expected) => until(String(expected), async () => expected.test(await kubectl.ok(query)), 100_000)
  const withDeadline = (text) => text.replace('  template:', '  progressDeadlineSeconds: 15\n$&')
  const scheduling = 'get pods -o jsonpath={..conditions..message}'
  async function reset(names = ['a1', 'b1', 'c1']) {
    await kubectl.ok('delete deployments,pdb,hpa --all --cascade=foreground')
    await kubectl.ok('delete nodes --all')
    for (const name of names)
      await api.request('POST', '/api/v1/nodes', {
        metadata: { name, labels: { [host]: name, [zone]: name[0] } },
        status: { capacity, allocatable: capacity, conditions: ready() },
      })
    await shows('get nodes -o jsonpath={..taints}', /^$/)
  }

  await t.test('anti-affinity stalls a rollout', async (t) => {
    await reset()
    await apply(withDeadline(fixture('anti-affinity'))).then(rolledOut)
    await kubectl.ok('rollout restart deployment/web')
    await t.rejects(rolledOut(), /exceeded its progress deadline/)
    t.match(await kubectl.ok(scheduling), "3 node(s) didn't match pod anti-affinity rules")
    await apply(repaired(fixture('anti-affinity')))
    await shows('get deployment/web -o jsonpath={..reason}', /NewReplicaSetAvailable/)
  })

  await t.test('a budget blocks a drain', async (t) => {
    await reset()
    await apply(fixture('tight-budget')).then(rolledOut)
    const node = await kubectl.ok('get pods -o jsonpath={.items[0].spec.nodeName}')
    await t.rejects(kubectl.ok(`drain ${node} --timeout=8s`), /would violate the pod's disruption budget/)
    await apply(repaired(fixture('tight-budget')))
    t.match(await kubectl.ok(`drain ${node} --timeout=100s`), 'drained')
  })

  await t.test('spread constraints conflict', async (t) => {
    await reset(['a1', 'a2', 'b1'])
    await apply(withDeadline(fixture('spread-conflict')))
    await t.rejects(rolledOut(), /exceeded its progress deadline/)
    t.equal(await kubectl.ok('get deployment/web -o jsonpath={.status.readyReplicas}'), '5')
    t.match(await kubectl.ok(scheduling), "3 node(s) didn't match pod topology spread constraints")
    await apply(repaired(fixture('spread-conflict')))
    await shows('get deployment/web -o jsonpath={..reason}', /NewReplicaSetAvailable/)
  })
})
