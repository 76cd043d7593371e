/**
 * Helpers that test `why` on stalls. A stall is a situation in which an object makes no progress. A test creates the stall, checks that
 * `why` names its cause, removes that cause, and checks that the object then progresses. Progress is read from the objects, never from
 * `why`.
 */

import { type Injection, inject } from '../../../src/faults/injection.js'
import { parseFault } from '../../../src/faults/plan/parse-fault.js'
import { namespaces, nodes, type ResourceType, resourceType } from '../../../src/kubernetes/client/resources.js'
import { isNotFound } from '../../../src/kubernetes/client/status-error.js'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import type { Loose } from '../../support/resource-harness.js'
import { podOf, type Tools } from '../../support/simulated-cluster.js'
import { wait } from './support.js'

let count = 0

/** Creates a new namespace, and returns helpers that work in it. create() names an object "x" unless it has a name. */
export async function inNamespace(given: Tools) {
  const { client, hand } = given
  const namespace = `n${++count}`
  const scope = (type: ResourceType) => (type.namespaced ? { namespace } : {})
  await given.create(namespaces, { metadata: { name: namespace } })
  await wait(given, 0.3)
  return {
    namespace,
    hand,
    client,
    supervisor: hand.supervisor,
    wait: (seconds: number) => wait(given, seconds),
    create: (type: ResourceType, object: Loose) =>
      given.create(type, { ...object, metadata: { name: 'x', ...scope(type), ...object.metadata } }),
    patch: (type: ResourceType, name: string, body: Loose, subresource?: string) =>
      client.patch(type, name, 'merge', body, { ...scope(type), subresource }),
    remove: (type: ResourceType, name: string, options = {}) => client.delete(type, name, { ...scope(type), ...options }),
    get: (type: ResourceType, name: string) =>
      client.get(type, name, scope(type)).catch((error) => (isNotFound(error) ? undefined : Promise.reject(error))),
    list: async (type: ResourceType) => (await client.list(type, scope(type))).items,
    why: async (type: ResourceType, name: string) => formatExplanation(await hand.why(`${type.resource}/${name}`, { namespace })),
    inject: (fault: Loose) => inject(hand.faultTarget, parseFault(fault), { id: `f${++count}`, random: hand.context.random }),
  }
}

export type Scene = Awaited<ReturnType<typeof inNamespace>>

export interface Stall {
  /** The object to ask about. Its name defaults to x. */
  readonly ask: readonly [type: ResourceType, name?: string]
  /** Creates the stall, and may wait until it takes effect. */
  cause(scene: Scene): Promise<unknown>
  /** The output of `why` must match this during the stall, and must not match it afterwards. */
  readonly says: RegExp
  /** Removes the cause that `says` describes. */
  cure(scene: Scene): Promise<unknown>
  /** Returns a truthy value once the stall has ended. `object` is the object of `ask`, or undefined if that does not exist. */
  hasProgressed(object: Loose, scene: Scene): unknown
}

export async function testStall(t, given: Tools, title: string, stall: Stall): Promise<void> {
  const scene = await inNamespace(given)
  const [type, name = 'x'] = stall.ask
  const hasProgressed = async () => stall.hasProgressed(await scene.get(type, name), scene)
  await stall.cause(scene)
  await scene.wait(1.5)
  const printed = await scene.why(type, name)
  t.comment(`${title}\n${printed}`)
  t.ok(stall.says.test(printed), `${title}: explained`, { printed })
  t.notOk(await hasProgressed(), `${title}: stalled`)
  await stall.cure(scene)
  for (let i = 0; i < 360 && !(await hasProgressed()); i++) await scene.wait(0.25)
  t.ok(await hasProgressed(), `${title}: progresses without the cause`)
  await scene.wait(0.3)
  if (await scene.get(type, name)) t.notMatch(await scene.why(type, name), stall.says, `${title}: no longer reported`)
}

/** Returns a test that runs the stalls concurrently. They must not affect each other. */
export const together = (stalls: Record<string, Stall>) => async (t, given: Tools) =>
  void (await Promise.all(Object.entries(stalls).map(([title, stall]) => testStall(t, given, title, stall))))

/** Returns a test that runs the stalls one after another. */
export const inTurn = (stalls: Record<string, Stall>) => async (t, given: Tools) => {
  for (const [title, stall] of Object.entries(stalls)) await testStall(t, given, title, stall)
}

export const isGone = (object) => object === undefined
export const isBound = ({ status }) => status.phase === 'Bound'
export const has = (type) => (object) => object?.status?.conditions?.some((one) => one.type === type && one.status === 'True')
export const hasReady =
  (count) =>
  ({ status }) =>
    (status.readyReplicas ?? status.numberReady) === count

export const webhookConfigurations = resourceType(
  'admissionregistration.k8s.io/v1',
  'validatingwebhookconfigurations',
  'ValidatingWebhookConfiguration',
  false,
)
export const apiServices = resourceType('apiregistration.k8s.io/v1', 'apiservices', 'APIService', false)

export const jobOf = (spec = {}, container = {}, podSpec = {}) => ({
  spec: { template: podOf('x', { command: ['true'], ...container }, { restartPolicy: 'Never', ...podSpec }), ...spec },
})
export const serviceOf = (spec = {}) => ({ spec: { selector: { app: 'x' }, ports: [{ port: 80 }], ...spec } })
export const claimOf = (spec = {}) => ({ spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec } })
export const templateWith = (container) => ({ spec: { template: podOf('x', container) } })
export const classOf = (name, more = {}) => ({ metadata: { name }, provisioner: 'kubernetes.io/host-path', ...more })
export const mounting = (source) => podOf('x', { volumeMounts: [{ name: 'v', mountPath: '/v' }] }, { volumes: [{ name: 'v', ...source }] })

/** A PersistentVolume whose storageClassName equals its own name. */
export const volumeOf = (name, spec = {}) => ({
  metadata: { name },
  spec: { storageClassName: name, capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: '/data' }, ...spec },
})

/** A webhook for the pods of the namespace, served by its Service x. */
export const webhookOf = (namespace, operation) => ({
  metadata: { name: namespace },
  webhooks: [
    {
      name: `${namespace}.example.com`,
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { service: { namespace, name: 'x', port: 80 } },
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: [operation] }],
    },
  ],
})

/** Returns a stall that `fault` causes and that ends when the fault is healed. `before` runs without the fault, and `act` runs with it. */
export function under(fault, says, { before, act, ...rest }) {
  let injection: Injection
  return {
    ...rest,
    says,
    async cause(s) {
      if (before) await before(s).then(() => s.wait(1.5))
      injection = await s.inject(fault)
      await act(s)
    },
    cure: () => injection.heal(),
  }
}

/** The last argument of under() for a stall whose action is to create `object`. */
export const creating = (type, object, hasProgressed) => ({
  ask: [type, object.metadata?.name],
  act: (s) => s.create(type, object),
  hasProgressed,
})

export const [roles, roleBindings] = ['Role', 'RoleBinding'].map((kind) =>
  resourceType('rbac.authorization.k8s.io/v1', `${kind.toLowerCase()}s`, kind, true),
)
export const clusterRoleBindings = resourceType('rbac.authorization.k8s.io/v1', 'clusterrolebindings', 'ClusterRoleBinding', false)
export const label = (key) => (s) => s.patch(nodes, 'node-1', { metadata: { labels: { [key]: 'yes' } } })
