/**
 * `why` for kinds other than pods and rollouts, for kinds that it has no rule for, and for users with limited rights. A stall is a
 * situation in which an object makes no progress. stalls.ts defines the format of the cases.
 */
import t from 'tap'
import * as api from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import {
  apiServices,
  claimOf,
  classOf,
  clusterRoleBindings,
  has,
  hasReady,
  inNamespace,
  jobOf,
  label,
  mounting,
  roleBindings,
  roles,
  serviceOf,
  templateWith,
  together,
  volumeOf,
} from './stalls.js'
import { workloadOf } from './support.js'

t.setTimeout(300_000)
const widgets = api.resourceType('example.com/v1', 'widgets', 'Widget', true)
const cronJobOf = (spec = {}, podSpec = {}) => ({ spec: { schedule: '* * * * *', jobTemplate: jobOf({}, {}, podSpec), ...spec } })
const ingressOf = (number) => ({ spec: { defaultBackend: { service: { name: 'x', port: { number } } } } })
const serve = (s) => s.create(api.services, serviceOf()).then(() => s.create(api.deployments, workloadOf('x')))
const hasRun = ({ status }) => status?.lastSuccessfulTime

/** A stall of `object` that ends when its own spec is patched with `spec`. */
const inSpec = (type, object, says, spec, hasProgressed) => ({
  ask: [type],
  cause: (s) => s.create(type, object),
  says,
  cure: (s) => s.patch(type, 'x', { spec }),
  hasProgressed,
})

await playTests(t, process.env.TROUPE_SEED ?? '1', {
  stalls: together({
    'a stuck Job forbids the next run': {
      ask: [api.cronJobs],
      cause: (s) =>
        s.create(api.cronJobs, cronJobOf({ concurrencyPolicy: 'Forbid' }, { nodeSelector: { cron: 'yes' } })).then(() => s.wait(60)),
      says: /Stuck:.*Forbid.*Job x-.*nodeSelector cron=yes/s,
      cure: label('cron'),
      hasProgressed: hasRun,
    },
    'a suspended CronJob': inSpec(api.cronJobs, cronJobOf({ suspend: true }), /is suspended/, { suspend: false }, hasRun),
    'an impossible date': inSpec(api.cronJobs, cronJobOf({ schedule: '0 0 31 2 *' }), /never comes/, { schedule: '* * * * *' }, hasRun),
    'no parallelism': inSpec(api.jobs, jobOf({ parallelism: 0, completions: 1 }), /parallelism 0/, { parallelism: 1 }, has('Complete')),
    'a quota on Jobs': {
      ask: [api.cronJobs],
      async cause(s) {
        await s.create(api.resourceQuotas, { spec: { hard: { 'count/jobs.batch': '0' } } })
        await s.create(api.cronJobs, cronJobOf())
        await s.wait(60)
      },
      says: /cannot create a Job.*\n.*ResourceQuota x/,
      cure: (s) => s.remove(api.resourceQuotas, 'x'),
      hasProgressed: hasRun,
    },
    'a DaemonSet that selects no node': {
      ask: [api.daemonSets],
      cause: (s) => s.create(api.daemonSets, workloadOf('x', {}, {}, { nodeSelector: { daemon: 'yes' } })),
      says: /Stuck:.*does not match the nodeSelector daemon=yes/s,
      cure: label('daemon'),
      hasProgressed: hasReady(1),
    },
    'a corrected StatefulSet keeps its broken pod': {
      ask: [api.statefulSets],
      async cause(s) {
        await s.create(api.statefulSets, workloadOf('x', {}, { image: 'troupe-missing-image' }))
        await s.wait(2)
        await s.patch(api.statefulSets, 'x', templateWith({}))
      },
      says: /newer template than Pod x-0/,
      cure: (s) => s.remove(api.pods, 'x-0'),
      hasProgressed: hasReady(1),
    },
    'a missing ServiceAccount': {
      ask: [api.deployments],
      cause: (s) => s.create(api.deployments, workloadOf('x', {}, {}, { serviceAccountName: 'x' })),
      says: /ServiceAccount x does not exist/,
      cure: (s) => s.create(api.serviceAccounts, {}),
      hasProgressed: hasReady(1),
    },
    'a liveness probe': {
      ask: [api.deployments],
      cause: (s) =>
        s
          .create(
            api.deployments,
            workloadOf('x', {}, { livenessProbe: { exec: { command: ['false'] }, periodSeconds: 1, failureThreshold: 1 } }),
          )
          .then(() => s.wait(30)),
      says: /The kubelet has killed it: Liveness probe failed/,
      cure: (s) => s.patch(api.deployments, 'x', templateWith({})),
      hasProgressed: hasReady(1),
    },
    'a missing DeviceClass': {
      ask: [api.pods],
      async cause(s) {
        await s.create(api.resourceSlices, {
          spec: {
            driver: 'example.com',
            nodeName: 'node-1',
            pool: { name: 'p', generation: 1, resourceSliceCount: 1 },
            devices: [{ name: 'd' }],
          },
        })
        await s.create(api.resourceClaims, { spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'x' } }] } } })
        await s.create(api.pods, podOf('x', {}, { resourceClaims: [{ name: 'd', resourceClaimName: 'x' }] }))
      },
      says: /ResourceClaim x cannot be allocated\n.*DeviceClass x does not exist/,
      cure: (s) => s.create(api.deviceClasses, { spec: {} }),
      hasProgressed: has('PodScheduled'),
    },
    'a class without a provisioner or a volume': {
      ask: [api.pods],
      async cause(s) {
        await s.create(
          api.storageClasses,
          classOf('local', { provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'WaitForFirstConsumer' }),
        )
        await s.create(api.persistentVolumeClaims, claimOf({ storageClassName: 'local' }))
        await s.create(api.pods, mounting({ persistentVolumeClaim: { claimName: 'x' } }))
      },
      says: /no PersistentVolume fits/,
      cure: (s) => s.create(api.persistentVolumes, volumeOf('local')),
      hasProgressed: has('Ready'),
    },
    'an aggregated API without its Service': {
      ask: [apiServices, 'v1.example.org'],
      cause: (s) =>
        s.create(apiServices, {
          metadata: { name: 'v1.example.org' },
          spec: {
            group: 'example.org',
            version: 'v1',
            groupPriorityMinimum: 1,
            versionPriority: 1,
            insecureSkipTLSVerify: true,
            service: { namespace: s.namespace, name: 'x', port: 80 },
          },
        }),
      says: /Available=False.*\n.*Service n\d+\/x does not exist/,
      cure: serve,
      hasProgressed: has('Available'),
    },
  }),

  async 'broken references of an Ingress or RoleBinding are found, although no status shows them'(t, given) {
    const s = await inNamespace(given)
    await s.create(api.ingresses, ingressOf(81))
    t.match(await s.why(api.ingresses, 'x'), /Service x does not exist .*\n.*no IngressClass is the default\n.*the add-on "ingress"/)
    await serve(s)
    t.match(await s.why(api.ingresses, 'x'), 'port 81 of Service x, which has 80')
    await s.patch(api.ingresses, 'x', ingressOf(80))
    await s.wait(2)
    t.notMatch(await s.why(api.ingresses, 'x'), 'Service')
    await s.create(roleBindings, { roleRef: { kind: 'Role', name: 'x' } })
    t.match(await s.why(roleBindings, 'x'), 'Role x does not exist')
    await s.create(roles, {})
    t.notMatch(await s.why(roleBindings, 'x'), 'Stuck')
  },

  async 'a custom resource is explained from its conditions and Warning events'(t, given) {
    const s = await inNamespace(given)
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
    const versions = [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }]
    await s.create(api.customResourceDefinitions, {
      metadata: { name: 'widgets.example.com' },
      spec: { group: 'example.com', scope: 'Namespaced', names: { kind: 'Widget', plural: 'widgets' }, versions },
    })
    await s.wait(1)
    const { uid } = (await s.create(widgets, {})).metadata
    const withStatus = (status) => s.patch(widgets, 'x', { status }, 'status').then(() => s.why(widgets, 'x'))
    t.match(await s.why(widgets, 'x'), /no controller has reported on it\n.*no rule applies to this Widget/)
    for (const conditions of ['text', [null, 3, { type: {}, status: [] }], { a: 1 }])
      t.notMatch(await withStatus({ conditions }), /Stuck|Waiting|Note/)
    await s.create(api.events, {
      involvedObject: { kind: 'Widget', name: 'x', namespace: s.namespace, uid },
      type: 'Warning',
      reason: 'Login',
      message: 'denied',
    })
    const ready = { type: 'Ready', status: 'False', message: 'no licence', lastTransitionTime: '2000-01-01T00:00:00Z' }
    t.match(await withStatus({ conditions: [ready] }), /Stuck:\n.*Ready=False: no licence\n.*Warning event Login: denied/)
    const lastTransitionTime = new Date(s.hand.context.clock.now()).toISOString()
    const conditions = [
      { ...ready, status: 'True', lastTransitionTime },
      { type: 'Degraded', status: 'False' },
      ...['Notified', 'Unsealed', 'UnitsReady', 'NoError', 'NotDegraded'].map((type) => ({ type, status: 'True' })),
    ]
    t.match(await withStatus({ conditions }), /created Widget x\n\nNo problem.*\n.*no rule applies/)
    t.match(await withStatus({ conditions: [{ type: 'Running', status: 'False' }] }), 'Running=False')
    await s.patch(widgets, 'x', { spec: { licence: 'new' } })
    t.match(await withStatus({ conditions: [{ ...ready, observedGeneration: 1 }] }), /Waiting:\n.*observe its spec\n.*for an earlier spec/)
  },

  async 'the objects that a new cluster starts with have no blockers'(t, { client, hand }) {
    for (const type of [
      apiServices,
      clusterRoleBindings,
      roleBindings,
      api.clusterRoles,
      api.serviceCidrs,
      api.namespaces,
      api.nodes,
      api.endpoints,
      api.endpointSlices,
      api.leases,
      api.csiNodes,
    ])
      for (const { metadata } of (await client.list(type)).items.slice(0, 12))
        t.same(
          (await hand.why(`${type.resource}/${metadata.name}`, { namespace: metadata.namespace })).blockers,
          undefined,
          `${type.kind} ${metadata.name}`,
        )
  },

  async 'a user learns nothing of components, faults or objects that they may not read'(t, given) {
    const s = await inNamespace(given)
    const rules = [
      { verbs: ['get'], nonResourceURLs: ['/debug/troupe/why'] },
      { verbs: ['get'], apiGroups: ['*'], resources: ['ingresses', 'persistentvolumeclaims', 'rolebindings', 'deployments'] },
    ]
    await s.create(api.clusterRoles, { rules })
    await s.create(clusterRoleBindings, { roleRef: { kind: 'ClusterRole', name: 'x' }, subjects: [{ kind: 'User', name: 'reader' }] })
    await s.create(api.ingresses, { spec: { ...ingressOf(81).spec, tls: [{ secretName: 'x' }] } })
    await s.create(api.persistentVolumeClaims, claimOf({ storageClassName: '' }))
    await s.create(roleBindings, { roleRef: { kind: 'Role', name: 'x' } })
    const pause = await s.inject({ type: 'pause', actors: ['deployment-controller'] })
    await s.create(api.deployments, workloadOf('x'))
    const ask = (type) =>
      given.client.raw({
        method: 'GET',
        path: `/debug/troupe/why?object=${type}/x&namespace=${s.namespace}&awaits=true`,
        headers: { 'impersonate-user': 'reader' },
      })
    const before = await Promise.all(rules[1].resources.map(ask))
    t.ok(before.every(({ notChecked }) => notChecked.length > 0))
    await s.create(api.services, serviceOf())
    await s.create(api.secrets, {})
    await s.create(roles, {})
    await s.create(api.persistentVolumes, volumeOf('hidden'))
    await s.inject({ type: 'api-error', code: 500, requests: { actor: ['deployment-controller'], verb: ['write'] } })
    await pause.heal()
    await s.wait(1)
    t.strictSame(await Promise.all(rules[1].resources.map(ask)), before)
    t.match(await s.why(api.deployments, 'x'), 'api-error fault', 'an administrator sees the fault')
  },

  async 'the administrator of a namespace learns nothing about objects outside it'(t, given) {
    const [s, other] = [await inNamespace(given), await inNamespace(given)]
    const [metadata, subjects] = [{ name: 'tenant' }, [{ kind: 'User', name: 'tenant' }]]
    await s.create(api.clusterRoles, { metadata, rules: [{ verbs: ['get'], nonResourceURLs: ['/debug/troupe/why'] }] })
    await s.create(clusterRoleBindings, { metadata, roleRef: { kind: 'ClusterRole', name: 'tenant' }, subjects })
    await s.create(roleBindings, { roleRef: { kind: 'ClusterRole', name: 'cluster-admin' }, subjects })
    const ask = (type) =>
      given.client.raw({
        method: 'GET',
        path: `/debug/troupe/why?object=${type}/x&namespace=${s.namespace}`,
        headers: { 'impersonate-user': 'tenant' },
      })
    const container = { ports: [{ containerPort: 80, hostPort: 80 }] }
    await other.create(api.pods, podOf('private', container))
    await s.wait(1)
    await s.create(api.pods, podOf('x', container))
    const scaleTargetRef = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', name: 'private' }
    await s.create(api.horizontalPodAutoscalers, { spec: { maxReplicas: 2, scaleTargetRef } })
    await s.wait(2)
    t.match(await s.why(api.pods, 'x'), 'private holds hostPort')
    t.notMatch(JSON.stringify(await ask('pod')), /private|node-1/)
    const before = await ask('hpa')
    await s.create(api.storageClasses, classOf('private'))
    t.strictSame(await ask('hpa'), before, 'not even whether a cluster-scoped object exists')
  },
})
