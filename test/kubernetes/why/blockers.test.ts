/** What stuck objects wait for, on one simulated cluster. */

import t from 'tap'
import {
  clusterRoles,
  configMaps,
  daemonSets,
  deployments,
  jobs,
  namespaces,
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  replicaSets,
  resourceQuotas,
  resourceType,
  secrets,
  services,
  statefulSets,
  storageClasses,
} from '../../../src/kubernetes/client/resources.js'
import { fightsOver } from '../../../src/kubernetes/why/blockers/fights.js'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import { ObjectWrites } from '../../../src/kubernetes/why/writes.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import { check, patch, wait, workloadOf } from './support.js'

t.setTimeout(300_000)
const clusterRoleBindings = resourceType('rbac.authorization.k8s.io/v1', 'clusterrolebindings', 'ClusterRoleBinding', false)
const workloads = [deployments, statefulSets, daemonSets]
const size = { storage: '1Gi' }
const claimOf = (name, storageClassName) => ({
  metadata: { name },
  spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: size } },
})
const mounting = (name, source) => podOf(name, { volumeMounts: [{ name: 'v', mountPath: '/v' }] }, { volumes: [{ name: 'v', ...source }] })
const claiming = (name, claimName) => mounting(name, { persistentVolumeClaim: { claimName } })
const serviceOf = (name, app, targetPort = 80) => ({ metadata: { name }, spec: { selector: { app }, ports: [{ port: 80, targetPort }] } })
const withImage = (image) => ({ spec: { template: { spec: { containers: [{ name: 'c', image }] } } } })

await playTests(t, process.env.TROUPE_SEED ?? '1', {
  async 'nothing is stuck at any moment of a healthy life'(t, given) {
    const names = workloads.map(({ resource }) => resource)
    const objects = names.flatMap((name) => [`${name}/${name}`, `svc/${name}`])
    const headings = new Set()
    const observe = async () => {
      for (let i = 0; i < 16; i++) {
        for (const object of objects) headings.add(formatExplanation(await given.hand.why(object)).match(/^Waiting|^Stuck.*/ms)?.[0])
        await wait(given, i * 0.03)
      }
    }
    for (const name of names) await given.create(services, serviceOf(name, name))
    for (const one of workloads)
      await given.create(one, workloadOf(one.resource, { minReadySeconds: 1 }, {}, { terminationGracePeriodSeconds: 1 }))
    await observe()
    for (const one of workloads) await patch(given, one, one.resource, withImage('pause:2'))
    await observe()
    t.same([...headings].filter(Boolean), ['Waiting'])
    await patch(given, deployments, 'deployments', { spec: { paused: true } })
    await given.create(services, { metadata: { name: 'alias' }, spec: { type: 'ExternalName', externalName: 'example.com' } })
    await wait(given, 1)
    for (const object of [...objects, 'svc/alias', 'svc/kubernetes', 'node/node-1', 'ns/default', 'pod/statefulsets-0'])
      await check(t, given, object, '')
  },

  async 'rollouts that are held, and whose pods do not start'(t, given) {
    await patch(given, statefulSets, 'statefulsets', { spec: { updateStrategy: { rollingUpdate: { partition: 1 } } } })
    for (const one of workloads) await patch(given, one, one.resource, withImage('troupe-missing-image'))
    await wait(given, 1)
    await check(t, given, 'deploy/deployments', 'stuck Deployment:Paused', '[set by scenario (system:admin)]')
    await check(t, given, 'sts/statefulsets', 'StatefulSet:UpdateStrategy', 'partition 1')
    await patch(given, deployments, 'deployments', { spec: { paused: false } })
    await patch(given, statefulSets, 'statefulsets', { spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } })
    await wait(given, 7)
    const pod = 'Pod:ImagePullBackOff'
    await check(t, given, 'deploy/deployments', `stuck Deployment:Incomplete ReplicaSet:Incomplete ${pod}`, 'troupe-missing-image')
    await check(t, given, 'sts/statefulsets', `stuck StatefulSet:Incomplete ${pod}`)
    await check(t, given, 'ds/daemonsets', `stuck DaemonSet:Incomplete ${pod}`)
    await check(t, given, 'svc/daemonsets', `stuck Service:NoReadyPods ${pod}`)
    await check(t, given, 'svc/deployments', '')
  },

  async 'a wrong selector or port'(t, given) {
    await given.create(services, serviceOf('typo', 'deploymnets'))
    await given.create(services, serviceOf('port', 'deployments', 'http'))
    await check(t, given, 'svc/typo', 'stuck Service:NoMatchingPods', /app=deploymnets matches no pod.*app=deployments/)
    await check(t, given, 'svc/port', 'stuck Service:UnknownPort', 'named http/TCP')
    await patch(given, deployments, 'deployments', { spec: { replicas: 0 } })
    await wait(given, 1)
    await check(t, given, 'svc/deployments', 'Service:NoMatchingPods Deployment:ScaledToZero')
    await check(t, given, 'deploy/deployments', '')
    for (const one of workloads) await given.remove(one, one.resource)
  },

  async 'quota and admission'(t, given) {
    await given.create(namespaces, { metadata: { name: 'full' } })
    await given.create(namespaces, { metadata: { name: 'strict', labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } })
    await given.create(resourceQuotas, { metadata: { name: 'q', namespace: 'full' }, spec: { hard: { pods: '0' } } })
    await wait(given, 1)
    for (const [namespace, root, text] of [
      ['full', ' ResourceQuota:Quota', '0 of 0 pods'],
      ['strict', '', 'violates PodSecurity'],
    ]) {
      const metadata = { name: 'w', namespace }
      for (const one of workloads) await given.create(one, { ...workloadOf('w'), metadata })
      await given.create(jobs, { metadata, spec: { template: podOf('w', {}, { restartPolicy: 'Never' }) } })
      await given.create(services, { ...serviceOf('w', 'w'), metadata })
      await wait(given, 1)
      await check(t, given, 'svc/w', `stuck Service:NoMatchingPods Deployment:Incomplete ReplicaSet:Refused${root}`, text, { namespace })
      for (const kind of ['StatefulSet', 'DaemonSet', 'Job'])
        await check(t, given, `${kind}/w`, `stuck ${kind}:Refused${root}`, text, { namespace })
    }
    await patch(given, resourceQuotas, 'q', { spec: { hard: { pods: '9' } } }, { namespace: 'full' })
    t.notOk((await given.hand.why('sts/w', { namespace: 'full' })).stuck, 'an outdated refusal')
  },

  async 'pods that are Pending or not ready'(t, given) {
    const { create } = given
    await create(storageClasses, { metadata: { name: 'late' }, provisioner: 'example.com/x', volumeBindingMode: 'WaitForFirstConsumer' })
    for (const [name, storageClass] of [
      ['classless', 'nothing'],
      ['unused', 'late'],
      ['unprovisioned', 'late'],
    ])
      await create(persistentVolumeClaims, claimOf(name, storageClass))
    await create(configMaps, { metadata: { name: 'settings' } })
    await given.remove(configMaps, 'settings')
    const annotations = { 'troupe.dev/run-seconds': '0.01', 'troupe.dev/exit-code': '3' }
    const cases = [
      [podOf('selector', {}, { nodeSelector: { disk: 'none' } }), 'Unschedulable Pod:NodeSelector', 'disk=none'],
      [podOf('large', { resources: { requests: { cpu: '9999' } } }), 'Unschedulable Node:TooSmall', 'Insufficient cpu'],
      [podOf('gated', {}, { schedulingGates: [{ name: 'example.com/gate' }] }), 'SchedulingGated', 'example.com/gate'],
      [podOf('foreign', {}, { schedulerName: 'other' }), 'NotScheduled', 'other has not placed it'],
      [claiming('no-claim', 'none'), 'Unschedulable PersistentVolumeClaim:NotFound'],
      [claiming('no-class', 'classless'), 'Unschedulable PersistentVolumeClaim:Unbound StorageClass:NotFound'],
      [claiming('no-provisioner', 'unprovisioned'), 'NotScheduled PersistentVolumeClaim:Unbound', 'example.com/x'],
      [mounting('no-map', { configMap: { name: 'settings' } }), 'FailedMount ConfigMap:NotFound', '[deleted by scenario'],
      [podOf('no-secret', { envFrom: [{ secretRef: { name: 'login' } }] }), 'CreateContainerConfigError Secret:NotFound'],
      [podOf('unready', {}, { readinessGates: [{ conditionType: 'example.com/ok' }] }), 'ReadinessGated', 'example.com/ok'],
      [{ ...podOf(''), metadata: { name: 'crashing', annotations } }, 'CrashLoopBackOff', 'code 3'],
    ]
    for (const [pod] of cases) await create(pods, pod)
    await create(pods, mounting('optional', { configMap: { name: 'settings', optional: true } }))
    await create(pods, podOf('patient', { readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 100 } }))
    await check(t, given, 'pod/gated', 'Pod:SchedulingGated')
    await wait(given, 36)
    for (const [{ metadata }, path, text] of cases) await check(t, given, `pod/${metadata.name}`, `stuck Pod:${path}`, text)
    await check(t, given, 'pod/optional', '')
    await check(t, given, 'pod/patient', 'Pod:NotReady')
    await check(t, given, 'pvc/unused', 'PersistentVolumeClaim:WaitForFirstConsumer')
    for (const [reason, spec] of [
      ['Cordoned', { unschedulable: true }],
      ['Tainted', { taints: [{ key: 'a', effect: 'NoSchedule' }] }],
    ]) {
      await patch(given, nodes, 'node-1', { spec })
      await create(pods, podOf(reason.toLowerCase()))
      await wait(given, 1)
      await check(t, given, `pod/${reason.toLowerCase()}`, `stuck Pod:Unschedulable Node:${reason}`, '[set by scenario')
      await patch(given, nodes, 'node-1', { spec: { unschedulable: null, taints: null } })
    }
  },

  async 'Terminating objects'(t, given) {
    const { create, remove, client } = given
    await create(persistentVolumes, {
      metadata: { name: 'disk' },
      spec: { capacity: size, accessModes: ['ReadWriteOnce'], hostPath: { path: '/data' } },
    })
    await create(persistentVolumeClaims, claimOf('data', ''))
    await create(pods, claiming('hidden-user', 'data'))
    await given.settled(pods, 'hidden-user', 'is bound', ({ spec }) => spec.nodeName)
    await remove(persistentVolumeClaims, 'data')
    await remove(persistentVolumes, 'disk')
    await check(t, given, 'pv/disk', 'stuck PersistentVolume:Finalizer PersistentVolumeClaim:Finalizer Pod:InUse', 'default/hidden-user')
    const [namespace, finalizers] = ['n', ['example.com/hold']]
    await create(namespaces, { metadata: { name: 'n' } })
    for (let i = 0; i < 7; i++) await create(secrets, { metadata: { name: `hidden-${i}`, namespace, finalizers: i ? finalizers : [] } })
    const held = await patch(given, secrets, 'hidden-0', { metadata: { finalizers } }, { namespace, fieldManager: 'holder' })
    await patch(given, secrets, 'hidden-0', { metadata: { labels: { a: 'b' } } }, { namespace })
    const { uid } = (await create(configMaps, { metadata: { name: 'owner' } })).metadata
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid, blockOwnerDeletion: true }]
    await create(secrets, { metadata: { name: 'dependent', finalizers, ownerReferences } })
    await remove(namespaces, 'n')
    await wait(given, 2)
    await client.delete(configMaps, 'owner', { namespace: 'default', propagationPolicy: 'Foreground' })
    await check(t, given, 'ns/n', 'Namespace:ContentRemaining Secret:Finalizer', /example.com\/hold of field manager holder.*\(2 more\)/s)
    await wait(given, 32)
    t.match(await given.hand.why('ns/n'), {
      stuck: true,
      blockers: [{ blockers: [{ by: { resourceVersion: held.metadata.resourceVersion } }] }],
    })
    await check(t, given, 'cm/owner', 'stuck ConfigMap:Finalizer Secret:Finalizer')
  },

  async 'an answer holds only what the user may read'(t, given) {
    const metadata = { name: 'reader' }
    const rules = [
      { verbs: ['get'], nonResourceURLs: ['/debug/troupe/why'] },
      { verbs: ['get'], apiGroups: [''], resources: ['namespaces', 'persistentvolumeclaims', 'services', 'pods'] },
    ]
    await given.create(clusterRoles, { metadata, rules })
    await given.create(clusterRoleBindings, {
      metadata,
      roleRef: { kind: 'ClusterRole', ...metadata },
      subjects: [{ kind: 'User', ...metadata }],
    })
    const ask = (object) =>
      given.client.raw({ method: 'GET', path: `/debug/troupe/why?object=${object}`, headers: { 'impersonate-user': 'reader' } })
    for (const [object, forbidden] of [
      ['ns/n', 'list secrets'],
      ['pvc/data', 'list pods'],
      ['svc/typo', 'list pods'],
      ['pod/no-map', 'list events'],
      ['pod/no-secret', 'get secrets'],
    ]) {
      const answer = await ask(object)
      t.ok(answer.notChecked?.includes(`you may not ${forbidden}`), object)
      t.notMatch(JSON.stringify(answer), /hidden|holder|NotFound|app=|FailedMount|"more"/)
    }
    t.notOk((await ask('svc/kubernetes')).blockers, 'what cannot be seen is not taken for missing')
    const before = (await ask('pod/no-secret')).blockers
    await given.hand.supervisor.stopChild('kubelet-node-1')
    await given.create(secrets, { metadata: { name: 'login' } })
    t.same((await ask('pod/no-secret')).blockers, before, "the Secret's existence makes no difference")
    await check(t, given, 'pod/no-secret', 'stuck Pod:Starting Component:ComponentStopped')
  },

  async 'a fight over a field'(t, given) {
    await given.create(secrets, { metadata: { name: 's' } })
    const write = (fieldManager, stringData) => patch(given, secrets, 's', { stringData }, { fieldManager })
    for (let i = 0; i < 6; i++) await write(i % 2 ? 'a' : 'b', { counter: String(i) })
    for (let i = 0; i < 6; i++) await write('a', { toggle: String(i % 2) })
    for (const name of ['a', 'b', 'a']) await write(name, { password: `hunter-${name}` })
    await check(t, given, 'secret/s', '')
    await write('b', { password: 'hunter-b' })
    for (const field of [undefined, 'data.password'])
      await check(t, given, 'secret/s', 'stuck Secret:FieldConflict', /data.password: a \(.*, and b \(/, { field })
    await check(t, given, 'secret/s', '', '', { field: 'data.counter' })
    t.notMatch(JSON.stringify(await given.hand.why('secret/s', { field: 'data' })), /hunter|aHVudGVy|digest/)
    const object = { group: '', kind: 'Secret', namespace: 'default', name: 's' }
    const writes = new ObjectWrites(object, [given.hand.causes.of(object)])
    const { uid, timeMs } = writes.records.at(-1)
    t.same(
      [4, 6].map((minutes) => fightsOver(writes, uid, timeMs + minutes * 60_000).length),
      [1, 0],
      'a fight ends',
    )
    await given.create(deployments, workloadOf('owned', { replicas: 0 }))
    await wait(given, 1)
    const { name } = (await given.client.list(replicaSets, { labelSelector: 'app=owned' })).items[0].metadata
    for (const replicas of [1, 2]) {
      await patch(given, replicaSets, name, { spec: { replicas } }, { subresource: 'scale' })
      await wait(given, 1)
    }
    await check(t, given, `rs/${name}`, 'stuck ReplicaSet:FieldConflict', 'sets it to 2, and deployment-controller sets it to 0')
  },
})
