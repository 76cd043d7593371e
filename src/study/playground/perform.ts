/** Carries out an action inside the simulation, as kubectl or as the operator of the machines. */

import { CodedError, messageOf } from '../../base/errors.js'
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import { type KubeObject, parseApiVersion } from '../../kubernetes/api/meta/object.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import { type Client, createClient } from '../../kubernetes/client/client.js'
import { type ResourceType, resourceType } from '../../kubernetes/client/resources.js'
import { type Action, nameOf, type ObjectRef } from './actions.js'
import { readManifests } from './manifests.js'

/** One line of an action's output, such as "deployment/web created" or an API error. */
export interface Output {
  readonly ok: boolean
  readonly text: string
}

/** In virtual time. It is short, so that a user soon learns that the API server or the store is down. */
const timeoutMs = 5_000

/** Never rejects: errors are part of the output. */
export async function perform(sim: ScenarioContext, action: Action): Promise<Output[]> {
  const client = createClient({ transport: sim.faultTarget.transport, clock: sim.context.clock, userAgent: 'kubectl' })
  if (action.type !== 'apply') return [await outputOf(() => performOne(sim, client, action))]
  const outputs: Output[] = []
  // Like kubectl, go on after an object that is refused.
  for (const object of readManifests(action.yaml)) outputs.push(await outputOf(() => apply(client, object)))
  return outputs
}

async function outputOf(work: () => Promise<string>): Promise<Output> {
  try {
    return { ok: true, text: await work() }
  } catch (error) {
    if (error instanceof ApiError)
      return { ok: false, text: `Error from server (${error.status.reason ?? error.status.code}): ${error.message}` }
    return { ok: false, text: `Error: ${messageOf(error)}` }
  }
}

async function performOne(sim: ScenarioContext, client: Client, action: Exclude<Action, { type: 'apply' }>): Promise<string> {
  if (action.type === 'delete' || action.type === 'scale') {
    const { object } = action
    const resource = await resourceOf(client, object)
    const options = { timeoutMs, ...(resource.namespaced && { namespace: object.namespace ?? 'default' }) }
    if (action.type === 'delete') await client.delete(resource, object.name, { ...options, propagationPolicy: 'Background' })
    else await client.patch(resource, object.name, 'merge', { spec: { replicas: action.replicas } }, { ...options, subresource: 'scale' })
    return `${nameOf(object)} ${action.type}d`
  }
  const { actor, type } = action
  if (!sim.supervisor.names().includes(actor)) throw new CodedError('NoSuchActor', `Cannot ${type} "${actor}": no such actor`)
  if (type === 'kill') await sim.supervisor.kill(actor, 'killed in the playground')
  else await (type === 'stop' ? sim.supervisor.stopChild(actor) : sim.supervisor.restart(actor))
  return `${actor} ${{ kill: 'killed', stop: 'stopped', start: 'started' }[type]}`
}

/** A server-side apply that takes over conflicting fields. */
async function apply(client: Client, object: KubeObject): Promise<string> {
  const { name, namespace = 'default' } = object.metadata
  const resource = await resourceOf(client, object)
  const options = { timeoutMs, ...(resource.namespaced && { namespace }) }
  await client.apply(resource, object, { ...options, fieldManager: 'kubectl', force: true })
  return `${nameOf({ kind: object.kind, name })} applied`
}

interface ResourceList {
  readonly resources?: readonly { readonly name: string; readonly kind: string; readonly namespaced: boolean }[]
}

async function resourceOf(client: Client, { apiVersion, kind }: Pick<ObjectRef, 'apiVersion' | 'kind'>): Promise<ResourceType<KubeObject>> {
  const unknown = new CodedError('NotFound', `no matches for kind "${kind}" in version "${apiVersion}"`)
  const parsed = /^[a-z0-9][a-z0-9.-]*(\/[a-z0-9]+)?$/.test(apiVersion) ? parseApiVersion(apiVersion) : undefined
  if (!parsed) throw unknown
  const path = `${parsed.group === '' ? '/api' : '/apis'}/${apiVersion}`
  const list = await client.raw({ method: 'GET', path }, { timeoutMs }).catch((error: unknown) => {
    throw error instanceof ApiError && error.status.code === 404 ? unknown : error
  })
  const found = (list as ResourceList).resources?.find((one) => one.kind === kind && !one.name.includes('/'))
  if (!found) throw unknown
  return resourceType(apiVersion, found.name, kind, found.namespaced)
}
