/** Results that `npm run oracle -- controllers` saw on Kubernetes 1.34. Where later versions differ, the value comes from their source. */
import t from 'tap'
import * as api from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import { isTestedSince } from '../../support/version.js'

const namespace = 'default'
const workload = (app, spec = {}) => ({
  selector: { matchLabels: { app } },
  template: { metadata: { labels: { app } }, spec: podOf('', {}, spec).spec },
})
const fieldsOf = ({ metadata }, name) => metadata.managedFields.find(({ manager }) => manager === name)?.fieldsV1
const conditionOf = ({ status }, type) => status.conditions?.find((one) => one.type === type)
const evict = (client, name) =>
  client.create(api.pods, { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } }, { name, subresource: 'eviction' })
const messagesOf = async (client, name, reason) =>
  (await client.list(api.events, { fieldSelector: `involvedObject.name=${name},reason=${reason}` })).items.map(({ message }) => message)

t.test('in a cluster', { timeout: 300_000 }, (t) =>
  playTests(t, 'oracle results', {
    async 'an eviction charges its budget as the API server, and a second budget refuses it'(t, tools) {
      const { create, settled, client, get, refused, hand, remove } = tools
      const { selector } = workload('db')
      await create(api.statefulSets, { metadata: { name: 'db' }, spec: { replicas: 2, ...workload('db') } })
      await create(api.podDisruptionBudgets, { metadata: { name: 'db' }, spec: { selector, maxUnavailable: 1 } })
      const allowed = () => settled(api.podDisruptionBudgets, 'db', 'allows one', ({ status }) => status.disruptionsAllowed === 1)
      await allowed()
      t.has(await messagesOf(client, 'db', 'SuccessfulCreate'), [
        `${isTestedSince(35) ? 'C' : 'c'}reate Pod db-0 in StatefulSet db successful`,
      ])
      await evict(client, 'db-1')
      t.match(fieldsOf(await get(api.podDisruptionBudgets, 'db'), 'kube-apiserver'), {
        'f:status': { 'f:disruptionsAllowed': Object, 'f:conditions': { 'k:{"type":"DisruptionAllowed"}': { 'f:reason': Object } } },
      })
      await allowed()
      await create(api.podDisruptionBudgets, { metadata: { name: 'second' }, spec: { selector, minAvailable: 0 } })
      await hand.settled()
      t.equal(
        await refused(evict(client, 'db-1')),
        'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.',
      )
      await client.patch(api.pods, 'db-1', 'merge', { metadata: { annotations: { a: 'b' } } }, { namespace })
      await hand.settled()
      t.match(await messagesOf(client, 'db-1', 'MultiplePodDisruptionBudgets'), [/^Pod "default"\/"db-1" matches multiple/])
      await remove(api.podDisruptionBudgets, 'second')
      await client.patch(api.pods, 'db-1', 'merge', { metadata: { labels: { app: 'other' }, ownerReferences: null } }, { namespace })
      await hand.settled()
      t.equal((await get(api.podDisruptionBudgets, 'db')).status.currentHealthy, 2, 'a pod that no longer matches does not update it')
      await remove(api.statefulSets, 'db')
    },
    async 'a policy is checked although some of its kinds are not served, and an object in a variable has no type'(t, { create, settled }) {
      const rule = (group, name) => ({ apiGroups: [group], apiVersions: ['v1'], resources: [name], operations: ['UPDATE'] })
      const spec = {
        matchConstraints: { resourceRules: [rule('absent.test', 'things'), rule('coordination.k8s.io', 'leases')] },
        paramKind: { apiVersion: 'absent.test/v1', kind: 'Thing' },
        variables: ['spec', 'kind'].map((name) => ({ name, expression: `object.${name}` })),
        validations: ['variables.spec.absent', 'variables.kind', 'params.a'].map((value) => ({ expression: `${value} == 1` })),
      }
      await create(api.validatingAdmissionPolicies, { metadata: { name: 'typed' }, spec })
      const { status } = await settled(api.validatingAdmissionPolicies, 'typed', 'is checked', (one) => one.status.typeChecking)
      t.strictSame(
        status.typeChecking.expressionWarnings.map(({ fieldRef }) => fieldRef),
        (isTestedSince(36) ? [1] : [1, 2]).map((i) => `spec.validations[${i}].expression`),
      )
    },
    async 'only an NFS volume has a plugin that cannot delete it'(t, { create, settled, remove }) {
      const claimRef = { namespace, name: 'gone', uid: 'gone' }
      const spec = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1' }, persistentVolumeReclaimPolicy: 'Delete', claimRef }
      for (const [name, source, ending] of [
        ['nfs', { server: 'a', path: '/a' }, ': no deletable volume plugin matched'],
        ['fc', { wwids: ['a'] }, ': no volume plugin matched'],
      ]) {
        await create(api.persistentVolumes, { metadata: { name }, spec: { ...spec, [name]: source } })
        t.match((await settled(api.persistentVolumes, name, 'fails', ({ status }) => status.message)).status.message, ending)
        await remove(api.persistentVolumes, name)
      }
    },
    async 'a Deployment that scales during a refused rollout keeps its earlier counts'(t, { create, client, hand, get, remove }) {
      const edit = (spec) => client.patch(api.deployments, 'stuck', 'merge', { spec }, { namespace }).then(() => hand.settled())
      await create(api.deployments, { metadata: { name: 'stuck' }, spec: { replicas: 2, ...workload('stuck', { schedulerName: 'none' }) } })
      await hand.settled()
      await create(api.resourceQuotas, { metadata: { name: 'sets' }, spec: { hard: { 'count/replicasets.apps': '0' } } })
      await hand.settled()
      await edit({ template: { spec: { schedulerName: 'other' } } })
      await edit({ replicas: 1 })
      t.equal((await get(api.deployments, 'stuck')).status.unavailableReplicas, 2)
      await remove(api.deployments, 'stuck')
      await remove(api.resourceQuotas, 'sets')
    },
    async 'each repeated deletion of a held object loses its finalizer'(t, { create, client, hand, get }) {
      await create(api.configMaps, { metadata: { name: 'held', finalizers: ['example.com/hold'] } })
      for (const propagationPolicy of ['Foreground', 'Foreground', 'Orphan', 'Orphan', 'Foreground']) {
        await client.delete(api.configMaps, 'held', { namespace, propagationPolicy })
        await hand.settled()
        t.strictSame((await get(api.configMaps, 'held')).metadata.finalizers, ['example.com/hold'], propagationPolicy)
      }
    },
    async "a Job's deadline fails its pods, but not their indexes"(t, { create, settled, remove }) {
      const { template } = workload('late', { restartPolicy: 'Never', schedulerName: 'none' })
      const spec = {
        template,
        completionMode: 'Indexed',
        completions: 2,
        parallelism: 2,
        backoffLimitPerIndex: 0,
        activeDeadlineSeconds: 3,
      }
      await create(api.jobs, { metadata: { name: 'late' }, spec })
      const { status } = await settled(api.jobs, 'late', 'fails', (job) => conditionOf(job, 'Failed'))
      t.has(status, { failed: 2, failedIndexes: '' })
      await remove(api.jobs, 'late')
    },
    async 'a quota is charged as the API server'(t, { create, settled, get, remove }) {
      await create(api.resourceQuotas, { metadata: { name: 'secrets' }, spec: { hard: { secrets: '5' } } })
      await settled(api.resourceQuotas, 'secrets', 'counts', ({ status }) => status.used.secrets === '0')
      await create(api.secrets, { metadata: { name: 'one' } })
      t.strictSame(fieldsOf(await get(api.resourceQuotas, 'secrets'), 'kube-apiserver'), { 'f:status': { 'f:used': { 'f:secrets': {} } } })
      await remove(api.resourceQuotas, 'secrets')
    },
    async 'the claims of refused pods follow the retention policy'(t, { create, settled, remove, hand, client }) {
      const claim = {
        metadata: { name: 'd' },
        spec: { storageClassName: '', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      }
      const spec = {
        podManagementPolicy: 'Parallel',
        volumeClaimTemplates: [claim],
        persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
      }
      await create(api.statefulSets, { metadata: { name: 'full' }, spec: { ...spec, ...workload('full') } })
      await settled(api.statefulSets, 'full', 'has a pod', ({ status }) => status.replicas === 1)
      await create(api.resourceQuotas, { metadata: { name: 'pods' }, spec: { hard: { pods: '0' } } })
      await settled(api.resourceQuotas, 'pods', 'counts', ({ status }) => status.used.pods)
      await client.patch(api.statefulSets, 'full', 'merge', { spec: { replicas: 4 } }, { namespace })
      await hand.settled()
      const { items } = await client.list(api.persistentVolumeClaims)
      t.strictSame(
        items.map(({ metadata }) => `${metadata.name} ${metadata.ownerReferences?.[0].name}`),
        ['d-full-0 full', 'd-full-1 full', 'd-full-2 full'],
        'the second batch has the ordinals 1 and 2',
      )
      await remove(api.statefulSets, 'full')
      await remove(api.resourceQuotas, 'pods')
    },
    async 'a generated ResourceClaim blocks the deletion of its pod only on 1.34'(t, { create, settled, get, remove }) {
      const devices = { requests: [{ name: 'r', exactly: { deviceClassName: 'absent' } }] }
      await create(api.resourceClaimTemplates, { metadata: { name: 'gpu' }, spec: { spec: { devices } } })
      await create(api.pods, podOf('user', {}, { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] }))
      const { status } = await settled(api.pods, 'user', 'has a claim', ({ status }) => status.resourceClaimStatuses)
      const [owner] = (await get(api.resourceClaims, status.resourceClaimStatuses[0].resourceClaimName)).metadata.ownerReferences
      t.equal(owner.blockOwnerDeletion, isTestedSince(35) ? undefined : true)
      await remove(api.pods, 'user')
    },
    async 'controllers do not manage the lists that they leave empty'(t, { create, settled, remove, hand, client }) {
      await create(api.services, { metadata: { name: 'empty' }, spec: { selector: { app: 'none' }, ports: [{ port: 80 }] } })
      await create(api.clusterRoles, {
        metadata: { name: 'sum' },
        aggregationRule: { clusterRoleSelectors: [{ matchLabels: { into: 'sum' } }] },
      })
      const rules = [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }]
      await create(api.clusterRoles, { metadata: { name: 'part', labels: { into: 'sum' } }, rules })
      await settled(api.clusterRoles, 'sum', 'has a rule', ({ rules }) => rules?.length === 1)
      await remove(api.clusterRoles, 'part')
      const sum = await settled(api.clusterRoles, 'sum', 'has none', ({ rules }) => !rules?.length)
      t.equal(fieldsOf(sum, 'clusterrole-aggregation-controller'), undefined)
      await hand.settled()
      const [slice] = (await client.list(api.endpointSlices, { labelSelector: 'kubernetes.io/service-name=empty' })).items
      t.strictSame(Object.keys(fieldsOf(slice, 'kube-controller-manager')), ['f:addressType', 'f:metadata'])
    },
    async "an autoscaler names a missing metrics API in upstream's words"(t, { create, settled, remove }) {
      await create(api.deployments, { metadata: { name: 'web' }, spec: workload('web') })
      const target = { type: 'AverageValue', averageValue: '1' }
      const missing = 'the server could not find the requested resource'
      const metric = { name: 'm', selector: { matchLabels: { a: 'b' } } }
      for (const [name, source, ending] of [
        ['cpu', { type: 'Resource', resource: { name: 'cpu', target } }, `resource metrics API: ${missing} (get pods.metrics.k8s.io)`],
        [
          'pods',
          { type: 'Pods', pods: { metric, target } },
          'custom metrics API: no custom metrics API (custom.metrics.k8s.io) registered',
        ],
        [
          'external',
          { type: 'External', external: { metric, target } },
          `default/m/&LabelSelector{MatchLabels:map[string]string{a: b,},MatchExpressions:[]LabelSelectorRequirement{},}: unable to fetch metrics from external metrics API: ${missing} (get m.external.metrics.k8s.io)`,
        ],
      ]) {
        const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }
        await create(api.horizontalPodAutoscalers, { metadata: { name }, spec: { scaleTargetRef, maxReplicas: 2, metrics: [source] } })
        const scaler = await settled(api.horizontalPodAutoscalers, name, 'fails', (one) => conditionOf(one, 'ScalingActive'))
        t.equal(conditionOf(scaler, 'ScalingActive').message.slice(-ending.length), ending)
        await remove(api.horizontalPodAutoscalers, name)
      }
    },
    async "a paused Deployment leaves its ReplicaSet's annotations alone"(t, { client, hand }) {
      await client.patch(
        api.deployments,
        'web',
        'merge',
        { spec: { paused: true, strategy: { rollingUpdate: { maxSurge: 5 } } } },
        { namespace },
      )
      await hand.settled()
      const [{ metadata }] = (await client.list(api.replicaSets, { labelSelector: 'app=web' })).items
      t.equal(metadata.annotations['deployment.kubernetes.io/max-replicas'], '2')
    },
    async 'a Deployment that is being deleted still copies its annotations'(t, { client, hand, remove }) {
      const patch = (metadata) => client.patch(api.deployments, 'web', 'merge', { metadata }, { namespace })
      await patch({ finalizers: ['example.com/hold'] })
      await remove(api.deployments, 'web')
      await patch({ annotations: { late: 'true' } })
      await hand.settled()
      t.equal((await client.list(api.replicaSets, { labelSelector: 'app=web' })).items[0].metadata.annotations.late, 'true')
    },
    async 'a NoSchedule taint shows in the status of a DaemonSet at its next reconcile'(t, { create, settled, client, hand, get }) {
      const [node] = (await client.list(api.nodes)).items
      const taint = (taints) => client.patch(api.nodes, node.metadata.name, 'merge', { spec: { taints } })
      await create(api.daemonSets, { metadata: { name: 'agent' }, spec: workload('agent') })
      await settled(api.daemonSets, 'agent', 'is ready', ({ status }) => status.numberReady === 1)
      await hand.settled()
      await taint([{ key: 'k', effect: 'NoSchedule' }])
      await hand.settled()
      t.match((await get(api.daemonSets, 'agent')).status, { desiredNumberScheduled: 1, numberMisscheduled: 0 })
      await client.patch(api.daemonSets, 'agent', 'merge', { metadata: { labels: { a: 'b' } } }, { namespace })
      await settled(api.daemonSets, 'agent', 'counts it', ({ status }) => status.numberMisscheduled === 1)
      await taint(null)
      await settled(api.daemonSets, 'agent', 'wants it again', ({ status }) => status.desiredNumberScheduled === 1)
    },
  }),
)
