/**
 * Handles PATCH: JSON patch, merge patch, strategic merge patch and server-side apply. The patch is applied to the current object in the
 * request's version. The result is decoded like a request body and then follows the normal update path. On a conflict the patch is applied
 * again.
 */

import { minorOf, type Versioned } from '../../../base/kubernetes-version.js'
import { getOwn, isRecord } from '../../../base/records.js'
import type { Steps } from '../../../base/steps.js'
import { decodeObject, UndecodableBody } from '../../api/codec/body.js'
import { toWire } from '../../api/codec/encode.js'
import { exact } from '../../api/codec/exact-json.js'
import { JsonSyntaxError, type JsonText, ordered, parseJson, parseSimpleJson } from '../../api/codec/json-text.js'
import { parseYaml, YamlError } from '../../api/codec/yaml.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, badRequest } from '../../api/meta/status.js'
import { applyJsonPatch, equalJson } from '../../api/patch/json-patch.js'
import { applyMergePatch } from '../../api/patch/merge-patch.js'
import { printKind, printObject } from '../../api/patch/server-side-apply.js'
import { applyStrategicMerge } from '../../api/patch/strategic-merge.js'
import { withWebhookConversions } from '../custom-resources/tracking-conversions.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { mediaTypeOf, unsupportedMediaType } from './body.js'
import { pacedSteps, paceOf } from './pacing.js'
import { decodePatched, type ParsedPatch, type PatchForm } from './patched-object.js'
import type { UpdateRules } from './prepare.js'
import { checkName } from './put.js'
import { warnTo } from './request-attributes.js'
import type { RequestScope } from './request-scope.js'
import { trackRequest } from './track-request.js'
import { applyWrite, type Tracked } from './tracking.js'
import { updateObject } from './update.js'
import { type FieldValidation, parseWriteOptions, type WriteOptions } from './write-options.js'

export type PatchType = 'json' | 'merge' | 'strategic' | 'apply'

const patchTypes: Readonly<Record<string, PatchType>> = {
  'application/json-patch+json': 'json',
  'application/merge-patch+json': 'merge',
  'application/strategic-merge-patch+json': 'strategic',
  'application/apply-patch+yaml': 'apply',
}

/** Throws 415 for an unsupported Content-Type. `custom` marks a custom resource, which does not support strategic merge. */
export function patchTypeOf(call: ApiCall, custom: boolean): PatchType {
  const type = getOwn(patchTypes, mediaTypeOf(call.headers))
  if (custom && (type === undefined || type === 'strategic'))
    throw unsupportedMediaType(Object.keys(patchTypes).filter((name) => patchTypes[name] !== 'strategic'))
  // For built-in kinds, upstream's router rejects the request without listing the accepted types.
  if (type === undefined) throw new ApiError(415, 'UnsupportedMediaType', '415: Unsupported Media Type', {})
  return type
}

/** Applies a parsed patch to an object. Throws ApiError. */
export type Patcher = (old: KubeObject) => Steps<KubeObject>

/** Parses the patch once, for all attempts. Throws 400 if it is not JSON. */
export function patcherOf(
  call: ApiCall,
  type: PatchForm,
  { target, registry, validation }: Pick<ParsedPatch, 'target' | 'registry' | 'validation'>,
): Patcher {
  const text = parsePatch(call.body, type, registry)
  const patch = exact(text.value)
  const reading: ParsedPatch = { type, text, target, registry, validation, warn: warnTo(call) }
  const patched = (document: KubeObject): unknown => {
    switch (type) {
      case 'json': {
        // A path may name a field that the client saw as null.
        const wire = target.schema.custom ? document : toWire(document, target.schema)
        return withChangesSorted(applyJsonPatch(wire, patch), wire)
      }
      case 'merge':
        return withChangesSorted(applyMergePatch(document, ordered(text.value)), document)
      case 'strategic':
        return patch === null ? document : applyStrategicMerge(document, patch, target.schema)
    }
  }
  return function* (old) {
    const document = patched(old)
    yield
    return decodePatched(document, old, reading)
  }
}

/**
 * Upstream's patch library encodes each object that it changes as a Go map, with sorted keys. A free-form field keeps that order. Returns
 * `before` itself if nothing has changed.
 */
function withChangesSorted(patched: unknown, before: unknown): unknown {
  if (patched === before || !isRecord(patched) || !isRecord(before)) return equalJson(patched, before) ? before : patched
  const keys = Object.keys(patched).sort()
  const members = keys.map((key) => [key, withChangesSorted(patched[key], getOwn(before, key))] as const)
  const isSame = keys.length === Object.keys(before).length && members.every(([key, value]) => value === getOwn(before, key))
  return isSame ? before : Object.fromEntries(members)
}

function parsePatch(body: Uint8Array, type: PatchForm, { kubernetesVersion }: Versioned): JsonText {
  try {
    return parseJson(new TextDecoder().decode(body))
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error
    if (minorOf(kubernetesVersion) >= 37) throw badRequest('invalid JSON patch')
    throw badRequest(type === 'strategic' ? error.message : `error decoding patch: ${error.message}`)
  }
}

/** Parses the body of an apply patch. Throws 400. */
export function parseConfiguration(call: ApiCall, validation: FieldValidation): unknown {
  const text = new TextDecoder().decode(call.body)
  const json = plainJson(text)
  if (json) return json
  try {
    const { value, strict } = parseYaml(text)
    const [repeated] = strict
    if (repeated === undefined || validation === 'Ignore') return value ?? {}
    if (validation === 'Strict') throw badRequest(`error strict decoding YAML: error converting YAML to JSON: ${repeated}`)
    for (const line of repeated.split('\n').slice(1)) warnTo(call)(line.trim())
    return value ?? {}
  } catch (error) {
    throw error instanceof YamlError ? badRequest(`error decoding YAML: error converting YAML to JSON: ${error.message}`) : error
  }
}

/** Most clients apply JSON, which parses many times faster as JSON than as YAML. Anything irregular is left to YAML and its messages. */
function plainJson(text: string): unknown {
  if (!text.startsWith('{"')) return undefined
  const simple = parseSimpleJson(text)
  if (simple) return simple
  try {
    const { value, repeated } = parseJson(text)
    return repeated.size === 0 ? exact(value) : undefined
  } catch {
    return undefined
  }
}

export async function patch(scope: RequestScope, call: ApiCall, target: ResourceTarget, rules: UpdateRules): Promise<HandlerResult> {
  const { kind } = target
  const type = patchTypeOf(call, scope.registry.schemas.findKind(kind) === undefined)
  const options = parseWriteOptions('PatchOptions', { query: call.query, headers: call.headers, apply: type === 'apply' })
  const pace = paceOf(scope, call, target)
  await pace?.()
  const transform = type === 'apply' ? applyTransform(scope, call, target, options) : patchTransform({ scope, call, target, options, type })
  const make = async (old: KubeObject | undefined): Promise<KubeObject> => {
    if (type !== 'apply')
      return trackRequest(scope, { target, manager: options.fieldManager, object: await pacedSteps(transform(old), pace), old })
    if (!kind.versions?.webhook) return pacedSteps(transform(old), pace)
    return withWebhookConversions(scope.converter, kind.versions, target.name, (convert) => pacedSteps(transform(old, convert), pace))
  }
  const { served, created } = await updateObject(scope, {
    call,
    target,
    dryRun: options.dryRun,
    rules,
    creates: type === 'apply' && !target.subresource,
    uidIsField: true,
    make,
  })
  return { type: 'object', code: created ? 201 : 200, served, kind }
}

/** Builds the new object from the old one, if there is one. */
type Transform = (old: KubeObject | undefined, convert?: Tracked['convert']) => Steps<KubeObject>

interface PatchRequest {
  readonly scope: RequestScope
  readonly call: ApiCall
  readonly target: ResourceTarget
  readonly options: WriteOptions
  readonly type: PatchForm
}

function patchTransform({ scope, call, target, options, type }: PatchRequest): Transform {
  const { kind } = target
  const { registry } = scope
  const patched = patcherOf(call, type, { target: { gvk: kind, schema: kind.schema }, registry, validation: options.fieldValidation })
  return function* (old) {
    if (!old) throw badRequest('a patch needs an object')
    const object = yield* patched(old)
    kind.strategy.applyDefaults?.(object)
    checkName(object, target)
    yield
    return object
  }
}

function applyTransform(scope: RequestScope, call: ApiCall, target: ResourceTarget, options: WriteOptions): Transform {
  const { kind, subresource } = target
  const configuration = parseConfiguration(call, options.fieldValidation)
  return function* (old, convert) {
    const tracked = {
      convert,
      registry: scope.registry,
      kind,
      subresource: subresource?.name ?? '',
      manager: options.fieldManager,
      now: scope.context.clock.now(),
    }
    const { object: applied, changed } = yield* applyWrite(tracked, { configuration, old, force: options.force })
    yield
    const object = decodeApplied(applied, configuration as Partial<KubeObject>, target, scope)
    if (changed || !old) kind.strategy.applyDefaults?.(object)
    checkName(object, target)
    return object
  }
}

/**
 * Decodes the result of an apply like a request body. Throws 500 for a value that passed the schema but is malformed, such as a bad
 * quantity or time.
 */
function decodeApplied(
  applied: KubeObject,
  configuration: Partial<KubeObject>,
  { kind }: ResourceTarget,
  { registry }: RequestScope,
): KubeObject {
  try {
    return decodeObject(applied, { gvk: kind, schema: kind.schema, keepsNulls: true }, registry, 'Ignore').object
  } catch (error) {
    if (!(error instanceof UndecodableBody)) throw error
    const why = `unable to convert unstructured object to ${printKind(applied.apiVersion, applied.kind)}: ${error.why}`
    throw new ApiError(500, '', `failed to convert new object (${printObject(configuration)}) to proper version: ${why}`)
  }
}
