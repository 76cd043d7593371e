/** Conformance tests for DaemonSets. Each test is named after the upstream test that it follows. */
import t from 'tap'
import type { DaemonSet } from '../../src/api/types/apps-v1.js'
import type { Pod } from '../../src/api/types/core-v1.js'
import { controllerRevisions, daemonSets, nodes, pods } from '../../src/client/resources.js'
import { type Hand, playWorkload } from '../support/workload-world.js'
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
const change = ({ client }: Hand, spec: object) => client.patch(daemonSets, 'daemon-set', 'strategic', { spec }, { namespace })
const toImage = (image: string) => ({ template: { spec: { containers: [{ name: 'webserver', image }] } } })

async function counts({ client, until }: Hand, wanted: object): Promise<void> {
  await until(`the status is ${JSON.stringify(wanted)}`, async () => {
    const { status, metadata } = await client.get(daemonSets, 'daemon-set', { namespace })
    const found = new Map(Object.entries(status ?? {}))
    return (
      status?.observedGeneration === metadata.generation && Object.entries(wanted).every(([key, value]) => (found.get(key) ?? 0) === value)
    )
  })
}

t.test('DaemonSet-Creation', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(daemonSets, daemonSet())
    const found = await podsReady(hand, selector, 2)
    t.same(found.map(({ spec }) => spec?.nodeName).sort(), ['node-1', 'node-2'], 'one Pod runs on each node')
    await counts(hand, { desiredNumberScheduled: 2, currentNumberScheduled: 2, numberReady: 2, numberAvailable: 2, numberMisscheduled: 0 })
    await hand.client.delete(pods, found[0]?.metadata.name ?? '', { namespace })
    await hand.until('another takes its place', async () => {
      const now = await podsOf(hand, selector)
      return now.length === 2 && now.every(isReady) && `${uids(now)}` !== `${uids(found)}`
    })
  })
})

t.test('DaemonSet-NodeSelection', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    const paint = (color: string) => hand.client.patch(nodes, 'node-1', 'merge', { metadata: { labels: { color } } })
    await hand.client.create(daemonSets, daemonSet({ template: withSelector('blue') }))
    await counts(hand, { desiredNumberScheduled: 0 })
    t.equal((await podsOf(hand, selector)).length, 0, 'no node is blue')
    await paint('blue')
    t.equal((await podsReady(hand, selector, 1))[0]?.spec?.nodeName, 'node-1')
    await paint('green')
    await hand.until('the pod leaves a node that is no longer blue', async () => (await podsOf(hand, selector)).length === 0)
    await change(hand, { template: { spec: { nodeSelector: { color: 'green' } } }, updateStrategy: { type: 'RollingUpdate' } })
    t.equal((await podsReady(hand, selector, 1))[0]?.spec?.nodeName, 'node-1')
  })
})
const withSelector = (color: string) => ({
  metadata: { labels },
  spec: { ...template(labels).spec, nodeSelector: { color } },
})

t.test('DaemonSet-FailedPodCreation', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(daemonSets, daemonSet())
    const [victim] = await podsReady(hand, selector, 2)
    if (!victim) return
    const failed = await hand.client.get(pods, victim.metadata.name, { namespace })
    await hand.client.updateStatus(pods, { ...failed, status: { phase: 'Failed' } })
    await hand.until('the failed pod is gone', async () => !uids(await podsOf(hand, selector)).includes(victim.metadata.uid))
    t.equal((await podsReady(hand, selector, 2)).length, 2, 'the failed Pod is replaced')
  })
})

t.test('DaemonSet-RollingUpdate', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(daemonSets, daemonSet({ updateStrategy: { type: 'RollingUpdate' } }))
    await podsReady(hand, selector, 2)
    const [revision] = (await hand.client.list(controllerRevisions, { namespace })).items
    // The upstream suite compares the revision data byte for byte with Go's serialization of the template.
    const inOrder = /^\{"spec":\{"template":\{"\$patch":"replace","metadata":\{.*\},"spec":\{"containers":\[\{"image":.*,"name":/
    t.match(JSON.stringify(revision?.data), inOrder)
    await change(hand, toImage('agnhost:2'))
    let fewest = 2
    await hand.until('all pods have the new image', async () => {
      const now = await podsOf(hand, selector)
      fewest = Math.min(fewest, now.filter(isReady).length)
      return now.length === 2 && now.every((pod) => isReady(pod) && pod.spec?.containers[0]?.image === 'agnhost:2')
    })
    t.ok(fewest >= 1, 'Pods are replaced one at a time')
    await counts(hand, { updatedNumberScheduled: 2, numberAvailable: 2 })
  })
})

t.test('DaemonSet-Rollback', async (t) => {
  const fate = ({ spec }: Pod) => (spec?.containers[0]?.image === 'foo:non-existent' ? 'pending' : 'ready')
  await playWorkload({ controllers, fate }, async (hand) => {
    await hand.client.create(daemonSets, daemonSet())
    const before = await podsReady(hand, selector, 2)
    await change(hand, toImage('foo:non-existent'))
    await hand.until('one pod has the new image and does not run', async () =>
      (await podsOf(hand, selector)).some((pod) => fate(pod) === 'pending' && !isReady(pod)),
    )
    await hand.pause(5_000)
    const kept = (await podsOf(hand, selector)).filter((pod) => uids(before).includes(pod.metadata.uid))
    t.equal(kept.length, 1, 'the rollout stops at the first Pod')
    await change(hand, toImage('httpd:1'))
    const after = await podsReady(hand, selector, 2)
    t.ok(uids(after).includes(kept[0]?.metadata.uid), 'the pod that was never updated was not restarted')
  })
})

t.test('DaemonSet, list and delete a collection of DaemonSets', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(daemonSets, daemonSet())
    await podsReady(hand, selector, 2)
    await checkCollection(t, hand, daemonSets, selector, 1)
  })
})

t.test('DaemonSet, status sub-resource', async (t) => {
  await playWorkload({ controllers }, async (hand) => {
    await hand.client.create(daemonSets, daemonSet())
    await counts(hand, { numberAvailable: 2, numberReady: 2 })
    await checkStatus(t, hand, daemonSets, 'daemon-set')
  })
})
