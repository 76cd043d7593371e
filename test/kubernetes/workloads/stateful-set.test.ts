/** Conformance tests for StatefulSets. Each test is named after the upstream test that it follows. */
import t from 'tap'
import type { StatefulSet } from '../../../src/kubernetes/api/types/apps-v1.js'
import type { Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { pods, statefulSets } from '../../../src/kubernetes/client/resources.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'
import { type Assert, checkCollection, checkScale, checkStatus, isReady, namespace, podsOf, podsReady, template } from './common.js'

const labels = { baz: 'blah', foo: 'bar' }
const selector = 'foo=bar,baz=blah'
const controllers = ['statefulset-controller'] as const
const [oldImage, newImage] = ['httpd:2.4.38', 'agnhost:2.53']

const statefulSet = (replicas: number, spec: Partial<StatefulSet['spec']> = {}): StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'ss', namespace, labels },
  spec: { replicas, serviceName: 'test', selector: { matchLabels: labels }, template: template(labels, oldImage), ...spec },
})

const names = (found: readonly Pod[]) => found.map(({ metadata }) => metadata.name)
const images = (found: readonly Pod[]) => found.map(({ spec }) => spec?.containers[0]?.image)
const revisions = (found: readonly Pod[]) => found.map(({ metadata }) => metadata.labels?.['controller-revision-hash'])

/** Waits until the controller has observed the current generation, and returns the status. */
async function observed({ client, until }: WorkloadHarness): Promise<NonNullable<StatefulSet['status']>> {
  let set: StatefulSet | undefined
  await until('the spec is observed', async () => {
    set = await client.get(statefulSets, 'ss', { namespace })
    return set.status?.observedGeneration === set.metadata.generation
  })
  return set?.status ?? { replicas: 0 }
}

const change = ({ client }: WorkloadHarness, spec: object) => client.patch(statefulSets, 'ss', 'strategic', { spec }, { namespace })
const toImage = (image: string) => ({ template: { spec: { containers: [{ name: 'webserver', image }] } } })

/** Records the names of Pods as they are created and deleted. */
async function registry({ client, context }: WorkloadHarness): Promise<{ made: string[]; gone: string[] }> {
  const seen = { made: [] as string[], gone: [] as string[] }
  const { resourceVersion } = await client.list(pods, { namespace })
  const events = await client.watch(pods, { namespace, resourceVersion })
  context.spawn('registry', async () => {
    for await (const event of events)
      if (event.type === 'ADDED') seen.made.push(event.object.metadata.name)
      else if (event.type === 'DELETED') seen.gone.push(event.object.metadata.name)
  })
  return seen
}

t.test('StatefulSet, Rolling Update', async (t) => {
  let broken = ''
  await withWorkload({ controllers, fate: ({ metadata }) => (metadata.name === broken ? 'unready' : 'ready') }, async (workload) => {
    await workload.client.create(statefulSets, statefulSet(3))
    const first = await podsReady(workload, selector, 3)
    const begun = await observed(workload)
    t.equal(begun.currentRevision, begun.updateRevision, 'one revision at first')
    t.same(revisions(first), Array(3).fill(begun.currentRevision))

    const roll = async (to: string): Promise<string | undefined> => {
      broken = 'ss-1'
      await workload.until('ss-1 is not ready', async () => (await observed(workload)).readyReplicas === 2)
      const seen = await registry(workload)
      await change(workload, toImage(to))
      const { currentRevision, updateRevision } = await observed(workload)
      t.not(currentRevision, updateRevision, 'two revisions during the update')
      await workload.pause(5_000)
      t.same(seen.gone, [], 'an unhealthy Pod blocks the update')
      broken = ''
      await workload.until('the update is complete', async () => (await observed(workload)).currentRevision === updateRevision)
      const all = await podsReady(workload, selector, 3)
      t.same(images(all), Array(3).fill(to))
      t.same(revisions(all), Array(3).fill(updateRevision))
      t.same(seen.gone, ['ss-2', 'ss-1', 'ss-0'], 'Pods are replaced in reverse ordinal order')
      return updateRevision
    }
    t.not(await roll(newImage), begun.currentRevision)
    t.equal(await roll(oldImage), begun.currentRevision, 'restoring an earlier template reuses its revision')
  })
})

t.test('StatefulSet, Rolling Update with Partition', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    const partition = (at: number) => ({ updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: at } } })
    await workload.client.create(statefulSets, statefulSet(3, partition(3)))
    await podsReady(workload, selector, 3)
    await change(workload, toImage(newImage))
    const { currentRevision, updateRevision } = await observed(workload)
    t.not(currentRevision, updateRevision)
    await workload.pause(5_000)
    t.same(
      images(await podsReady(workload, selector, 3)),
      [oldImage, oldImage, oldImage],
      'a partition above the highest ordinal updates no Pod',
    )
    const reached = async (at: number) => {
      const wanted = [0, 1, 2].map((ordinal) => (ordinal < at ? oldImage : newImage))
      await workload.until(`the update has reached ${at}`, async () => `${images(await podsOf(workload, selector))}` === `${wanted}`)
      return podsReady(workload, selector, 3)
    }
    await change(workload, partition(2))
    t.same(revisions(await reached(2)), [currentRevision, currentRevision, updateRevision], 'only the canary Pod is updated')
    for (const name of ['ss-0', 'ss-2']) await workload.client.delete(pods, name, { namespace })
    await workload.pause(1_000)
    t.same(
      revisions(await reached(2)),
      [currentRevision, currentRevision, updateRevision],
      'deleted Pods are recreated at the same revision',
    )
    await change(workload, partition(1))
    await reached(1)
    await change(workload, partition(0))
    await reached(0)
    await workload.until('the update is complete', async () => (await observed(workload)).currentRevision === updateRevision)
  })
})

/**
 * Scales up and down while all Pods are unhealthy, then lets them recover. With `isHalted` (OrderedReady), scaling waits for the recovery.
 * Otherwise (Parallel), it does not.
 */
async function scale(t: Assert, isHalted: boolean): Promise<void> {
  let broken = false
  const policy = isHalted ? {} : { podManagementPolicy: 'Parallel' }
  await withWorkload({ controllers, fate: () => (broken ? 'unready' : 'ready') }, async (workload) => {
    const seen = await registry(workload)
    const size = (replicas: number) => change(workload, { replicas })
    await workload.client.create(statefulSets, statefulSet(1, policy))
    await podsReady(workload, selector, 1)
    const unhealthy = () => workload.until('no pod is ready', async () => !(await observed(workload)).readyReplicas)
    broken = true
    await unhealthy()
    await size(3)
    await workload.pause(10_000)
    t.equal((await podsOf(workload, selector)).length, isHalted ? 1 : 3, isHalted ? 'scaling up halts' : 'scaling up goes on')
    broken = false
    await podsReady(workload, selector, 3)
    if (isHalted) t.same(seen.made, ['ss-0', 'ss-1', 'ss-2'], 'in order')
    broken = true
    await unhealthy()
    await size(0)
    await workload.pause(10_000)
    t.equal((await podsOf(workload, selector)).length, isHalted ? 3 : 0, isHalted ? 'scaling down halts' : 'scaling down goes on')
    broken = false
    await workload.until(
      'all are gone',
      async () => (await podsOf(workload, selector)).length === 0 && (await observed(workload)).replicas === 0,
    )
    if (isHalted) t.same(seen.gone, ['ss-2', 'ss-1', 'ss-0'], 'in reverse order')
  })
}

t.test('StatefulSet, Scaling', (t) => scale(t, true))

t.test('StatefulSet, Burst Scaling', (t) => scale(t, false))

t.test('StatefulSet, Recreate Failed Pod', async (t) => {
  let taken = true
  await withWorkload({ controllers, fate: () => (taken ? { exitCode: 1 } : 'ready') }, async (workload) => {
    const seen = await registry(workload)
    await workload.client.create(statefulSets, statefulSet(1))
    await workload.until('the pod was deleted and made again', async () => seen.gone.length > 0 && seen.made.length > 1)
    taken = false
    t.same(names(await podsReady(workload, selector, 1)), ['ss-0'], 'the Pod runs once it stops failing')
  })
})

t.test('StatefulSet resource Replica scaling', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(statefulSets, statefulSet(1))
    await workload.until('the scale is one', async () => (await observed(workload)).readyReplicas === 1)
    await checkScale(t, workload, statefulSets, 'ss')
    t.ok((await podsReady(workload, selector, 4)).every(isReady), 'the Pods are scaled to match')
  })
})

t.test('StatefulSet, list, patch and delete a collection of StatefulSets', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(statefulSets, statefulSet(1))
    await podsReady(workload, selector, 1)
    await change(workload, { replicas: 2, ...toImage(newImage) })
    await workload.client.patch(statefulSets, 'ss', 'merge', { metadata: { labels: { 'test-ss': 'patched' } } }, { namespace })
    await workload.until('the patch is carried out', async () => (await observed(workload)).updatedReplicas === 2)
    t.same(images(await podsReady(workload, selector, 2)), [newImage, newImage])
    await checkCollection(t, workload, statefulSets, 'test-ss=patched', 1)
  })
})

t.test('StatefulSet, status sub-resource', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(statefulSets, statefulSet(1))
    await workload.until('the pod is ready', async () => (await observed(workload)).readyReplicas === 1)
    await checkStatus(t, workload, statefulSets, 'ss')
  })
})
