/** Finalizers set and taken, of the version that was looked at; a conflict means that there is a newer one, which brings another look. */
import type { ApiObject, ResourceType } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import type { ControllerKit } from './controller.js'

type Kit = Pick<ControllerKit, 'client'>

/** Nothing happens when the object has it already. */
export async function addFinalizer<T extends ApiObject>(kit: Kit, resource: ResourceType<T>, object: T, finalizer: string): Promise<void> {
  const { finalizers = [] } = object.metadata
  if (!finalizers.includes(finalizer)) await setFinalizers(kit, resource, object, [...finalizers, finalizer])
}

/** Nothing happens when the object does not have it. */
export async function removeFinalizer<T extends ApiObject>(
  kit: Kit,
  resource: ResourceType<T>,
  object: T,
  finalizer: string,
): Promise<void> {
  const { finalizers = [] } = object.metadata
  const left = finalizers.filter((one) => one !== finalizer)
  if (left.length < finalizers.length) await setFinalizers(kit, resource, object, left)
}

async function setFinalizers<T extends ApiObject>(
  { client }: Kit,
  resource: ResourceType<T>,
  object: T,
  finalizers: string[],
): Promise<void> {
  await client.update(resource, { ...object, metadata: { ...object.metadata, finalizers } }).catch(ignoreNotFound)
}
