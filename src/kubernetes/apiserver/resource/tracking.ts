/** Updates managedFields on each write. The algorithms for apply and update are in api/patch. */

import { minorOf } from '../../../base/kubernetes-version.js'
import { cloneJson, isRecord } from '../../../base/records.js'
import type { Steps } from '../../../base/steps.js'
import { decodeValue } from '../../api/codec/decode.js'
import { toWire } from '../../api/codec/encode.js'
import type { Gates } from '../../api/gates/history.js'
import type { Kind } from '../../api/kind.js'
import { apiVersionOf, type KubeObject, parseApiVersion } from '../../api/meta/object.js'
import { badRequest } from '../../api/meta/status.js'
import type { ConvertVersion } from '../../api/patch/field-owners.js'
import { type ApplyResult, serverSideApply } from '../../api/patch/server-side-apply.js'
import { type ResetFields, trackUpdate } from '../../api/patch/track-update.js'
import type { Registry } from '../../api/registry.js'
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
  /** Replaces the local conversion between the kind's versions. */
  readonly convert?: ((object: KubeObject, apiVersion: string) => KubeObject) | undefined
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
export function applyWrite(tracked: Tracked, { configuration, old, force }: Applied): Steps<ApplyResult> {
  if (!isRecord(configuration))
    throw badRequest(
      `error decoding YAML: error unmarshaling JSON: while decoding JSON: json: cannot unmarshal ${Array.isArray(configuration) ? 'array' : typeof configuration} into Go value of type map[string]interface {}`,
    )
  const { schema } = tracked.kind
  // The fields that Go writes as null take part: an atomic value that is applied without them is a change.
  const live = old && !schema.custom ? (toWire(old, schema) as KubeObject) : old
  return serverSideApply({ ...common(tracked), live, applied: configuration as Record<string, unknown>, force })
}

function common({ registry, kind, subresource, manager, now, convert }: Tracked) {
  const resetFields = resetFieldsOf(kind, subresource, registry.gates)
  const minor = minorOf(registry.kubernetesVersion)
  return {
    manager,
    subresource,
    schema: kind.schema,
    apiVersion: apiVersionOf(kind),
    now,
    resetFields,
    resetsOnlyOwnVersion: kind.versions !== undefined && (subresource !== 'status' || minor < 35),
    prunesToNull: minor < 35,
    convert: converter(registry, kind, convert),
  }
}

const defaultResets = { main: ['status'], status: ['spec'] }

/** The fields that writes to this subresource ignore. A manager must not gain ownership of them. */
function resetFieldsOf({ strategy, subresources }: Tracked['kind'], subresource: string, gates: Gates): ResetFields | undefined {
  const own = typeof strategy.resetFields === 'function' ? strategy.resetFields(gates) : strategy.resetFields
  if (subresource === 'status') return own?.['status'] ?? defaultResets.status
  return own?.[subresource] ?? own?.['main'] ?? (subresources.some(({ name }) => name === 'status') ? defaultResets.main : undefined)
}

/** Converts an object to the API versions that other managers used. */
function converter(registry: Registry, kind: Tracked['kind'], given: Tracked['convert']): ConvertVersion {
  return (object, apiVersion) => {
    const { group, version = '' } = parseApiVersion(apiVersion) ?? {}
    // The field manager does not convert between the two groups of Event.
    if (group !== kind.group) return undefined
    const schema = kind.versions?.schemas.get(apiVersion) ?? registry.schemaOf({ group, version, kind: kind.kind })
    if (!schema) return undefined
    if (given) return { object: given(object, apiVersion), schema }
    const convert = conversionOf(kind, object.apiVersion, apiVersion)
    const from = kind.versions ? undefined : registry.schemaOf({ group, version, ...parseApiVersion(object.apiVersion), kind: kind.kind })
    if (!from) return { object: convert(cloneJson(object), true), schema }
    // In an apply, the object has nulls, which conversions do not expect.
    return { object: toWire(convert(decodeValue(object, from).object as KubeObject, true), schema) as KubeObject, schema }
  }
}
