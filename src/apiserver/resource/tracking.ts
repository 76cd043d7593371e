/** Updates managedFields on each write. The algorithms for apply and update are in api/patch. */
import type { Kind } from '../../api/kind.js'
import { apiVersionOf, type KubeObject, parseApiVersion } from '../../api/meta/object.js'
import { badRequest } from '../../api/meta/status.js'
import type { ConvertVersion } from '../../api/patch/field-owners.js'
import { type ApplyResult, serverSideApply } from '../../api/patch/server-side-apply.js'
import { trackUpdate } from '../../api/patch/track-update.js'
import type { Registry } from '../../api/registry.js'
import { cloneJson } from '../../base/records.js'
import { conversionOf } from './conversion.js'

/** The field manager and target of a write. */
export interface Tracked {
  readonly registry: Registry
  readonly kind: Pick<Kind, 'group' | 'version' | 'kind' | 'schema' | 'strategy' | 'subresources' | 'versions'>
  /** '' for the main resource. */
  readonly subresource: string
  readonly manager: string
  /** Milliseconds since the epoch. */
  readonly now: number
}

/** Returns a copy of `object` whose managedFields record the changes from `old`, which is undefined for a create. */
export function trackWrite(tracked: Tracked, object: KubeObject, old: KubeObject | undefined): KubeObject {
  return trackUpdate({ ...common(tracked), old, updated: object })
}

export interface Applied {
  /** The apply configuration, as the client sent it. */
  readonly configuration: unknown
  readonly old: KubeObject | undefined
  readonly force: boolean
}

/**
 * Runs a server-side apply, including managedFields. If the result is `changed`, the caller must default it. Throws ApiError 400, 409 or
 * 500.
 */
export function applyWrite(tracked: Tracked, { configuration, old, force }: Applied): ApplyResult {
  if (typeof configuration !== 'object' || configuration === null || Array.isArray(configuration))
    throw badRequest(
      `error decoding YAML: error unmarshaling JSON: while decoding JSON: json: cannot unmarshal ${Array.isArray(configuration) ? 'array' : typeof configuration} into Go value of type map[string]interface {}`,
    )
  return serverSideApply({ ...common(tracked), live: old, applied: configuration as Record<string, unknown>, force })
}

function common({ registry, kind, subresource, manager, now }: Tracked) {
  const resetFields = resetFieldsOf(kind, subresource)
  return {
    manager,
    subresource,
    schema: kind.schema,
    apiVersion: apiVersionOf(kind),
    now,
    ...(resetFields ? { resetFields } : {}),
    convert: converter(registry, kind),
  }
}

/** The fields that writes to this subresource ignore. A manager must not gain ownership of them. */
function resetFieldsOf({ strategy, subresources }: Tracked['kind'], subresource: string): readonly string[] | undefined {
  const hasStatus = subresources.some(({ name }) => name === 'status')
  if (subresource === 'status') return strategy.resetFields?.status ?? ['spec']
  return strategy.resetFields?.main ?? (hasStatus ? ['status'] : undefined)
}

/** Converts an object to the API versions that other managers used. */
function converter(registry: Registry, kind: Tracked['kind']): ConvertVersion {
  return (object, apiVersion) => {
    const schema =
      kind.versions?.schemas.get(apiVersion) ??
      registry.schemaOf({ group: '', version: '', ...parseApiVersion(apiVersion), kind: kind.kind })
    return schema && { object: conversionOf(kind, object.apiVersion, apiVersion)(cloneJson(object)), schema }
  }
}
