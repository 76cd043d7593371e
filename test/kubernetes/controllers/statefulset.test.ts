/** Tests StatefulSet claims, ordinals, revisions, availability and adoption, which the workload tests do not cover. */
import t from 'tap'
import { formatTime } from '../../../src/kubernetes/api/meta/time.js'
import type { StatefulSet } from '../../../src/kubernetes/api/types/apps-v1.js'
import type { PersistentVolumeClaim, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { controllerRevisions, events, persistentVolumeClaims, pods, statefulSets } from '../../../src/kubernetes/client/resources.js'
import { isPodReady } from '../../../src/kubernetes/controllers/framework/pods.js'
import { ownersToSet } from '../../../src/kubernetes/controllers/statefulset/retention.js'
import { isTestedSince } from '../../support/version.js'
import { type WorkloadHarness, withWorkload } from '../../support/workload-harness.js'

const namespace = 'default'
const labels = { app: 'db' }
const controllers = ['statefulset-controller'] as const
const template = (image = 'db:1') => ({ metadata: { labels }, spec: { containers: [{ name: 'db', image }] } })
const statefulSet = (replicas: number, spec: Partial<StatefulSet['spec']> = {}): StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace },
  spec: { replicas, serviceName: 'db', selector: { matchLabels: labels }, template: template(), ...spec },
})
const volumeClaimTemplates = [
  {
    metadata: { name: 'data', labels: { disk: 'fast' } },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  },
] as unknown as PersistentVolumeClaim[]

async function settled(workload: WorkloadHarness, replicas: number): Promise<Pod[]> {
  let found: Pod[] = []
  await workload.until(`${replicas} pods are ready`, async () => {
    found = (await workload.client.list(pods, { namespace })).items
    const { status, metadata } = await workload.client.get(statefulSets, 'db', { namespace })
    return (
      found.length === replicas &&
      (status?.availableReplicas ?? 0) === replicas &&
      status?.observedGeneration === metadata.generation &&
      status?.currentRevision === status?.updateRevision
    )
  })
  return found.sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
}

const change = ({ client }: WorkloadHarness, spec: object) => client.patch(statefulSets, 'db', 'strategic', { spec }, { namespace })

t.test('each pod gets its name, hostname, labels and claims', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(statefulSets, statefulSet(2, { ordinals: { start: 3 }, volumeClaimTemplates }))
    const [first, second] = await settled(workload, 2)
    t.match(first, {
      metadata: {
        name: 'db-3',
        generateName: 'db-',
        labels: { app: 'db', 'statefulset.kubernetes.io/pod-name': 'db-3', 'apps.kubernetes.io/pod-index': '3' },
      },
      spec: { hostname: 'db-3', subdomain: 'db', volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-3' } }] },
    })
    t.equal(second?.metadata.name, 'db-4')
    const claims = await workload.client.list(persistentVolumeClaims, { namespace })
    t.match(
      claims.items.map(({ metadata }) => metadata),
      ['data-db-3', 'data-db-4'].map((name) => ({ name, labels: { app: 'db', disk: 'fast' } })),
    )
    t.notOk(claims.items[0]?.metadata.ownerReferences, 'claims have no owner by default')
    const recorded = (await workload.client.list(events, { namespace })).items.map(({ reason, message }) => `${reason} ${message}`)
    const verb = isTestedSince(35) ? 'Create' : 'create'
    t.ok(recorded.includes(`SuccessfulCreate ${verb} Pod db-3 in StatefulSet db successful`))
    t.ok(recorded.includes(`SuccessfulCreate ${verb} Claim data-db-3 Pod db-3 in StatefulSet db success`))
    await change(workload, { ordinals: { start: 4 } })
    t.same(
      (await settled(workload, 2)).map(({ metadata }) => metadata.name),
      ['db-4', 'db-5'],
      'changing the start ordinal shifts the pods',
    )
  })
})

t.test('the retention policy decides who owns a claim', async (t) => {
  const owner = async ({ client }: WorkloadHarness, name: string) => {
    const { metadata } = await client.get(persistentVolumeClaims, name, { namespace })
    return (metadata.ownerReferences ?? []).map(({ kind, controller }) => [kind, controller])
  }
  await withWorkload({ controllers, fate: () => 'ready', stepMs: 300 }, async (workload) => {
    const persistentVolumeClaimRetentionPolicy = { whenDeleted: 'Delete', whenScaled: 'Delete' }
    await workload.client.create(statefulSets, statefulSet(2, { volumeClaimTemplates, persistentVolumeClaimRetentionPolicy }))
    await settled(workload, 2)
    const isOwned = (name: string, kind: string) => async () => `${await owner(workload, name)}` === `${[[kind, true]]}`
    await workload.until('the set owns the claim', isOwned('data-db-1', 'StatefulSet'))
    await change(workload, { replicas: 1 })
    await workload.until('the surplus pod owns its claim', isOwned('data-db-1', 'Pod'))
    await settled(workload, 1)
    await change(workload, { replicas: 2 })
    await workload.pause(3_000)
    t.equal((await workload.client.list(pods, { namespace })).items.length, 1, "a new pod waits until its predecessor's claim is deleted")
    await workload.client.delete(persistentVolumeClaims, 'data-db-1', { namespace })
    const { metadata } = await workload.client
      .get(persistentVolumeClaims, 'data-db-1', { namespace })
      .catch(() => ({ metadata: undefined }))
    // The protection controller is not running, so remove its finalizer here.
    if (metadata?.finalizers)
      await workload.client.patch(persistentVolumeClaims, 'data-db-1', 'merge', { metadata: { finalizers: null } }, { namespace })
    await settled(workload, 2)
    await change(workload, { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' } })
    await workload.until('the claim is free', async () => (await owner(workload, 'data-db-0')).length === 0)
  })
})

t.test("computes a claim's owners for each retention policy", async (t) => {
  const set = (whenDeleted: string, whenScaled: string): StatefulSet => ({
    ...statefulSet(1, { persistentVolumeClaimRetentionPolicy: { whenDeleted, whenScaled } }),
    metadata: { name: 'db', namespace, uid: 's' },
  })
  const pod = (name: string): Pod => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, uid: name } })
  const reference = (kind: string, name: string, uid: string, controller = true) => ({
    apiVersion: kind === 'StatefulSet' ? 'apps/v1' : 'v1',
    kind,
    name,
    uid,
    controller,
  })
  const claim = (...ownerReferences: ReturnType<typeof reference>[]): PersistentVolumeClaim => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data-db-0', namespace, ownerReferences },
  })
  const [bySet, byPod, byOther] = [reference('StatefulSet', 'db', 's'), reference('Pod', 'db-1', 'db-1'), reference('Job', 'j', 'j')]
  const table: [string, ReturnType<typeof set>, string, PersistentVolumeClaim, string[] | undefined][] = [
    ['retained: none', set('Retain', 'Retain'), 'db-0', claim(), undefined],
    ['retained: ours goes, others stay', set('Retain', 'Retain'), 'db-0', claim(byOther, bySet), ['j']],
    ['deleted with the set, one too many', set('Delete', 'Retain'), 'db-1', claim(byPod), ['s']],
    ['deleted when scaled, in range', set('Retain', 'Delete'), 'db-0', claim(bySet), []],
    ['deleted when scaled, one too many', set('Retain', 'Delete'), 'db-1', claim(), ['db-1']],
    ['both, in range', set('Delete', 'Delete'), 'db-0', claim(bySet), undefined],
    ['both, one too many', set('Delete', 'Delete'), 'db-1', claim(bySet), ['db-1']],
    ['an owner that does not control', set('Delete', 'Retain'), 'db-0', claim(reference('StatefulSet', 'db', 's', false)), ['s']],
    ['another controller', set('Delete', 'Retain'), 'db-0', claim(byOther), undefined],
    ['another controller beside ours', set('Delete', 'Retain'), 'db-0', claim(byOther, bySet), ['j']],
    ['a deleted StatefulSet with the same name', set('Delete', 'Retain'), 'db-0', claim(reference('StatefulSet', 'db', 'old')), undefined],
  ]
  for (const [what, owner, name, found, wanted] of table)
    t.same(
      ownersToSet(found, owner, pod(name))?.map(({ uid }) => uid),
      wanted,
      what,
    )
})

t.test('the next pod waits until the previous one has been ready for minReadySeconds', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(statefulSets, statefulSet(2, { minReadySeconds: 20 }))
    await workload.until(
      'the first is ready',
      async () => (await workload.client.get(statefulSets, 'db', { namespace })).status?.readyReplicas === 1,
    )
    await workload.pause(15_000)
    t.match((await workload.client.get(statefulSets, 'db', { namespace })).status, { replicas: 1, readyReplicas: 1 })
    const [first, second] = await settled(workload, 2)
    const createdAt = (pod: Pod | undefined) => Date.parse(pod?.metadata.creationTimestamp ?? '')
    t.ok(createdAt(second) - createdAt(first) >= 20_000, `${formatTime(createdAt(first))} to ${formatTime(createdAt(second))}`)
  })
})

t.test('a rolling update replaces up to maxUnavailable pods at once', async (t) => {
  let most = 0
  await withWorkload({ controllers, stepMs: 200, gatesOn: ['MaxUnavailableStatefulSet'] }, async (workload) => {
    const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 2 } }
    await workload.client.create(statefulSets, statefulSet(5, { podManagementPolicy: 'Parallel', updateStrategy }))
    await settled(workload, 5)
    await change(workload, { template: { spec: { containers: [{ name: 'db', image: 'db:2' }] } } })
    await workload.until('all are replaced', async () => {
      const { status, metadata } = await workload.client.get(statefulSets, 'db', { namespace })
      most = Math.max(most, 5 - (status?.readyReplicas ?? 0))
      return status?.observedGeneration === metadata.generation && status?.updatedReplicas === 5 && status.readyReplicas === 5
    })
    t.equal(most, 2)
  })
})

t.test('pods are adopted by name and label, and released when their labels change', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    const orphan = (name: string): Pod => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace, labels },
      ...{ spec: template().spec },
    })
    for (const name of ['db-0', 'other-0']) await workload.client.create(pods, orphan(name))
    // OnDelete keeps the adopted pod, which has no revision label and would otherwise be replaced.
    await workload.client.create(statefulSets, statefulSet(1, { updateStrategy: { type: 'OnDelete' } }))
    await workload.until('db-0 is adopted and labelled', async () => {
      const { metadata } = await workload.client.get(pods, 'db-0', { namespace })
      return metadata.ownerReferences?.[0]?.name === 'db' && metadata.labels?.['statefulset.kubernetes.io/pod-name'] === 'db-0'
    })
    t.notOk((await workload.client.get(pods, 'other-0', { namespace })).metadata.ownerReferences, 'a pod with another name is not adopted')
    await workload.client.patch(pods, 'db-0', 'merge', { metadata: { labels: { app: 'none' } } }, { namespace })
    await workload.until(
      'it is released',
      async () => !(await workload.client.get(pods, 'db-0', { namespace })).metadata.ownerReferences?.length,
    )
  })
})

t.test('a pod that is not deleted, because an earlier step has failed, does not lower currentReplicas', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    // The controller cannot add the claim's volume to this pod, which it would then replace.
    await workload.client.create(pods, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'db-1', namespace, labels },
      spec: template().spec,
    })
    // From 1.37 on, an outdated pod that is not ready yet is replaced at once.
    await workload.until('db-1 is ready', async () => isPodReady(await workload.client.get(pods, 'db-1', { namespace })))
    await workload.client.create(statefulSets, statefulSet(2, { podManagementPolicy: 'Parallel', volumeClaimTemplates }))
    const statusNow = async () => (await workload.client.get(statefulSets, 'db', { namespace })).status
    await workload.until('both pods are ready', async () => (await statusNow())?.readyReplicas === 2)
    t.match(await statusNow(), { replicas: 2, currentReplicas: 1, updatedReplicas: 1 })
  })
})

t.test('old revisions are kept up to revisionHistoryLimit', async (t) => {
  await withWorkload({ controllers }, async (workload) => {
    await workload.client.create(statefulSets, statefulSet(1, { revisionHistoryLimit: 1 }))
    await settled(workload, 1)
    for (const image of ['db:2', 'db:3', 'db:4']) {
      await change(workload, { template: { spec: { containers: [{ name: 'db', image }] } } })
      await workload.until(
        `${image} runs`,
        async () => (await workload.client.get(pods, 'db-0', { namespace })).spec?.containers[0]?.image === image,
      )
      await settled(workload, 1)
    }
    const numbers = async () =>
      (await workload.client.list(controllerRevisions, { namespace })).items.map(({ revision }) => revision).sort()
    await workload.until('two are left', async () => `${await numbers()}` === '3,4')
    const [one] = (await workload.client.list(controllerRevisions, { namespace })).items.filter(({ revision }) => revision === 3)
    t.match(one?.data, { spec: { template: { $patch: 'replace', spec: { containers: [{ image: 'db:3' }] } } } })
  })
})
