/**
 * Adoption and release of dependents (pkg/controller/controller_ref_manager.go). An owner adopts orphans that match its selector and
 * releases dependents that stop matching. Before it adopts, the owner is read from the API server, because a deleted owner must not adopt
 * and the cache may be stale.
 */

import { assert } from '../../../base/assert.js'
import { CodedError } from '../../../base/errors.js'
import { ApiError } from '../../api/meta/status.js'
import type { OwnerReference } from '../../api/types/meta-v1.js'
import type { Client } from '../../client/client.js'
import type { ReadYourWrites } from '../../client/consistency.js'
import type { Informer } from '../../client/informer.js'
import { type ApiObject, keyOf, type ResourceType } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { Matches } from './selector.js'

/** Returns the controller reference of `object`, if any. */
export function controllerOf(object: ApiObject): OwnerReference | undefined {
  return object.metadata.ownerReferences?.find(({ controller }) => controller === true)
}

/** Builds a controller reference that points to `owner`. */
export function controllerReference(owner: ApiObject): OwnerReference {
  const { apiVersion, kind, metadata } = owner
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '', controller: true, blockOwnerDeletion: true }
}

type Claim<T> = { readonly type: 'keep' | 'adopt' | 'release' | 'ignore'; readonly object: T }

/** Decides whether to keep, adopt, release or ignore each candidate. */
function planClaims<T extends ApiObject>(
  owner: ApiObject,
  candidates: readonly T[],
  matches: Matches,
  eligible: (object: T) => boolean = () => true,
): Claim<T>[] {
  return candidates.map((object) => {
    const controller = controllerOf(object)
    const fits = matches(object.metadata.labels) && eligible(object)
    if (controller) {
      if (controller.uid !== owner.metadata.uid) return { type: 'ignore', object }
      if (fits) return { type: 'keep', object }
      return { type: owner.metadata.deletionTimestamp ? 'ignore' : 'release', object }
    }
    const adoptable =
      fits &&
      !owner.metadata.deletionTimestamp &&
      !object.metadata.deletionTimestamp &&
      object.metadata.namespace === owner.metadata.namespace
    return { type: adoptable ? 'adopt' : 'ignore', object }
  })
}

export interface ClaimOptions<O extends ApiObject, T extends ApiObject> {
  readonly client: Client
  readonly writes: ReadYourWrites
  readonly owner: O
  readonly ownerResource: ResourceType<O>
  readonly informer: Informer<T>
  readonly candidates: readonly T[]
  readonly matches: Matches
  readonly eligible?: (object: T) => boolean
  /** A finalizer to add on adoption and remove on release. */
  readonly finalizer?: string
}

/** Adopts and releases candidates, and returns the objects that `owner` then controls. */
export async function claim<O extends ApiObject, T extends ApiObject>(options: ClaimOptions<O, T>): Promise<T[]> {
  const { owner, candidates, matches, eligible } = options
  const owned: T[] = []
  let confirmed: O | undefined
  for (const { type, object } of planClaims(owner, candidates, matches, eligible)) {
    assertClaim(options, { type, object })
    if (type === 'keep') owned.push(object)
    if (type === 'adopt') {
      confirmed ??= await confirmOwner(options)
      assert(confirmed.metadata.uid === owner.metadata.uid && !confirmed.metadata.deletionTimestamp, 'only an owner that exists adopts')
      const adopted = await adopt(options, object)
      if (adopted) owned.push(adopted)
    }
    if (type === 'release') await release(options, object)
  }
  return owned
}

function assertClaim<O extends ApiObject, T extends ApiObject>(
  { owner, matches, eligible }: ClaimOptions<O, T>,
  { type, object }: Claim<T>,
): void {
  const controller = controllerOf(object)
  const isOwn = controller !== undefined && controller.uid === owner.metadata.uid
  const fits = matches(object.metadata.labels) && eligible?.(object) !== false
  const isFree = !controller && !object.metadata.deletionTimestamp && object.metadata.namespace === owner.metadata.namespace
  const mayAct = !owner.metadata.deletionTimestamp
  assert((type === 'keep') === (isOwn && fits), 'an owner keeps exactly its dependents that match')
  assert((type === 'release') === (mayAct && isOwn && !fits), 'a live owner releases exactly its dependents that do not match')
  assert((type === 'adopt') === (mayAct && isFree && fits), 'a live owner adopts exactly the live orphans that match')
}

async function confirmOwner<O extends ApiObject, T extends ApiObject>({ client, owner, ownerResource }: ClaimOptions<O, T>): Promise<O> {
  const { name, namespace, uid } = owner.metadata
  const fresh = await client.get(ownerResource, name, namespace ? { namespace } : {})
  const what = `${namespace}/${name}`
  if (fresh.metadata.uid !== uid)
    throw new CodedError('OwnerGone', `original ${owner.kind} ${what} is gone: got uid ${fresh.metadata.uid}, wanted ${uid}`)
  if (fresh.metadata.deletionTimestamp)
    throw new CodedError('OwnerGone', `${what} has just been deleted at ${fresh.metadata.deletionTimestamp}`)
  return fresh
}

async function adopt<O extends ApiObject, T extends ApiObject>(
  { client, writes, owner, informer, finalizer }: ClaimOptions<O, T>,
  object: T,
): Promise<T | undefined> {
  const { name, namespace, uid } = object.metadata
  const patch = { metadata: { ownerReferences: [controllerReference(owner)], uid, ...(finalizer ? { finalizers: [finalizer] } : {}) } }
  try {
    const adopted = await client.patch(informer.resource, name, 'strategic', patch, namespace ? { namespace } : {})
    writes.wrote(keyOf(owner), informer, adopted)
    return adopted
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}

async function release<O extends ApiObject, T extends ApiObject>(
  { client, writes, owner, informer, finalizer }: ClaimOptions<O, T>,
  object: T,
): Promise<void> {
  const { name, namespace, uid } = object.metadata
  const patch = {
    metadata: {
      uid,
      ownerReferences: [{ $patch: 'delete', uid: owner.metadata.uid }],
      ...(finalizer ? { '$deleteFromPrimitiveList/finalizers': [finalizer] } : {}),
    },
  }
  try {
    writes.wrote(keyOf(owner), informer, await client.patch(informer.resource, name, 'strategic', patch, namespace ? { namespace } : {}))
  } catch (error) {
    // The object is gone, was already released (the server finds no such reference), or was replaced by one with the same name.
    if (isNotFound(error) || (error instanceof ApiError && error.status.code === 422)) return
    throw error
  }
}
