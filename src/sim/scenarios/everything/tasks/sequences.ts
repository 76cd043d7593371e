/**
 * Sequences of requests that each depend on the one before, and go to the API servers in turn. Each has one right response,
 * so a refusal is not retried: it can only come from a server that has not seen the previous write.
 */
import { ApiError } from '../../../../api/meta/status.js'
import type { Pod, Service } from '../../../../api/types/core-v1.js'
import { sleep } from '../../../../base/clock.js'
import { messageOf } from '../../../../base/errors.js'
import { clientOf } from '../../../../chaos/fault-target.js'
import { injectedCodes, type Plan } from '../../../../chaos/plan/plan.js'
import { namesWithRole } from '../../../../chaos/plan/random-faults.js'
import type { Client } from '../../../../client/client.js'
import * as api from '../../../../client/resources.js'
import { template, type User } from '../../controllers/user.js'
import { mustHold } from '../../scenario.js'

const namespace = 'default'

/** Sends one request. It must succeed, or else be refused with `code`. */
type Step = <T>(what: string, request: (client: Client) => Promise<T>, code?: number) => Promise<T>

/** A request whose outcome is unknown, or that a fault has refused, leaves the state unknown. The sequence then starts over. */
class Interrupted extends Error {}

/** `steps` gets a name that no earlier attempt has used. */
const sequence =
  (steps: (step: Step, name: string, user: User) => Promise<void>, prefix: string) =>
  async (user: User, plan: Plan): Promise<void> => {
    const { faultTarget, context } = user.sim
    const servers = namesWithRole(faultTarget.actors(), 'apiserver')
    let turn = context.random.below(servers.length)
    const step: Step = async (what, request, code) => {
      const server = servers[turn++ % servers.length] ?? ''
      const wrong = (response: string) =>
        mustHold([{ invariant: 'ResponseIsJustified', objects: [what], message: `${server} ${response}` }])
      const client = clientOf({ clock: context.clock, transport: faultTarget.transportTo?.(server) ?? faultTarget.transport })
      const outcome = await request(client).then(
        (value) => ({ value }),
        (error: unknown) => ({ error }),
      )
      if ('value' in outcome) {
        if (code) wrong(`accepted the request, but must refuse it with ${code}`)
        return outcome.value
      }
      const seen = outcome.error instanceof ApiError ? (outcome.error.status.code ?? 500) : 500
      if (seen !== code && (seen >= 500 || injectedCodes(plan).includes(seen)))
        throw new Interrupted(`${what}: ${messageOf(outcome.error)}`)
      if (seen !== code) wrong(`refused the request with ${seen}: ${messageOf(outcome.error)}`)
      return undefined as never
    }
    const end = context.clock.monotonic() + plan.durationMs + attemptsMsMax
    for (let attempt = 1; ; attempt++)
      try {
        return await steps(step, `${prefix}-${attempt}`, user)
      } catch (error) {
        if (!(error instanceof Interrupted) || context.clock.monotonic() > end) throw error
        await sleep(context.clock, context.random.between(100, 1_000))
      }
  }

/** How long after the faults a sequence may still be interrupted. */
const attemptsMsMax = 60_000

const service = (name: string, spec: Service['spec']): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace },
  spec: { type: 'NodePort', ports: [{ port: 80 }], ...spec },
})

/** The values are outside the ranges that the server picks from, so no other Service can get them. */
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
  await step('create the pod again', (client) => client.create(api.pods, pod), 409)
  await step('use up the quota', (client) => client.create(api.pods, { ...pod, metadata: { ...metadata, name: 'second' } }))
  await step('delete the namespace', (client) => client.delete(api.namespaces, name))
}

/** If a fault restarts an API server, that server loads the custom object before it knows the CRD, and must still serve it. */
async function newKind(step: Step, name: string, user: User): Promise<void> {
  const group = `${name}.example.com`
  const widgets = api.resourceType<api.ApiObject & { size?: number }>(`${group}/v1`, 'widgets', 'Widget')
  const schema = { openAPIV3Schema: { type: 'object', properties: { size: { type: 'integer', minimum: 0 } } } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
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
  await user.clockFaultsEnded
  for (let i = 0; i < 3; i++) await step('get the object', (client) => client.get(widgets, name, { namespace }))
}

/** Does a scheduler's work for one pod. */
async function ownScheduler(step: Step, name: string): Promise<void> {
  const spec = template(name, { schedulerName: 'none', schedulingGates: [{ name: 'example.com/gate' }] }).spec
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, annotations: { by: 'user', kept: 'yes' } }, spec } as Pod
  const metadata = { name, namespace, annotations: { by: 'scheduler' } }
  const binding = { apiVersion: 'v1', kind: 'Binding', metadata, target: { kind: 'Node', name: 'node-1' } }
  const bind = (client: Client) => client.create(api.pods, binding, { namespace, name, subresource: 'binding' })
  await step('bind a pod before it exists', bind, 404)
  await step('create the pod', (client) => client.create(api.pods, pod))
  await step('bind the pod while it has a gate', bind, 409)
  await step('remove the gate', (client) => client.patch(api.pods, name, 'merge', { spec: { schedulingGates: null } }, { namespace }))
  await step('bind the pod', bind)
  const bound = await step('get the pod', (client) => client.get(api.pods, name, { namespace }))
  const seen = JSON.stringify([bound.spec?.nodeName, bound.metadata.annotations?.['by'], bound.metadata.annotations?.['kept']])
  if (seen !== JSON.stringify(['node-1', 'scheduler', 'yes']))
    mustHold([{ invariant: 'ResponseIsJustified', objects: ['get the pod'], message: `its node and annotations are ${seen}` }])
  await step('bind the pod again', bind, 409)
}

export const sequenceTasks = [
  sequence(ownScheduler, 'bound'),
  sequence(handOver, 'port'),
  sequence(newNamespace, 'new'),
  sequence(newKind, 'kind'),
]
