/**
 * To track managedFields, a write converts the object, and parts of it, to the versions that its managers have used. The algorithms cannot
 * wait for a conversion webhook, so they are interrupted by each conversion that is not known yet, and start again when the
 * webhook has responded.
 */
import { cloneJson } from '../../../base/records.js'
import { exactJson } from '../../api/codec/exact-json.js'
import type { CustomVersions } from '../../api/custom/versions.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Converter } from './converter.js'

/** Not an Error, because nothing has failed. */
class PendingConversion {
  readonly done: Promise<unknown>

  constructor(done: Promise<unknown>) {
    this.done = done
  }
}

/** `run` must ask for the same conversions each time. Rejects with ApiError 500 if the webhook fails. */
export async function withWebhookConversions<T>(
  converter: Converter,
  versions: CustomVersions,
  name: string,
  run: (convert: (object: KubeObject, apiVersion: string) => KubeObject) => T | Promise<T>,
): Promise<T> {
  const known = new Map<string, KubeObject>()
  const convert = (object: KubeObject, apiVersion: string): KubeObject => {
    const key = exactJson([apiVersion, object])
    const found = known.get(key)
    if (found) return cloneJson(found)
    // A part of an object may have no name, which a webhook can rely on.
    const named = { ...object, metadata: { ...object.metadata, name: object.metadata?.name || name } }
    const converting = converter.into(named, apiVersion, versions).then(({ metadata, ...rest }) => {
      const { name: _name, ...unnamed } = metadata
      const own = object.metadata?.name ? metadata : unnamed
      const hasMetadata = object.metadata !== undefined || Object.keys(own).length > 0
      known.set(key, { ...rest, ...(hasMetadata && { metadata: own }) } as KubeObject)
    })
    throw new PendingConversion(converting)
  }
  for (;;)
    try {
      return await run(convert)
    } catch (error) {
      if (!(error instanceof PendingConversion)) throw error
      await error.done
    }
}
