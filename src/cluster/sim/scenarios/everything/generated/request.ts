/** A request of a generated workload. It is plain data, and can be sent whether or not the requests before it were. */
import { type Clock, sleep } from '../../../../../base/clock.js'
import { ApiError } from '../../../../../kubernetes/api/meta/status.js'
import type { Client, DeleteOptions } from '../../../../../kubernetes/client/client.js'
import type { ApiObject, ResourceType } from '../../../../../kubernetes/client/resources.js'

export interface Target {
  readonly resource: ResourceType
  readonly namespace?: string
  /** A name, or a position among the objects that exist, oldest first. A position can reach the objects that controllers name. */
  readonly name: string | number
}

export type Action =
  | { readonly verb: 'create'; readonly body: object }
  /** A strategic merge patch. */
  | { readonly verb: 'patch'; readonly body: object; readonly subresource?: string }
  | { readonly verb: 'delete'; readonly body: Pick<DeleteOptions, 'propagationPolicy'> }
  | { readonly verb: 'evict' }
  /** Adds an owner that is not a controller. */
  | { readonly verb: 'own'; readonly owner: Target; readonly body: { readonly blockOwnerDeletion: boolean } }

export interface Timing {
  /** What the request waits for before its delay: nothing, the responses to all earlier requests, or also the state that they ask for. */
  readonly after: 'nothing' | 'responses' | 'rest'
  readonly delayMs: number
}

export type Request = Target & Action & Timing

function describeTarget({ resource, namespace, name }: Target): string {
  return `${resource.kind} ${namespace ? `${namespace}/` : ''}${typeof name === 'number' ? `#${name}` : name}`
}

export function describeRequest(request: Request): string {
  return [
    `${request.delayMs} ms after ${request.after === 'nothing' ? 'the last request' : request.after}:`,
    request.verb,
    describeTarget(request),
    ...(request.verb === 'own' ? ['by', describeTarget(request.owner)] : []),
    ...('subresource' in request ? [request.subresource] : []),
    ...('body' in request ? [JSON.stringify(request.body)] : []),
  ].join(' ')
}

interface Player {
  readonly clock: Clock
  send(request: Request): Promise<void>
  untilRest(): Promise<void>
}

/** Sends each request at its time. It waits for rest before the first and after the last. */
export async function play(requests: readonly Request[], player: Player): Promise<void> {
  const sending: Promise<void>[] = []
  await player.untilRest()
  for (const request of requests) {
    if (request.after !== 'nothing') await Promise.all(sending.splice(0))
    if (request.after === 'rest') await player.untilRest()
    await sleep(player.clock, request.delayMs)
    sending.push(player.send(request))
  }
  await Promise.all(sending)
  await player.untilRest()
}

/** Resolves when the request is accepted or refused, or has no target. Rejects if a fault has left it without such a response. */
export async function send(client: Client, request: Request): Promise<void> {
  await act(client, request).catch((error: unknown) => {
    if (!isRefusal(error)) throw error
  })
}

/** The Eviction API responds with 500 if a pod has two budgets. Other errors of the server come from faults. */
const isRefusal = (error: unknown): boolean => error instanceof ApiError && (error.status.code ?? 0) <= 500

const apiVersionOf = ({ group, version }: ResourceType): string => (group ? `${group}/${version}` : version)

async function act(client: Client, request: Request): Promise<unknown> {
  const { resource, namespace = '' } = request
  const name = typeof request.name === 'string' ? request.name : (await find(client, request))?.metadata.name
  if (name === undefined) return undefined
  switch (request.verb) {
    case 'create': {
      const metadata = { ...(request.body as Partial<ApiObject>).metadata, name }
      return client.create(resource, { apiVersion: apiVersionOf(resource), kind: resource.kind, ...request.body, metadata }, { namespace })
    }
    case 'patch':
      return client.patch(resource, name, 'strategic', request.body, { namespace, subresource: request.subresource ?? '' })
    case 'delete':
      return client.delete(resource, name, { namespace, ...request.body })
    case 'evict': {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }
      return client.create(resource, eviction, { namespace, name, subresource: 'eviction' })
    }
    case 'own': {
      const { resource: type } = request.owner
      const owner = (await find(client, request.owner))?.metadata
      if (!owner) return undefined
      const reference = { apiVersion: apiVersionOf(type), kind: type.kind, name: owner.name, uid: owner.uid, ...request.body }
      return client.patch(resource, name, 'strategic', { metadata: { ownerReferences: [reference] } }, { namespace })
    }
  }
}

async function find(client: Client, { resource, namespace = '', name }: Target): Promise<ApiObject | undefined> {
  if (typeof name === 'string') return client.get(resource, name, { namespace })
  const { items } = await client.list(resource, { namespace, metadataOnly: true })
  const createdAt = ({ metadata }: ApiObject): number => Date.parse(metadata.creationTimestamp ?? '')
  return items.sort((a, b) => createdAt(a) - createdAt(b))[name % items.length]
}
