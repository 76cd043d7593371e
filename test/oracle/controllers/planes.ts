/** Starts both control planes with their controllers, and gives them the objects that all sequences share. */
import { caseFor, clientOptions } from '../../support/certificate-cases.js'
import type { Servers } from '../servers.js'
import { addNode, sharedNode } from './kubelet.js'
import { serveMetrics } from './metrics.js'
import { Plane } from './plane.js'

export interface Planes {
  readonly release: string
  readonly upstream: Plane
  readonly troupe: Plane
  stop(): void
}

const controllerFlags = {
  'allocate-node-cidrs': true,
  'cluster-cidr': '10.244.0.0/16',
  'node-cidr-mask-size': 26,
  'node-monitor-period': '1s',
  'node-monitor-grace-period': '25s',
  'node-eviction-rate': 100,
  'secondary-node-eviction-rate': 100,
  'horizontal-pod-autoscaler-sync-period': '1s',
  'horizontal-pod-autoscaler-downscale-stabilization': '1ms',
}

/** Does not let a controller create the objects of the resource that the namespace's label `refuse` names. */
const policy = {
  matchConstraints: {
    namespaceSelector: { matchExpressions: [{ key: 'refuse', operator: 'Exists' }] },
    resourceRules: [
      { apiGroups: ['', 'apps', 'batch'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['*'], scope: 'Namespaced' },
    ],
  },
  matchConditions: [{ name: 'controllers', expression: "request.userInfo.username.startsWith('system:')" }],
  validations: [{ expression: 'request.resource.resource != namespaceObject.metadata.labels.refuse', message: 'not today' }],
}

export async function startPlane(plane: Plane): Promise<void> {
  const create = (resource: string, name: string, body: object): Promise<unknown> =>
    plane.request('POST', `/apis/${resource}`, { metadata: { name }, ...body })
  const policies = 'admissionregistration.k8s.io/v1/validatingadmission'
  await create(`${policies}policies`, 'refuse', { spec: policy })
  await create(`${policies}policybindings`, 'refuse', { spec: { policyName: 'refuse', validationActions: ['Deny'] } })
  const classes = { low: { value: 10 }, polite: { value: 50, preemptionPolicy: 'Never' }, high: { value: 100 } }
  for (const [name, body] of Object.entries(classes)) await create('scheduling.k8s.io/v1/priorityclasses', name, body)
  await plane.start()
}

async function prepare(plane: Plane): Promise<() => void> {
  await startPlane(plane)
  await addNode(plane, sharedNode)
  return serveMetrics(plane)
}

export async function startPlanes(servers: Servers): Promise<Planes> {
  const { cert, key } = clientOptions(caseFor('localhost').bundle)
  const signer = {
    'cluster-signing-cert-file': servers.file('signer.crt', cert),
    'cluster-signing-key-file': servers.file('signer.key', key),
  }
  const { release, opens, ...sends } = await servers.start({}, { ...controllerFlags, ...signer })
  const [upstream, troupe] = [new Plane(sends.upstream, opens[0]), new Plane(sends.troupe, opens[1])]
  const stops = [() => upstream.stop(), () => troupe.stop()]
  const stop = (): void => stops.forEach((one) => void one())
  try {
    await Promise.all([upstream, troupe].map(async (plane) => stops.push(await prepare(plane))))
  } catch (error) {
    stop()
    servers.check()
    throw error
  }
  return { release, upstream, troupe, stop }
}
