/** What blocks scheduling, rollouts, drains and autoscalers, on one simulated cluster. Zone a has node-1 and node-2, and zone b node-3. */

import t from 'tap'
import {
  clusterRoles,
  daemonSets,
  deployments,
  deviceClasses,
  horizontalPodAutoscalers,
  namespaces,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  podDisruptionBudgets,
  pods,
  replicaSets,
  resourceType,
  services,
  statefulSets,
  storageClasses,
} from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import { check, patch, wait, workloadOf } from './support.js'

t.setTimeout(300_000)
const rbac = 'rbac.authorization.k8s.io/v1'
const roleBindings = resourceType(rbac, 'rolebindings', 'RoleBinding')
const clusterRoleBindings = resourceType(rbac, 'clusterrolebindings', 'ClusterRoleBinding', false)
const priorityClasses = resourceType('scheduling.k8s.io/v1', 'priorityclasses', 'PriorityClass', false)
const host = 'kubernetes.io/hostname'
const namespace = 'default'
const selecting = (app) => ({ matchLabels: { app } })
const on = (node) => ({ nodeSelector: { [host]: node } })
const labelled = (name, app, spec = {}) => ({ ...podOf(name, {}, spec), metadata: { name, labels: { app } } })
const affinity = (type, app, topologyKey = host, more = {}) => ({
  affinity: { [type]: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey, labelSelector: selecting(app), ...more }] } },
})
const spread = (app, ...keys) => ({
  topologySpreadConstraints: keys.map((topologyKey) => ({
    topologyKey,
    maxSkew: 1,
    whenUnsatisfiable: 'DoNotSchedule',
    labelSelector: selecting(app),
  })),
})
const port = (hostPort) => ({ ports: [{ containerPort: 80, hostPort }] })
const requesting = (requests) => ({ resources: { requests } })
const budgetOf = (name, app, spec) => ({ metadata: { name }, spec: { selector: selecting(app), ...spec } })
const autoscalerOf = (name, target, minReplicas = 1) => ({
  metadata: { name },
  spec: { minReplicas, maxReplicas: 3, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: target } },
})
const restart = { spec: { template: { metadata: { annotations: { restarted: 'yes' } } } } }
const firstPod = async ({ client }, app) => (await client.list(pods, { labelSelector: `app=${app}` })).items[0].metadata.name
const cordon = (given, node, unschedulable = true) => patch(given, nodes, node, { spec: { unschedulable } })
const pending = 'stuck Pod:Unschedulable'
const rollout = 'stuck Deployment:Incomplete ReplicaSet:Incomplete Pod:Unschedulable'

async function add(given, resource, ...objects) {
  for (const object of objects) await given.create(resource, object)
  await wait(given, 2)
}

async function clear(given) {
  for (const resource of [horizontalPodAutoscalers, podDisruptionBudgets, deployments, replicaSets, statefulSets, daemonSets, pods])
    await given.client.deleteCollection(resource, { namespace })
  for (const node of ['node-1', 'node-2', 'node-3']) await patch(given, nodes, node, { spec: { unschedulable: null, taints: null } })
  await wait(given, 1)
}

const tests = {
  async 'an old pod is in the way of a rollout'(t, given) {
    for (const [i, zone] of ['a', 'a', 'b'].entries()) await patch(given, nodes, `node-${i + 1}`, { metadata: { labels: { zone } } })
    const { cpu, memory } = (await given.get(nodes, 'node-1')).status.allocatable
    const [size, accessModes] = [{ storage: '1Gi' }, ['ReadWriteOncePod']]
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'zone', operator: 'In', values: ['b'] }] }] } }
    await given.create(persistentVolumes, {
      metadata: { name: 'disk' },
      spec: { capacity: size, accessModes, nodeAffinity, hostPath: { path: '/d' } },
    })
    await add(given, persistentVolumeClaims, {
      metadata: { name: 'data' },
      spec: { storageClassName: '', accessModes, ...requesting(size) },
    })
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]
    await add(given, pods, podOf('far', {}, { volumes, ...on('node-1') }))
    await check(
      t,
      given,
      'pod/far',
      `${pending} PersistentVolume:VolumeNodeAffinity`,
      /zone In \(b\), which allows only node-3.*only node-1/s,
    )
    const cases = [
      ['apart', 'AntiAffinity', {}, { ...on('node-1'), ...affinity('podAntiAffinity', 'apart') }],
      ['port', 'HostPort', port(8080), on('node-1')],
      ['cpu', 'ResourcesHeld', requesting({ cpu }), on('node-2')],
      ['memory', 'ResourcesHeld', requesting({ memory }), on('node-2')],
      ['claim', 'ClaimInUse', {}, { volumes }],
    ]
    const updateStrategy = { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
    await given.create(daemonSets, workloadOf('daemon', { updateStrategy }, port(9090), on('node-1')))
    await add(given, deployments, workloadOf('moved'), ...cases.map(([name, , container, spec]) => workloadOf(name, {}, container, spec)))
    await patch(given, daemonSets, 'daemon', restart)
    await patch(given, deployments, 'moved', { spec: { template: { spec: on('nowhere') } } })
    for (const [name, reason] of cases) {
      const old = await firstPod(given, name)
      await patch(given, deployments, name, restart)
      await wait(given, 1)
      await check(t, given, `deploy/${name}`, `${rollout} Pod:${reason}`, new RegExp(`Pod ${old} .*old Pod ${old} .*maxUnavailable 0`, 's'))
    }
    await check(t, given, 'ds/daemon', 'stuck DaemonSet:Incomplete Pod:Unschedulable Pod:HostPort', 'maxUnavailable 0')
    await check(t, given, 'deploy/moved', `${rollout} Pod:NodeSelector`, /allows no node \(see .*nodeSelector of Deployment moved\)$/)
  },

  async 'affinity and anti-affinity'(t, given) {
    await add(given, pods, labelled('loner', 'loner', { ...on('node-1'), ...affinity('podAntiAffinity', 'noisy', 'zone') }))
    await add(
      given,
      pods,
      labelled('noisy', 'noisy', on('node-2')),
      podOf('friend', {}, affinity('podAffinity', 'noisy')),
      podOf('distant', {}, { ...on('node-3'), ...affinity('podAffinity', 'loner') }),
    )
    await check(t, given, 'pod/noisy', `${pending} Pod:AntiAffinity`, 'loner is in zone=a, and has a required anti-affinity')
    await check(t, given, 'pod/friend', `${pending} Pod:PodAffinity Pod:Unschedulable Pod:AntiAffinity`, /app=noisy.*no such pod/)
    await check(t, given, 'pod/distant', `${pending} Pod:PodAffinity`, 'only loner on node-1')
  },

  async 'spread constraints'(t, given) {
    await add(given, pods, ...[1, 1, 2, 3, 3].map((node, i) => labelled(`s${i}`, 's', on(`node-${node}`))))
    await add(given, pods, labelled('both', 's', spread('s', 'zone', host)), labelled('rack', 's', spread('s', 'rack')))
    await check(t, given, 'pod/both', `${pending} Pod:SpreadConflict Pod:TopologySpread`, /a=3, b=2.*only b.*node-2=1.*only node-2/s)
    await check(t, given, 'pod/rack', `${pending} Pod:TopologySpread`, 'missing from node-1')
    await add(given, deployments, workloadOf('even', { replicas: 3 }, {}, spread('even', 'zone', host)))
    await check(t, given, 'deploy/even', '')
    await patch(given, nodes, 'node-3', { metadata: { labels: { zone: 'a' } } })
    await add(
      given,
      deployments,
      workloadOf('skewed', { replicas: 2 }, {}, { ...spread('skewed', 'zone'), ...affinity('podAffinity', 'skewed') }),
    )
    await patch(given, nodes, 'node-3', { metadata: { labels: { zone: 'b' } } })
    await check(t, given, 'deploy/skewed', 'Deployment:Skewed', /Note:\n.*skew of 2.*=2, .=0/)
  },

  async 'budgets and drains'(t, given) {
    await add(given, deployments, workloadOf('web', {}, {}, on('node-1')))
    await add(given, podDisruptionBudgets, budgetOf('keep', 'web', { minAvailable: 1 }))
    const pod = `pod/${await firstPod(given, 'web')}`
    const budget = 'PodDisruptionBudget:NoDisruptionsAllowed'
    for (const object of [pod, 'node/node-1']) await check(t, given, object, '')
    await check(t, given, 'pdb/keep', budget, 'Note:')
    await cordon(given, 'node-1')
    await check(t, given, 'node/node-1', `stuck Node:DrainBlocked Pod:EvictionRefused ${budget}`, /keep .*minAvailable 1/)
    await check(t, given, pod, `stuck Pod:EvictionRefused ${budget}`)
    await check(t, given, 'pdb/keep', `stuck ${budget}`, 'cordoned node-1')
    await check(t, given, 'deploy/web', '')
    await patch(given, deployments, 'web', { spec: { replicas: 2 } })
    await wait(given, 1)
    await check(t, given, 'pdb/keep', `stuck ${budget} Pod:Unschedulable Node:Cordoned`)
    await patch(given, podDisruptionBudgets, 'keep', { spec: { minAvailable: 0 } })
    await wait(given, 1)
    for (const object of [pod, 'node/node-1', 'pdb/keep']) await check(t, given, object, '')
    await add(given, podDisruptionBudgets, budgetOf('second', 'web', { minAvailable: 0 }))
    await check(t, given, 'node/node-1', 'stuck Node:DrainBlocked Pod:BudgetOverlap', 'keep, second')
    await check(t, given, 'pdb/keep', 'stuck PodDisruptionBudget:BudgetOverlap', 'second')
    await cordon(given, 'node-1', false)
    await check(t, given, 'pdb/keep', 'PodDisruptionBudget:BudgetOverlap')
  },

  async autoscalers(t, given) {
    const kind = 'HorizontalPodAutoscaler'
    await add(given, deployments, workloadOf('bare'), workloadOf('sized', {}, requesting({ cpu: '1m' })))
    const external = autoscalerOf('sized', 'sized', 2)
    external.spec.metrics = [{ type: 'External', external: { metric: { name: 'queue' }, target: { type: 'Value', value: '1' } } }]
    await add(given, horizontalPodAutoscalers, autoscalerOf('typo', 'wbe'), autoscalerOf('bare', 'bare'), external)
    await check(t, given, 'hpa/typo', `stuck ${kind}:NoTarget Deployment:NotFound`, 'wbe')
    await check(t, given, 'hpa/bare', `stuck ${kind}:MissingRequest`, 'requests.cpu in container c')
    await wait(given, 47)
    await check(t, given, 'hpa/sized', `stuck ${kind}:FailedGetExternalMetric`, 'queue')
    await check(t, given, 'deploy/sized', '')
    await patch(given, deployments, 'sized', { spec: { replicas: 3 } }, { fieldManager: 'helm' })
    await wait(given, 2)
    await check(t, given, 'deploy/sized', 'Deployment:ReplicasApplied', /helm .* to 3 after the autoscaler had set it to 2/)
    for (const [applied, expected] of [
      ['{"spec":{"replicas":1}}', 'Deployment:ReplicasApplied'],
      ['{', ''],
      ['{"spec":{}}', ''],
    ]) {
      await patch(given, deployments, 'bare', {
        metadata: { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': applied } },
      })
      await wait(given, 0.5)
      await check(t, given, 'deploy/bare', expected)
    }
    const manifest = { apiVersion: 'apps/v1', kind: 'Deployment', ...workloadOf('bare', { replicas: 1 }) }
    await given.client.patch(deployments, 'bare', 'apply', manifest, { namespace, fieldManager: 'gitops' })
    await add(given, horizontalPodAutoscalers, autoscalerOf('twin', 'sized'))
    await check(t, given, 'deploy/bare', 'Deployment:ReplicasApplied', 'gitops')
    await check(t, given, 'hpa/twin', 'stuck Deployment:AutoscalerOverlap', 'sized, twin')
  },

  async 'an autoscaler that counts the pods of another workload'(t, given) {
    const sized = (name) => workloadOf(name, {}, requesting({ cpu: '1m' }))
    await add(given, deployments, sized('shop'))
    await add(given, horizontalPodAutoscalers, autoscalerOf('shop', 'shop'))
    await check(t, given, 'deploy/shop', '')
    const cruncher = sized('cruncher')
    cruncher.spec.template.metadata.labels = cruncher.spec.selector.matchLabels = { app: 'shop', part: 'b' }
    await add(given, deployments, cruncher)
    await check(t, given, 'deploy/shop', 'Deployment:ForeignPods', 'also counts the pods of Deployment cruncher, because')
    t.match((await given.hand.why('hpa/shop')).blockers.at(-1), { reason: 'ForeignPods', message: /cruncher/ })
  },

  async 'a claim whose pod bypasses the scheduler'(t, given) {
    await add(given, storageClasses, { metadata: { name: 'late' }, provisioner: 'a.io/b', volumeBindingMode: 'WaitForFirstConsumer' })
    const spec = { storageClassName: 'late', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    await add(given, persistentVolumeClaims, { metadata: { name: 'late' }, spec })
    const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'late' } }]
    await add(given, pods, podOf('pinned', { volumeMounts: [{ name: 'v', mountPath: '/v' }] }, { nodeName: 'node-1', volumes }))
    await check(t, given, 'pvc/late', 'stuck PersistentVolumeClaim:SchedulerBypassed', 'Pod pinned sets spec.nodeName')
    await wait(given, 40)
    await check(t, given, 'pod/pinned', 'stuck Pod:FailedMount PersistentVolumeClaim:SchedulerBypassed')
  },

  async 'pods that are replaced without end'(t, given) {
    await patch(given, nodes, 'node-3', { spec: { taints: [{ key: 'k', effect: 'NoExecute' }] } })
    const tolerating = (tolerationSeconds) => ({ tolerations: [{ key: 'k', effect: 'NoExecute', tolerationSeconds }] })
    const pinned = { nodeName: 'node-3' }
    await add(
      given,
      deployments,
      workloadOf('stays', {}, port(80), { ...pinned, ...tolerating() }),
      workloadOf('slow', {}, {}, { ...pinned, ...tolerating(60) }),
      workloadOf('returns', {}, {}, { ...on('node-3'), ...tolerating(60) }),
    )
    await check(t, given, 'deploy/stays', '')
    await check(t, given, 'deploy/slow', 'stuck ReplicaSet:ReplacedEndlessly Node:Tainted', 'only 60 s')
    await check(t, given, 'deploy/returns', 'ReplicaSet:TolerationExpires Node:Tainted')
    await add(given, pods, podOf('single', port(80), { ...pinned, ...tolerating() }))
    await check(t, given, 'pod/single', 'stuck Pod:Rejected Pod:HostPort')
    const sysctl = { securityContext: { sysctls: [{ name: 'kernel.msgmax', value: '1' }] } }
    for (const [name, resource, spec, root, text] of [
      ['taint', replicaSets, pinned, 'Node:Tainted', 'k:NoExecute'],
      ['label', statefulSets, { nodeName: 'node-1', ...on('node-2') }, 'Node:NodeSelector', 'nodeName node-1'],
      ['sysctl', statefulSets, sysctl, 'Pod:Rejected', 'kernel.msgmax'],
    ]) {
      await given.create(services, { metadata: { name }, spec: { selector: { app: name }, ports: [{ port: 80 }] } })
      await given.create(resource, workloadOf(name, {}, {}, spec))
      await wait(given, 0.15)
      await check(t, given, `${resource.kind}/${name}`, `stuck ${resource.kind}:ReplacedEndlessly ${root}`, text)
      if (resource === statefulSets) t.match(JSON.stringify(await given.hand.why(`svc/${name}`)), text)
      await given.remove(resource, name)
    }
  },

  async 'a node need not advertise a resource that a DeviceClass supplies'(t, given) {
    await add(given, pods, podOf('gpu', { resources: { limits: { 'example.com/gpu': '1' } } }))
    await check(t, given, 'pod/gpu', `${pending} Node:TooSmall`)
    await add(given, deviceClasses, { metadata: { name: 'gpu' }, spec: { extendedResourceName: 'example.com/gpu' } })
    await check(t, given, 'pod/gpu', pending)
  },

  async preemption(t, given) {
    const whole = requesting({ cpu: (await given.get(nodes, 'node-1')).status.allocatable.cpu })
    await given.create(priorityClasses, { metadata: { name: 'high' }, value: 100 })
    await given.create(services, { metadata: { name: 'low' }, spec: { selector: { app: 'low' }, ports: [{ port: 80 }] } })
    const lifecycle = { preStop: { sleep: { seconds: 4 } } }
    await add(given, deployments, workloadOf('low', {}, { ...whole, lifecycle }, { ...on('node-1'), terminationGracePeriodSeconds: 5 }))
    const victim = await firstPod(given, 'low')
    await add(given, pods, podOf('urgent', whole, { ...on('node-1'), priorityClassName: 'high' }))
    const clearing = 'Pod:Unschedulable Pod:ResourcesHeld Pod:Stopping'
    await check(t, given, 'pod/urgent', clearing)
    await check(t, given, 'svc/low', `Service:NoReadyPods ${clearing}`, `${victim} is leaving node-1: PreemptionByScheduler`)
    await wait(given, 6)
    await check(t, given, `pod/${victim}`, '', /created Pod urgent.*preempted on node-1 by pod default\/urgent/s)
    await check(t, given, 'deploy/low', `${rollout} Pod:ResourcesHeld`, /urgent holds .* higher priority 100/)
  },

  async 'an answer holds only what the user may read'(t, given) {
    const reading = (resource) => ({ verbs: ['get', 'list'], apiGroups: [''], resources: [resource] })
    for (const [name, binding, rules] of [
      ['nodes', clusterRoleBindings, [reading('nodes'), { verbs: ['get'], nonResourceURLs: ['/debug/troupe/why'] }]],
      ['pods', roleBindings, [reading('pods')]],
    ]) {
      await given.create(clusterRoles, { metadata: { name }, rules })
      await given.create(binding, {
        metadata: { name },
        roleRef: { kind: 'ClusterRole', name },
        subjects: [{ kind: 'User', name: 'reader' }],
      })
    }
    await add(given, namespaces, { metadata: { name: 'other' } })
    const hidden = { ...podOf('', port(80), on('node-1')), metadata: { name: 'hidden', namespace: 'other', labels: { app: 'x' } } }
    await add(given, pods, hidden, labelled('guarded', 'guarded', on('node-2')))
    await given.create(podDisruptionBudgets, budgetOf('hidden', 'guarded', { minAvailable: 1 }))
    await cordon(given, 'node-2')
    await add(
      given,
      pods,
      podOf('port', port(80), on('node-1')),
      podOf('near', {}, { ...on('node-3'), ...affinity('podAffinity', 'x', host, { namespaces: ['other'] }) }),
    )
    for (const object of ['pod/port', 'pod/near', 'pod/guarded', 'node/node-2']) {
      const answer = await given.client.raw({
        method: 'GET',
        path: `/debug/troupe/why?object=${object}`,
        headers: { 'impersonate-user': 'reader' },
      })
      t.match(JSON.stringify(await given.hand.why(object)), 'hidden')
      t.notMatch(JSON.stringify(answer), /hidden|no such pod/)
      t.match(answer.notChecked, [/you may not list/])
    }
  },
}

const cleared = Object.entries(tests).map(([title, run]) => [title, (t, given) => run(t, given).finally(() => clear(given))])
await playTests(t, process.env.TROUPE_SEED ?? '1', Object.fromEntries(cleared), 3)
