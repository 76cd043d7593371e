/** Stores an object without its managedFields if it is too large with them, as upstream's create, update and patch handlers do. */
import type { KubeObject } from '../../api/meta/object.js'
import { withoutManagedFields } from '../../api/patch/track-update.js'
import type { ApiCall } from '../pipeline/request.js'
import { mediaTypeOf } from './body.js'
import { type Committed, type Committer, StoreRefusal, type Write } from './commit.js'
import { storedText } from './wire-form.js'

const encoder = new TextEncoder()

/** An object in its storage version, and its text. */
export interface Encoded {
  readonly object: KubeObject
  readonly text: string
}

/** Commits the object, and returns the text that was sent last. An apply cannot do without managedFields, so it fails instead. */
export async function commitShrinking(
  committer: Committer,
  write: Omit<Write, 'value'>,
  { object, text }: Encoded,
  call: ApiCall,
): Promise<{ readonly committed: Committed; readonly text: string }> {
  try {
    return { committed: await committer.commit({ ...write, value: encoder.encode(text) }, call), text }
  } catch (error) {
    const isApply = mediaTypeOf(call.headers) === 'application/apply-patch+yaml'
    if (!(error instanceof StoreRefusal) || isApply || !object.metadata.managedFields) throw error
    const smaller = withoutManagedFields(object)
    return commitShrinking(committer, write, { object: smaller, text: storedText(smaller, write.resourceCache.form.schema) }, call)
  }
}
