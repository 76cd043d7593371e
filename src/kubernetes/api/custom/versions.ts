/**
 * Converts stored custom resources, which may be in any version, to the requested version. With strategy None, conversion changes
 * apiVersion and prunes by the target schema. With a webhook, apiserver/custom-resources/converter.ts converts, and a stored object keeps
 * its version until it is written again.
 */
import { DecodeError } from '../codec/decode.js'
import type { KubeObject } from '../meta/object.js'
import type { ObjectSchema } from '../schema/types.js'
import type { CustomResourceSubresourceScale, WebhookConversion } from '../types/apiextensions-v1.js'
import { fillDefaults } from './defaults.js'
import { pruneNulls, pruneUnknown } from './prune.js'
import { readCustom } from './read.js'

export interface CustomVersions {
  /** The apiVersion in which new writes are stored. */
  readonly stored: string
  /** Schemas by apiVersion, including versions that are not served. */
  readonly schemas: ReadonlyMap<string, ObjectSchema>
  /** The field paths of the scale subresource, by apiVersion, for versions that have it. */
  readonly scales: ReadonlyMap<string, CustomResourceSubresourceScale>
  /** The conversion webhook. Absent for strategy None. */
  readonly webhook?: WebhookConversion
}

/**
 * Prunes and defaults a stored object with its version's current schema, then converts it to the storage version unless a webhook converts.
 * May modify the argument.
 */
export function reviveCustom(object: KubeObject, versions: CustomVersions): KubeObject {
  const custom = versions.schemas.get(object.apiVersion)?.custom
  const revived = custom ? reread(object, custom) : object
  // Old stored objects may have no generation.
  revived.metadata.generation ||= 1
  return versions.webhook ? revived : convertCustom(revived, versions.stored, versions)
}

function reread(object: KubeObject, custom: NonNullable<ObjectSchema['custom']>): KubeObject {
  try {
    const read = readCustom(object, custom).object as KubeObject
    fillDefaults(read, custom.structural)
    return read
  } catch (error) {
    // An object that was valid when written must stay readable after its schema changes.
    if (error instanceof DecodeError) return object
    throw error
  }
}

/** Converts an object in place with strategy None. */
export function convertCustom(object: KubeObject, apiVersion: string, { schemas }: CustomVersions, keepsNulls = false): KubeObject {
  if (object.apiVersion === apiVersion) return object
  object.apiVersion = apiVersion
  const custom = schemas.get(apiVersion)?.custom
  if (custom) {
    pruneUnknown(object, custom.structural)
    if (!keepsNulls) pruneNulls(object, custom.structural)
  }
  return object
}
