/** Cases in which a plausible controller differs from kube-controller-manager, on one simulated cluster. */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { formatTime } from '../../../src/kubernetes/api/meta/time.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { playScenarios, playTests, podOf } from '../../support/simulated-cluster.js'

const namespace = 'default'
const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }) => ({ ownerReferences: [{ apiVersion, kind, name, uid }] })
const things = (version) => api.resourceType(`example.com/${version}`, 'things', 'Thing')
const versionOf = (name, served) => ({ name, served, storage: served, schema: { openAPIV3Schema: { type: 'object' } } })
const size = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
const volumeOf = (name, path, spec = {}, annotations = {}) => ({
  metadata: { name, annotations },
  spec: { accessModes: size.accessModes, capacity: { storage: '2Gi' }, hostPath: { path }, storageClassName: name, ...spec },
})
const isBound = ({ status }) => status.phase === 'Bound'

async function eventOf({ client, hand }, name, reason) {
  const list = async () => (await client.list(api.events, { fieldSelector: `involvedObject.name=${name},reason=${reason}` })).items
  await hand.until(`${name} has the event ${reason}`, async () => (await list()).length > 0)
  return (await list())[0].message
}

t.setTimeout(300_000)
t.test('in a cluster', { timeout: 300_000 }, (t) =>
  playTests(t, 'upstream-details', {
    async 'collection and quotas follow a CRD that appears and then retires a version'(
      t,
      { create, get, remove, settled, gone, client, hand },
    ) {
      const hard = { pods: '9', 'count/things.example.com': '9', 'count/events': '9', 'requests.kubernetes.io/unknown': '9' }
      const counted = (count) =>
        settled(api.resourceQuotas, 'q', `counts ${count}`, ({ status }) => status.used['count/things.example.com'] === count)
      await create(api.resourceQuotas, { metadata: { name: 'q' }, spec: { hard } })
      t.strictSame((await settled(api.resourceQuotas, 'q', 'counts', ({ status }) => status.used)).status.used, { pods: '0' })
      const event = { metadata: { name: 'e' }, involvedObject: { namespace } }
      const resources = { limits: { 'kubernetes.io/unknown': '1' } }
      t.ok([await create(api.events, event), await create(api.pods, podOf('unknown', { resources }))], 'what is not counted is not refused')
      const names = { kind: 'Thing', plural: 'things' }
      const spec = { group: 'example.com', scope: 'Namespaced', names, versions: [versionOf('v1alpha1', true)] }
      await create(api.customResourceDefinitions, { metadata: { name: 'things.example.com' }, spec })
      await counted('0')
      const family = async (version, name) => {
        const owner = await create(things(version), { metadata: { name } })
        await create(api.configMaps, { metadata: { name, ...ownedBy(owner) } })
      }
      await family('v1alpha1', 'old')
      await hand.settled()
      const versions = [versionOf('v1alpha1', false), versionOf('v1', true)]
      await client.patch(api.customResourceDefinitions, 'things.example.com', 'merge', { spec: { versions } })
      await hand.until('v1 is served', async () => Boolean(await client.list(things('v1'))))
      await client.patch(api.configMaps, 'old', 'merge', { metadata: { ownerReferences: null } }, { namespace })
      await client.patch(
        api.configMaps,
        'old',
        'merge',
        { metadata: ownedBy({ ...(await get(things('v1'), 'old')), apiVersion: 'example.com/v1alpha1' }) },
        { namespace },
      )
      await family('v1', 'new')
      await sleep(hand.context.clock, 5000)
      for (const name of ['old', 'new']) t.ok(await get(api.configMaps, name), 'a living owner keeps its dependent')
      for (const name of ['old', 'new']) await remove(things('v1'), name)
      await gone(api.configMaps, 'new')
      await counted('0')
      t.ok(await get(api.configMaps, 'old'), 'a reference to a version that is not served is not followed')
      await remove(api.configMaps, 'old')
      await remove(api.resourceQuotas, 'q')
    },
    async 'hand-written Endpoints may precede their Service, and are deleted with it'(t, { create, get, remove, refused, client, hand }) {
      for (const finalizers of [[], ['example.com/hold']]) {
        await create(api.endpoints, { metadata: { name: 'db' }, subsets: [{ addresses: [{ ip: '10.244.200.1' }], ports: [{ port: 1 }] }] })
        await hand.settled()
        await create(api.services, { metadata: { name: 'db', finalizers }, spec: { ports: [{ port: 1 }] } })
        await client.delete(api.services, 'db', { namespace, dryRun: true })
        t.ok(await get(api.endpoints, 'db'))
        await remove(api.services, 'db')
        if (finalizers.length > 0) await client.patch(api.services, 'db', 'merge', { metadata: { finalizers: null } }, { namespace })
        t.match(await refused(get(api.endpoints, 'db')), /not found/)
      }
    },
    async 'a pod that outlasts its grace period is a failure of its namespace'(t, { create, remove, settled, gone, client }) {
      await create(api.namespaces, { metadata: { name: 'stuck' } })
      const pod = podOf('lost', {}, { nodeName: 'away', terminationGracePeriodSeconds: 5 })
      await client
        .create(api.serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace: 'stuck' } })
        .catch(() => {})
      await create(api.pods, { ...pod, metadata: { name: 'lost', namespace: 'stuck' } })
      await remove(api.namespaces, 'stuck')
      const problems = ({ status }) => status.conditions.filter((one) => one.status === 'True').map(({ message }) => message)
      t.strictSame(problems(await settled(api.namespaces, 'stuck', 'has conditions', ({ status }) => status.conditions)), [])
      t.strictSame(problems(await settled(api.namespaces, 'stuck', 'fails', (one) => problems(one).length > 0)), [
        'Failed to delete all resource types, 1 remaining: unexpected items still remain in namespace: stuck for gvr: /v1, Resource=pods',
      ])
      await client.delete(api.pods, 'lost', { namespace: 'stuck', gracePeriodSeconds: 0 })
      await gone(api.namespaces, 'stuck')
    },
    async 'a released hostPath volume is deleted only if it is under /tmp'(t, { create, remove, settled, gone }) {
      for (const name of ['tmp', 'data']) {
        await create(api.persistentVolumes, volumeOf(name, `/${name}/x`, { persistentVolumeReclaimPolicy: 'Delete' }))
        await create(api.persistentVolumeClaims, { metadata: { name }, spec: { ...size, storageClassName: name } })
        await settled(api.persistentVolumeClaims, name, 'is bound', isBound)
        await remove(api.persistentVolumeClaims, name)
      }
      const { status } = await settled(api.persistentVolumes, 'data', 'fails', ({ status }) => status.phase === 'Failed')
      t.equal(status.message, 'host_path deleter only supports /tmp/.+ but received provided /data/x')
      await gone(api.persistentVolumes, 'tmp')
    },
    async 'a claim gets the size of the file system, and takes back a volume that lost its claimRef'(t, { create, settled, client }) {
      await create(api.persistentVolumes, volumeOf('grown', '/x', {}, { 'volume.alpha.kubernetes.io/pre-resize-capacity': '1Gi' }))
      await create(api.persistentVolumeClaims, { metadata: { name: 'grown' }, spec: { ...size, storageClassName: 'grown' } })
      t.equal((await settled(api.persistentVolumeClaims, 'grown', 'is bound', isBound)).status.capacity.storage, '1Gi')
      await client.patch(api.persistentVolumes, 'grown', 'merge', { spec: { claimRef: null } })
      await settled(api.persistentVolumes, 'grown', 'is bound again', (one) => one.spec.claimRef && isBound(one))
    },
    async 'a waiting claim names the unscheduled pod that came after it'(t, tools) {
      const { create } = tools
      await create(api.storageClasses, {
        metadata: { name: 'late' },
        provisioner: 'example.com/x',
        volumeBindingMode: 'WaitForFirstConsumer',
      })
      await create(api.persistentVolumeClaims, { metadata: { name: 'late' }, spec: { ...size, storageClassName: 'late' } })
      await eventOf(tools, 'late', 'WaitForFirstConsumer')
      await create(
        api.pods,
        podOf('user', {}, { schedulerName: 'none', volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'late' } }] }),
      )
      t.equal(await eventOf(tools, 'late', 'WaitForPodScheduled'), 'waiting for pod user to be scheduled')
    },
    async "a refused ephemeral claim and a budget's unmanaged pods are reported in upstream's words"(t, tools) {
      const { create, settled } = tools
      await create(api.resourceQuotas, { metadata: { name: 'none' }, spec: { hard: { persistentvolumeclaims: '0' } } })
      await settled(api.resourceQuotas, 'none', 'counts', ({ status }) => status.used)
      const { spec } = podOf('', {}, { volumes: [{ name: 'v', ephemeral: { volumeClaimTemplate: { spec: size } } }] })
      await create(api.pods, { metadata: { name: 'bare', labels: { app: 'bare' } }, spec })
      t.match(
        await eventOf(tools, 'bare', 'FailedBinding'),
        /^ephemeral volume v: create PVC bare-v: persistentvolumeclaims "bare-v" is forb/,
      )
      const selector = { matchLabels: { app: 'bare' }, matchExpressions: [{ key: 'k', operator: 'NotIn', values: ['a', 'b'] }] }
      await create(api.podDisruptionBudgets, { metadata: { name: 'budget' }, spec: { maxUnavailable: 1, selector } })
      t.match(
        await eventOf(tools, 'budget', 'UnmanagedPods'),
        '(selector: &LabelSelector{MatchLabels:map[string]string{app: bare,},MatchExpressions:[]LabelSelectorRequirement{LabelSelectorRequirement{Key:k,Operator:NotIn,Values:[a b],},},})',
      )
    },
    async "a StatefulSet's revisions have the names that kube-controller-manager 1.34.3 gave them"(t, { create, settled }) {
      const container = { name: 'c', image: 'db:1' }
      const odd = {
        metadata: { labels: { app: 'odd', 9: 'a', 10: 'b' }, annotations: { note: 'a<b && ü' } },
        spec: {
          securityContext: { runAsUser: 1_000_000_000 },
          volumes: [{ name: 'v', emptyDir: {} }],
          containers: [{ ...container, resources: { limits: { cpu: '0.5' } }, readinessProbe: { httpGet: { port: 80 } } }],
        },
      }
      const plain = { metadata: { labels: { app: 'plain' } }, spec: { containers: [container] } }
      for (const [template, revision] of [
        [plain, 'plain-69c65f9469'],
        [odd, 'odd-68b7d7cf4d'],
      ]) {
        const name = template.metadata.labels.app
        await create(api.statefulSets, { metadata: { name }, spec: { replicas: 0, selector: { matchLabels: { app: name } }, template } })
        t.equal(
          (await settled(api.statefulSets, name, 'has a revision', ({ status }) => status.updateRevision)).status.updateRevision,
          revision,
        )
      }
    },
    async 'a Job and a ReplicaSet without an owner shed the pod that became ready last'(t, { create, settled, client, hand }) {
      const template = (app) => ({ metadata: { labels: { app } }, spec: podOf('', {}, { schedulerName: 'none' }).spec })
      const job = template('job')
      job.spec.restartPolicy = 'Never'
      await create(api.jobs, { metadata: { name: 'job' }, spec: { parallelism: 3, template: job } })
      await create(api.replicaSets, {
        metadata: { name: 'set' },
        spec: { replicas: 3, selector: { matchLabels: { app: 'set' } }, template: template('set') },
      })
      for (const [resource, app, field, ready] of [
        [api.jobs, 'job', 'parallelism', 'ready'],
        [api.replicaSets, 'set', 'replicas', 'readyReplicas'],
      ]) {
        const live = async () =>
          (await client.list(api.pods, { labelSelector: `app=${app}` })).items.filter(({ metadata }) => !metadata.deletionTimestamp)
        await hand.until('it has its pods', async () => (await live()).length === 3)
        const names = (await live()).map(({ metadata }) => metadata.name)
        // The pod in the middle is alone on its node.
        for (const [i, name] of names.entries()) {
          const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name, namespace }, target: { name: `away-${i % 2}` } }
          await client.create(api.pods, binding, { name, subresource: 'binding' })
          const lastTransitionTime = formatTime(hand.context.clock.now() - (i === 1 ? 1000 : 1_000_000))
          const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime }] }
          await client.patch(api.pods, name, 'merge', { status }, { namespace, subresource: 'status' })
        }
        await settled(resource, app, 'is ready', ({ status }) => status[ready] === 3)
        await client.patch(resource, app, 'merge', { spec: { [field]: 2 } }, { namespace })
        await hand.until('one is deleted', async () => (await live()).length === 2)
        t.strictSame(
          (await live()).map(({ metadata }) => metadata.name),
          names.toSpliced(1, 1),
          app,
        )
      }
    },
  }),
)

t.test("a simulated run fails if the API server finds a controller's status invalid", { timeout: 300_000 }, async (t) => {
  const forge = async ({ create, settled, client, hand }) => {
    const { spec } = podOf('', {}, { restartPolicy: 'Never', schedulerName: 'none' })
    await create(api.jobs, { metadata: { name: 'forged' }, spec: { completionMode: 'Indexed', completions: 3, template: { spec } } })
    await settled(api.jobs, 'forged', 'runs', ({ status }) => status.active)
    await client.patch(api.jobs, 'forged', 'merge', { status: { succeeded: 2 } }, { namespace, subresource: 'status' })
    await sleep(hand.context.clock, 2000)
  }
  await t.rejects(playScenarios('forged', [forge], 0), /job-controller wrote an invalid status: .*cannot decrease the succeeded counter/)
})
