/** Tasks that make the API server allocate and release addresses, ports and quota. allocations.ts checks the allocations afterwards. */
import type { ServiceSpec } from '../../../../../kubernetes/api/types/core-v1.js'
import * as api from '../../../../../kubernetes/client/resources.js'
import { namespace, type User } from '../../controllers/user.js'

const ports = (...numbers: number[]) => numbers.map((port) => ({ name: `port-${port}`, port }))

/** A Service's spec, and how many addresses and node ports it must then have. */
const forms: readonly { readonly spec: ServiceSpec; readonly holds: readonly [number, number] }[] = [
  { spec: { type: 'ClusterIP', ports: ports(80) }, holds: [1, 0] },
  { spec: { type: 'NodePort', ports: ports(80) }, holds: [1, 1] },
  { spec: { type: 'NodePort', ports: ports(80, 81) }, holds: [1, 2] },
  { spec: { type: 'LoadBalancer', ports: ports(80), externalTrafficPolicy: 'Cluster' }, holds: [1, 1] },
  { spec: { type: 'LoadBalancer', ports: ports(80), externalTrafficPolicy: 'Local' }, holds: [1, 2] },
  { spec: { type: 'ExternalName', externalName: 'example.com' }, holds: [0, 0] },
]

function holdingsOf({ clusterIPs = [], ports = [], healthCheckNodePort }: ServiceSpec = {}): number[] {
  return [clusterIPs.length, new Set([...ports.map(({ nodePort }) => nodePort), healthCheckNodePort].filter(Boolean)).size]
}

/**
 * Changes a Service's type with updates that omit the allocated addresses and ports. Each follows a dry run, which must allocate nothing.
 */
async function changingTypes(user: User): Promise<void> {
  const { client, context } = user.sim
  await user.create(api.services, 'shifting', { spec: context.random.pick(forms).spec })
  for (let i = 0; i < 5; i++) {
    const { spec, holds } = context.random.pick(forms)
    await user.retry(`Service shifting becomes ${JSON.stringify(spec)}`, async () => {
      const { metadata } = await client.get(api.services, 'shifting', { namespace })
      const service = { apiVersion: 'v1', kind: 'Service', metadata, spec }
      await client.update(api.services, service, { dryRun: true })
      return String(holdingsOf((await client.update(api.services, service)).spec)) === String(holds)
    })
  }
  if (context.random.chance(0.5)) await user.delete(api.services, 'shifting')
}

/** Deletes three Services with one request. One of them has a finalizer, and keeps its address until the finalizer is removed. */
async function lateDeletion(user: User): Promise<void> {
  const { client, context } = user.sim
  const labels = { batch: 'doomed' }
  await user.create(api.services, 'held', { spec: context.random.pick(forms).spec }, { labels, finalizers: ['example.com/hold'] })
  await user.create(api.services, 'plain', { spec: context.random.pick(forms).spec }, { labels })
  await user.create(api.services, 'headless', { spec: { clusterIP: 'None' } }, { labels })
  await user.retry('delete the Services', () =>
    client.deleteCollection(api.services, { namespace, labelSelector: 'batch=doomed' }).then(() => true),
  )
  await user.expectList(api.services, 'batch=doomed', 'only one is left', ({ length }) => length === 1)
  await user.release(api.services, 'held')
  await user.expectGone(api.services, 'held')
}

/** Each create is charged to both quotas, and each deletion must be credited to them. */
export async function twoQuotas(user: User): Promise<void> {
  const expectUsed = async (count: string): Promise<void> => {
    for (const name of ['a', 'b'])
      await user.expect(api.resourceQuotas, `limited/${name}`, `counts ${count}`, ({ status }) => status?.used?.['services'] === count)
  }
  await user.create(api.namespaces, 'limited')
  for (const name of ['a', 'b']) await user.create(api.resourceQuotas, `limited/${name}`, { spec: { hard: { services: '3' } } })
  await expectUsed('0')
  await Promise.all(['x', 'y'].map((name) => user.create(api.services, `limited/${name}`, { spec: { ports: ports(80) } })))
  await expectUsed('2')
  await user.delete(api.services, 'limited/x')
  await expectUsed('1')
}

export const serviceTasks = [changingTypes, lateDeletion, twoQuotas]
