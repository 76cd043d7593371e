/** Request sequences (see sequence.ts) in which one object depends on another: a namespace, a quota, a CRD, or a Service with a port. */
import type { Pod, Service } from '../../../../../kubernetes/api/types/core-v1.js'
import type { Client } from '../../../../../kubernetes/client/client.js'
import * as api from '../../../../../kubernetes/client/resources.js'
import { reasonOf } from '../../../../../kubernetes/client/status-error.js'
import { namespace, template, type User } from '../../controllers/user.js'
import { mustBe, type Step, sequence, serversOf } from './sequence.js'

const service = (name: string, spec: Service['spec']): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace },
  spec: { type: 'NodePort', ports: [{ port: 80 }], ...spec },
})

/**
 * A Service's node port and cluster IP must be refused to others while it exists, and be free once it is deleted. Both are in the low bands
 * that are reserved for explicit requests, so the API server does not assign them to any other Service.
 */
async function handOver(step: Step, name: string, { sim }: User): Promise<void> {
  const attempt = Number(name.split('-').at(-1))
  const { spec: first } = await step('get the first Service', (client) => client.get(api.services, 'kubernetes', { namespace }))
  const ports = [{ port: 80, nodePort: 30_000 + (attempt % 80) }]
  const clusterIP = first?.clusterIP?.replace(/\d+$/, String(20 + attempt)) ?? ''
  for (const [holder, next] of [
    ['a', 'b'],
    ['b', 'c'],
  ]) {
    await step('take a free port and address', (client) => client.create(api.services, service(`${name}-${holder}`, { ports, clusterIP })))
    const taken = sim.context.random.pick([{ ports }, { clusterIP }])
    await step('take what another Service holds', (client) => client.create(api.services, service(`${name}-${next}`, taken)), 422)
    await step('delete the holder', (client) => client.delete(api.services, `${name}-${holder}`, { namespace }))
  }
}

/**
 * Checks invalid ports and addresses, a health check port, and changes of IP family. The attempts take turns with the six reserved ports
 * that handOver() leaves free, so an attempt first deletes the Service that last had its port.
 */
async function specialPorts(step: Step, name: string, user: User): Promise<void> {
  const attempt = Number(name.split('-').at(-1))
  const free = 30_080 + (attempt % 6)
  if (attempt > 6) await user.delete(api.services, name.replace(/\d+$/, String(attempt - 6)))
  const create =
    (spec: Service['spec'], suffix = '') =>
    (client: Client) =>
      client.create(api.services, service(name + suffix, spec))
  await step('take a port outside the range', create({ ports: [{ port: 80, nodePort: 29_999 }] }), 422)
  await step('take an address outside the range', create({ clusterIP: '192.0.2.1' }), 422)
  await step('take an address of the wrong family', create({ ipFamilies: ['IPv6'], clusterIP: '10.96.0.9' }), 422)
  const ports = ['TCP', 'UDP'].map((protocol) => ({ name: protocol.toLowerCase(), port: 53, protocol }))
  const local = { type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort: free, ports }
  const { spec } = await step('take a health check port', create(local))
  const nodePorts = new Set(spec?.ports?.map(({ nodePort }) => nodePort))
  mustBe('the health check port, and the number of node ports', [spec?.healthCheckNodePort, nodePorts.size], [free, 1])
  await step('take that port as a node port', create({ ports: [{ port: 80, nodePort: free }] }, '-rival'), 422)
  const dual = await step('ask for every family', create({ ipFamilyPolicy: 'PreferDualStack' }, '-dual'))
  for (const [ipFamilyPolicy, count] of [
    ['PreferDualStack', dual.spec?.clusterIPs?.length],
    ['SingleStack', 1],
  ] as const) {
    const changed = await step(`change to ${ipFamilyPolicy}`, (client) =>
      client.patch(api.services, name, 'merge', { spec: { ipFamilyPolicy } }, { namespace }),
    )
    mustBe(
      'the first address, and the number of addresses',
      [changed.spec?.clusterIP, changed.spec?.clusterIPs?.length],
      [spec?.clusterIP, count],
    )
  }
  await step('delete the holder', (client) => client.delete(api.services, name, { namespace }))
}

/** Checks a quota with the scope Terminating, which covers only the pods that have activeDeadlineSeconds. */
async function scopedQuota(step: Step, name: string, user: User): Promise<void> {
  const create = (pod: string, cpu: string | undefined, more: object = { activeDeadlineSeconds: 36_000 }) => {
    const containers = [{ name: 'main', image: 'busybox:1', ...(cpu && { resources: { requests: { cpu } } }) }]
    const spec = { containers, schedulerName: 'none', ...more }
    return (client: Client, dryRun = false) =>
      client.create(api.pods, { apiVersion: 'v1', kind: 'Pod', metadata: { name: pod, namespace: name }, spec }, { dryRun })
  }
  await user.create(api.namespaces, name)
  await user.expect(api.serviceAccounts, `${name}/default`, 'exists')
  await user.create(api.resourceQuotas, `${name}/cpu`, { spec: { hard: { 'requests.cpu': '1' }, scopes: ['Terminating'] } })
  await user.expect(api.resourceQuotas, `${name}/cpu`, 'is enforced', ({ status }) => status?.used?.['requests.cpu'] === '0')
  // As upstream, each API server learns of a new quota through its own cache.
  for (const { server, client } of serversOf(user))
    await user.retry(`${server} enforces the quota`, () =>
      create('large', '2')(client, true).then(
        () => false,
        (error: unknown) => reasonOf(error) === 'Forbidden',
      ),
    )
  await step('create a pod without a request', create('vague', undefined), 403)
  await step('create a pod above the quota', create('large', '1001m'), 403)
  await step('create a pod outside the scope', create('lasting', '2', {}))
  await step('create a pod that fills the quota', create('exact', '1'))
}

async function newNamespace(step: Step, name: string, user: User): Promise<void> {
  const metadata = { name, namespace: name }
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata,
    spec: template(name, { serviceAccountName: name, schedulerName: 'none' }).spec,
  } as Pod
  await step('create a pod before its namespace', (client) => client.create(api.pods, pod), 404)
  await step('create the namespace', (client) => client.create(api.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }))
  await step('create a pod before its service account', (client) => client.create(api.pods, pod), 403)
  await step('create the service account', (client) =>
    client.create(api.serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata }),
  )
  await user.create(api.resourceQuotas, `${name}/${name}`, { spec: { hard: { pods: '2' } } })
  await user.expect(api.resourceQuotas, `${name}/${name}`, 'is enforced', ({ status }) => status?.used?.['pods'] === '0')
  await step('create the pod as a dry run', (client) => client.create(api.pods, pod, { dryRun: true }))
  await step('get the pod of a dry run', (client) => client.get(api.pods, name, { namespace: name }), 404)
  await step('create the pod', (client) => client.create(api.pods, pod))
  await step('delete the pod as a dry run', (client) => client.delete(api.pods, name, { namespace: name, dryRun: true }))
  await step('get the pod after that dry run', (client) => client.get(api.pods, name, { namespace: name }))
  await step('use up the quota', (client) => client.create(api.pods, { ...pod, metadata: { ...metadata, name: 'second' } }))
  await step('delete the namespace', (client) => client.delete(api.namespaces, name))
}

/**
 * Creates a CRD, uses it and deletes it. An API server that a fault restarts may load the custom object before the CRD. The object is read
 * several times, so that a read is more likely to reach such a server.
 */
async function newKind(step: Step, name: string, user: User): Promise<void> {
  const group = `${name}.example.com`
  const widgets = api.resourceType<api.ApiObject & { size?: number }>(`${group}/v1`, 'widgets', 'Widget')
  const schema = { openAPIV3Schema: { type: 'object', properties: { size: { type: 'integer', minimum: 0 } } } }
  const versions = ['v1', 'v2'].map((version) => ({ name: version, served: true, storage: version === 'v1', schema }))
  const spec = { group, scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' }, versions }
  await user.create(api.customResourceDefinitions, `widgets.${group}`, { spec })
  await user.expect(api.customResourceDefinitions, `widgets.${group}`, 'is established', ({ status }) =>
    status?.conditions?.some((one) => one.type === 'Established' && one.status === 'True'),
  )
  const widget = (size: number) => ({ apiVersion: `${group}/v1`, kind: 'Widget', metadata: { name, namespace }, size })
  await step('create an invalid object', (client) => client.create(widgets, widget(-1)), 422)
  const created = await step('create an object', (client) => client.create(widgets, widget(1)))
  await step('update the object', (client) => client.update(widgets, { ...created, size: 2 }))
  await step('update it from an old version', (client) => client.update(widgets, { ...created, size: 3 }), 409)
  await user.pause(6_000)
  for (let i = 0; i < 3; i++) await step('get the object', (client) => client.get(widgets, name, { namespace }))
  const { items } = await step('list in the other version', (client) => client.list({ ...widgets, version: 'v2' }))
  const [{ apiVersion, size } = widget(0)] = items
  mustBe('the object in the other version', [items.length, apiVersion, size], [1, `${group}/v2`, 2])
  await user.delete(api.customResourceDefinitions, `widgets.${group}`)
  await user.expectGone(api.customResourceDefinitions, `widgets.${group}`)
  await step('get the object after its CRD', (client) => client.get(widgets, name, { namespace }), 404)
}

/** Binds a pod as a custom scheduler would, and checks which bindings the API server refuses. */
async function ownScheduler(step: Step, name: string): Promise<void> {
  const spec = template(name, { schedulerName: 'none', schedulingGates: [{ name: 'example.com/gate' }] }).spec
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, annotations: { by: 'user', kept: 'yes' } }, spec } as Pod
  const metadata = { name, namespace, annotations: { by: 'scheduler' } }
  const binding = { apiVersion: 'v1', kind: 'Binding', metadata, target: { kind: 'Node', name: 'node-1' } }
  const bind = (client: Client, change: object = {}) =>
    client.create(api.pods, { ...binding, ...change }, { namespace, name, subresource: 'binding' })
  await step('bind a pod before it exists', bind, 404)
  await step('create the pod', (client) => client.create(api.pods, pod))
  await step('bind the pod while it has a gate', bind, 409)
  await step('remove the gate', (client) => client.patch(api.pods, name, 'merge', { spec: { schedulingGates: null } }, { namespace }))
  await step('bind under another name', (client) => bind(client, { metadata: { name: 'other' } }), 400)
  await step('bind an earlier pod of that name', (client) => bind(client, { metadata: { ...metadata, uid: 'earlier' } }), 409)
  await step('bind an earlier version', (client) => bind(client, { metadata: { ...metadata, resourceVersion: '1' } }), 409)
  await step('bind the pod', bind)
  const bound = await step('get the pod', (client) => client.get(api.pods, name, { namespace }))
  const { by, kept } = bound.metadata.annotations ?? {}
  mustBe("the bound pod's node and annotations", [bound.spec?.nodeName, by, kept], ['node-1', 'scheduler', 'yes'])
  await step('bind the pod again', bind, 409)
}

export const newNamespaceTask = sequence(newNamespace, 'new')
export const scopedQuotaTask = sequence(scopedQuota, 'scoped')

export const sequenceTasks = [
  sequence(ownScheduler, 'bound'),
  sequence(handOver, 'port'),
  newNamespaceTask,
  sequence(newKind, 'kind'),
  sequence(specialPorts, 'special'),
  scopedQuotaTask,
]
