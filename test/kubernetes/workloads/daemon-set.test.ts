/** Conformance tests for DaemonSets. Each test is named after the upstream test that it follows. */
import t from 'tap'
import type { DaemonSet } from '../../../src/kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { controllerRevisions, daemonSets, nodes, pods } from '../../../src/kubernetes/client/resources.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'
import { checkCollection, checkStatus, isReady, namespace, podsOf, podsReady, template } from './common.js'

const labels = { 'daemonset-name': 'daemon-set' }
const selector = 'daemonset-name=daemon-set'
const controllers = ['daemonset-controller'] as const

const daemonSet = (spec: Partial<DaemonSet['spec']> = {}): DaemonSet => ({
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'daemon-set', namespace, labels },
  spec: { selector: { matchLabels: labels }, template: template(labels, 'httpd:1'), ...spec },
})
const uids = (found: readonly Pod[]) => found.map(({ metadata }) => metadata.uid).sort()
const change = ({ client }: WorkloadHarness, spec: object) => client.patch(daemonSets, 'daemon-set', 'strategic', { spec }, { namespace })
const toImage = (image: string) => ({ template: { spec: { containers: [{ name: 'webserver', image }] } } })

async function counts({ client, until }: WorkloadHarness, wanted: object): Promise<void> {
  await until(`the status is ${JSON.stringify(wanted)}`, async () => {
    const { status, metadata } = await client.get(daemonSets, 'daemon-set', { namespace })
    const found = new Map(Object.entries(status ?? {}))
    return (
      status?.observedGeneration === metadata.generation && Object.entries(wanted).every(([key, value]) => (found.get(key) ?? 0) === value)
    )
  })
}

t.test('DaemonSet-Creation', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(daemonSets, daemonSet())
    const found = await podsReady(workload, selector, 2)
    t.same(found.map(({ spec }) => spec?.nodeName).sort(), ['node-1', 'node-2'], 'one Pod runs on each node')
    await counts(workload, {
      desiredNumberScheduled: 2,
      currentNumberScheduled: 2,
      numberReady: 2,
      numberAvailable: 2,
      numberMisscheduled: 0,
    })
    await workload.client.delete(pods, found[0]?.metadata.name ?? '', { namespace })
    await workload.until('another takes its place', async () => {
      const now = await podsOf(workload, selector)
      return now.length === 2 && now.every(isReady) && `${uids(now)}` !== `${uids(found)}`
    })
  })
})

t.test('DaemonSet-NodeSelection', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    const paint = (color: string) => workload.client.patch(nodes, 'node-1', 'merge', { metadata: { labels: { color } } })
    await workload.client.create(daemonSets, daemonSet({ template: withSelector('blue') }))
    await counts(workload, { desiredNumberScheduled: 0 })
    t.equal((await podsOf(workload, selector)).length, 0, 'no node is blue')
    await paint('blue')
    t.equal((await podsReady(workload, selector, 1))[0]?.spec?.nodeName, 'node-1')
    await paint('green')
    await workload.until('the pod leaves a node that is no longer blue', async () => (await podsOf(workload, selector)).length === 0)
    await change(workload, { template: { spec: { nodeSelector: { color: 'green' } } }, updateStrategy: { type: 'RollingUpdate' } })
    t.equal((await podsReady(workload, selector, 1))[0]?.spec?.nodeName, 'node-1')
  })
})
const withSelector = (color: string) => ({
  metadata: { labels },
  spec: { ...template(labels).spec, nodeSelector: { color } },
})

t.test('DaemonSet-FailedPodCreation', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(daemonSets, daemonSet())
    const [victim] = await podsReady(workload, selector, 2)
    if (!victim) return
    const failed = await workload.client.get(pods, victim.metadata.name, { namespace })
    await workload.client.updateStatus(pods, { ...failed, status: { phase: 'Failed' } })
    await workload.until('the failed pod is gone', async () => !uids(await podsOf(workload, selector)).includes(victim.metadata.uid))
    t.equal((await podsReady(workload, selector, 2)).length, 2, 'the failed Pod is replaced')
  })
})

t.test('DaemonSet-RollingUpdate', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(daemonSets, daemonSet({ updateStrategy: { type: 'RollingUpdate' } }))
    await podsReady(workload, selector, 2)
    const [revision] = (await workload.client.list(controllerRevisions, { namespace })).items
    // The upstream suite compares the revision data byte for byte with Go's serialization of the template.
    const inOrder = /^\{"spec":\{"template":\{"\$patch":"replace","metadata":\{.*\},"spec":\{"containers":\[\{"image":.*,"name":/
    t.match(JSON.stringify(revision?.data), inOrder)
    await change(workload, toImage('agnhost:2'))
    let fewest = 2
    await workload.until('all pods have the new image', async () => {
      const now = await podsOf(workload, selector)
      fewest = Math.min(fewest, now.filter(isReady).length)
      return now.length === 2 && now.every((pod) => isReady(pod) && pod.spec?.containers[0]?.image === 'agnhost:2')
    })
    t.ok(fewest >= 1, 'Pods are replaced one at a time')
    await counts(workload, { updatedNumberScheduled: 2, numberAvailable: 2 })
  })
})

t.test('DaemonSet-Rollback', async (t) => {
  const fate = ({ spec }: Pod) => (spec?.containers[0]?.image === 'foo:non-existent' ? 'pending' : 'ready')
  await withWorkload({ controllers, fate }, async (workload) => {
    await workload.client.create(daemonSets, daemonSet())
    const before = await podsReady(workload, selector, 2)
    await change(workload, toImage('foo:non-existent'))
    await workload.until('one pod has the new image and does not run', async () =>
      (await podsOf(workload, selector)).some((pod) => fate(pod) === 'pending' && !isReady(pod)),
    )
    await workload.pause(5_000)
    const kept = (await podsOf(workload, selector)).filter((pod) => uids(before).includes(pod.metadata.uid))
    t.equal(kept.length, 1, 'the rollout stops at the first Pod')
    await change(workload, toImage('httpd:1'))
    const after = await podsReady(workload, selector, 2)
    t.ok(uids(after).includes(kept[0]?.metadata.uid), 'the pod that was never updated was not restarted')
  })
})

t.test('DaemonSet, list and delete a collection of DaemonSets', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(daemonSets, daemonSet())
    await podsReady(workload, selector, 2)
    await checkCollection(t, workload, daemonSets, selector, 1)
  })
})

t.test('DaemonSet, status sub-resource', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(daemonSets, daemonSet())
    await counts(workload, { numberAvailable: 2, numberReady: 2 })
    await checkStatus(t, workload, daemonSets, 'daemon-set')
  })
})
