/** How `why` explains broken references and changed configuration, and that it does not shorten a component's message. */
import t from 'tap'
import * as api from '../../../src/kubernetes/client/resources.js'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import {
  claimOf,
  has,
  hasReady,
  inNamespace,
  roleBindings,
  roles,
  serviceOf,
  together,
  webhookConfigurations,
  webhookOf,
} from './stalls.js'
import { workloadOf } from './support.js'

t.setTimeout(300_000)
const priorityClasses = api.resourceType('scheduling.k8s.io/v1', 'priorityclasses', 'PriorityClass', false)
const reading = (name) => ({ envFrom: [{ configMapRef: { name } }] })
const keyOf = (key) => ({ env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'settings', key } } }] })
const probing = (port) => ({ ports: [{ name: 'http', containerPort: 80 }], readinessProbe: { tcpSocket: { port } } })
const mounted = (mount = {}) => ({ volumeMounts: [{ name: 'v', mountPath: '/v', ...mount }] })
const volumes = [{ name: 'v', configMap: { name: 'settings' } }]
const createSettings = (s) => s.create(api.configMaps, { metadata: { name: 'settings' }, data: { level: 'info', other: '' } })

/**
 * A stall (see stalls.ts) of a Deployment that has the value `wrong` until the cure replaces it with `right`. `template` turns the value
 * into `[container fields, pod spec fields]`.
 */
const typo = (template, wrong, right, says, before = createSettings) => ({
  ask: [api.deployments] as const,
  cause: (s) => before(s).then(() => s.create(api.deployments, workloadOf('x', {}, ...template(wrong)))),
  says,
  cure: (s) => s.patch(api.deployments, 'x', workloadOf('x', {}, ...template(right))),
  hasProgressed: hasReady(1),
})

await playTests(t, process.env.TROUPE_SEED ?? '1', {
  "a workload's own field is named, with the nearest candidate": together({
    'a ConfigMap': typo(
      (name) => [reading(name)],
      'setings',
      'settings',
      /Stuck:.*setings does not exist \(named in spec.template.spec.containers\[0].envFrom\[0].configMapRef.name of Deployment x; ConfigMap settings has a similar name\)$/s,
    ),
    'a key': typo(
      (key) => [keyOf(key)],
      'LEVEL',
      'level',
      /Stuck:.*has no key LEVEL \(named in spec.template.* of Deployment x; the nearest is level\)$/s,
    ),
    'an account': typo(
      (serviceAccountName) => [{}, { serviceAccountName }],
      'robto',
      'robot',
      /Stuck:.*spec.template.spec.serviceAccountName of Deployment x; ServiceAccount robot has/s,
      (s) => s.create(api.serviceAccounts, { metadata: { name: 'robot' } }),
    ),
    'a claim': typo(
      (claimName) => [{}, { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] }],
      'date',
      'data',
      /Stuck:.*claimName of Deployment x; PersistentVolumeClaim data has/s,
      (s) => s.create(api.persistentVolumeClaims, { metadata: { name: 'data' }, ...claimOf() }),
    ),
    'a node label': typo(
      (os) => [{}, { nodeSelector: { 'kubernetes.io/os': os } }],
      'linxu',
      'linux',
      /Stuck:.*spec.template.spec.nodeSelector of Deployment x; Node node-1 has kubernetes.io\/os=linux instead/s,
    ),
    'a scheduler': typo(
      (schedulerName) => [{}, { schedulerName }],
      'default-schedular',
      'default-scheduler',
      /schedulerName of Deployment x; the nearest is default-scheduler/,
    ),
  }),

  async 'a broken link of a working object is a note'(t, given) {
    const s = await inNamespace(given)
    await createSettings(s)
    await s.create(
      api.statefulSets,
      workloadOf('x', { serviceName: 'peers' }, reading('settings'), { imagePullSecrets: [{ name: 'login' }] }),
    )
    await s.create(api.services, { metadata: { name: 'peer' }, ...serviceOf() })
    await s.wait(2)
    await s.remove(api.configMaps, 'settings')
    const text = await s.why(api.statefulSets, 'x')
    t.match(text, /\nNote:\n.*a new pod cannot start\n.*ConfigMap settings does not exist .*\[deleted by scenario/)
    t.match(text, /Secret login does not exist/)
    const { stuck, blockers = [] } = await s.hand.why('sts/x', { namespace: s.namespace })
    t.notOk(stuck)
    t.match(
      blockers.flatMap((one) => one.blockers).find(({ object }) => object.kind === 'Service'),
      {
        field: 'spec.serviceName',
        referrer: { kind: 'StatefulSet', name: 'x' },
        nearest: [{ object: { kind: 'Service', name: 'peer' } }],
      },
    )
    t.match(await s.why(api.pods, 'x-0'), /\nNote:\n.*a new pod cannot start/)
  },

  async "a probe's port is named once for all pods, and a pod with another cause is not hidden"(t, given) {
    const s = await inNamespace(given)
    await s.create(api.deployments, workloadOf('x', { replicas: 8 }, probing('htpp')))
    await s.create(api.pods, { ...podOf('z', reading('none')), metadata: { name: 'z', labels: { app: 'x' } } })
    await s.create(api.services, serviceOf())
    await s.wait(3)
    const text = await s.why(api.deployments, 'x')
    t.match(text, /Stuck:.*Deployment x has a broken reference: spec.template.*tcpSocket.port .*the nearest is http.*the same for Pod/s)
    t.match(text, 'readinessProbe.tcpSocket, with port htpp)')
    t.equal(text.split('the nearest is http').length, 2)
    t.match(await s.why(api.services, 'x'), 'ConfigMap none does not exist')
  },

  async 'autoscalers, budgets, bindings, claims and webhooks name what they could have meant'(t, given) {
    const s = await inNamespace(given)
    await s.create(api.deployments, workloadOf('x'))
    await s.create(api.services, serviceOf({ ports: [{ port: 443 }] }))
    await s.create(api.horizontalPodAutoscalers, {
      spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: 'app/v1', kind: 'Deployment', name: 'x' } },
    })
    await s.create(api.podDisruptionBudgets, { spec: { maxUnavailable: 1, selector: { matchLabels: { name: 'x' } } } })
    await s.create(roleBindings, { roleRef: { kind: 'Role', name: 'system:basic-user' } })
    await s.create(api.persistentVolumeClaims, claimOf({ storageClassName: '' }))
    await s.create(webhookConfigurations, webhookOf(s.namespace, 'CONNECT'))
    await s.wait(2)
    t.match(await s.why(api.horizontalPodAutoscalers, 'x'), /Stuck:.*there is a Deployment of that name in the API group apps/s)
    t.match(
      await s.why(api.podDisruptionBudgets, 'x'),
      /Note:\n.*may have a broken reference: spec.selector .*Deployment x has app=x instead of name=x/,
    )
    t.match(await s.why(roleBindings, 'x'), /Stuck:.*there is a ClusterRole of that name/s)
    t.match(
      await s.why(api.persistentVolumeClaims, 'x'),
      /spec.storageClassName is "".*the default StorageClass \w+\).*no storage class is set/,
    )
    t.match(await s.why(webhookConfigurations, s.namespace), /Stuck:.*has no port 80 \(named in webhooks\[0].*; it has 443\)/s)
  },

  async 'a changed ConfigMap is reported only for containers that copied the old value'(t, given) {
    const s = await inNamespace(given)
    await createSettings(s)
    const users = { all: reading('settings'), key: keyOf('level'), file: mounted({ subPath: 'level' }) }
    const others = { 'other-key': keyOf('other'), 'other-file': mounted({ subPath: 'other' }), volume: mounted() }
    for (const [name, container] of Object.entries({ ...users, ...others }))
      await s.create(api.deployments, workloadOf(name, {}, container, { volumes }))
    await s.hand.until('the pods', async () => (await s.list(api.pods)).filter(has('Ready')).length === 6)
    await s.patch(api.configMaps, 'settings', { metadata: { labels: { a: 'b' } } })
    await s.wait(0.05)
    t.match(await s.why(api.deployments, 'all'), 'No problem was found')
    await s.patch(api.configMaps, 'settings', { data: { level: 'debug' } })
    await s.create(api.deployments, workloadOf('later', {}, reading('settings')))
    await s.wait(2)
    for (const name of Object.keys(users))
      t.match(await s.why(api.deployments, name), /Note:\n.*old values of ConfigMap settings.*\n.*had data.level changed/, name)
    for (const name of [...Object.keys(others), 'later'])
      t.match(await s.why(api.deployments, name), /\nNo problem was found. Checked: its rollout.*references to ConfigMap settings$/, name)
    for (const { metadata } of await s.list(api.pods)) await s.remove(api.pods, metadata.name)
    await s.wait(3)
    t.match(await s.why(api.deployments, 'all'), 'No problem was found')
  },

  async 'why says whether the owner of a garbage-collected object was in another namespace, misnamed or gone'(t, given) {
    const [s, other] = [await inNamespace(given), await inNamespace(given)]
    const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }, wrong = {}) => [{ apiVersion, kind, name, uid, ...wrong }]
    const [foreign, own, gone] = [await other.create(api.configMaps, {}), await s.create(api.configMaps, {}), await createSettings(s)]
    const owners = { foreign: ownedBy(foreign), misnamed: ownedBy(own, { name: 'y' }), orphan: ownedBy(gone) }
    for (const [name, ownerReferences] of Object.entries(owners)) await s.create(api.secrets, { metadata: { name, ownerReferences } })
    await s.remove(api.configMaps, 'settings')
    await s.hand.until('the collection', async () => (await s.list(api.secrets)).length === 0)
    t.match(await s.why(api.secrets, 'foreign'), 'metadata.ownerReferences[0] named an owner in another namespace')
    t.match(await s.why(api.secrets, 'misnamed'), 'another kind or name')
    t.match(await s.why(api.secrets, 'orphan'), /its owners were gone$/)
  },

  async "a component's message is shown whole"(t, given) {
    const s = await inNamespace(given)
    await s.create(priorityClasses, { metadata: { name: 'polite' }, value: 1000, preemptionPolicy: 'Never' })
    await s.create(api.pods, podOf('x', { resources: { requests: { cpu: '1000' } } }, { priorityClassName: 'polite' }))
    await s.create(api.pods, podOf('y', {}, { schedulerName: 'other' }))
    const message = `${'a rule was broken; '.repeat(200)}the last cause`
    await s.patch(api.pods, 'y', { status: { conditions: [{ type: 'PodScheduled', status: 'False', message }] } }, 'status')
    await s.wait(1)
    t.match(await s.why(api.pods, 'x'), 'preemptionPolicy=Never')
    t.match(await s.why(api.pods, 'y'), message)
  },

  async 'a suggestion reveals nothing that the user may not read'(t, given) {
    const [s, other] = [await inNamespace(given), await inNamespace(given)]
    await other.create(api.configMaps, { metadata: { name: 'wanted' } })
    await s.create(api.secrets, { metadata: { name: 'wanted' } })
    await s.create(api.secrets, { metadata: { name: 'login' }, stringData: { password: 'hunter2' } })
    const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'login', key: 'pasword' } } }]
    await s.create(api.pods, podOf('x', { ...reading('wanted'), env }, { schedulerName: 'other' }))
    const [metadata, subjects] = [{ name: 'asker' }, [{ kind: 'User', name: 'asker' }]]
    await s.create(api.clusterRoles, { metadata, rules: [{ verbs: ['get'], nonResourceURLs: ['/debug/troupe/why'] }] })
    await s.create(api.clusterRoleBindings, { metadata, roleRef: { kind: 'ClusterRole', ...metadata }, subjects })
    await s.create(roles, { rules: [{ verbs: ['get', 'list'], apiGroups: [''], resources: ['pods', 'configmaps'] }] })
    await s.create(roleBindings, { roleRef: { kind: 'Role', name: 'x' }, subjects })
    await s.wait(1)
    const hints = ['there is a Secret', `the namespace ${other.namespace}`, 'the nearest is password']
    const full = await s.why(api.pods, 'x')
    const path = `/debug/troupe/why?object=pod/x&namespace=${s.namespace}`
    const answer = await given.client.raw({ method: 'GET', path, headers: { 'impersonate-user': 'asker' } })
    t.match(formatExplanation(answer), /ConfigMap wanted does not exist.*you may not/s)
    for (const hint of hints) t.strictSame([full.includes(hint), JSON.stringify(answer).includes(hint)], [true, false], hint)
    t.notMatch(full, 'hunter2')
  },
})
