/** Adds and removes finalizers with an update of the observed version. After a conflict, the newer version triggers another reconcile. */
import type { ApiObject, ResourceType } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import type { ControllerKit } from './controller.js'

type Kit = Pick<ControllerKit, 'client'>

/** Does nothing if the object already has the finalizer. */
export async function addFinalizer<T extends ApiObject>(kit: Kit, resource: ResourceType<T>, object: T, finalizer: string): Promise<void> {
  const { finalizers = [] } = object.metadata
  if (!finalizers.includes(finalizer)) await setFinalizers(kit, resource, object, [...finalizers, finalizer])
}

/** Does nothing if the object does not have the finalizer. */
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
