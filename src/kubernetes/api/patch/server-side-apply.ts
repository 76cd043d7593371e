/**
 * Server-side apply. It merges a configuration into the live object, makes the manager an owner of every field in the configuration, and
 * removes fields that the manager applied before and now omits. Changing another manager's field is a conflict unless forced. Behaviour and
 * messages follow KEP-555, FieldManager.Apply in apimachinery/pkg/util/managedfields, and structured-merge-diff.
 */

import type { Steps } from '../../../base/steps.js'
import { apiVersionOf, type KubeObject, parseApiVersion } from '../meta/object.js'
import { ApiError, badRequest } from '../meta/status.js'
import { formatTime } from '../meta/time.js'
import type { ObjectSchema } from '../schema/types.js'
import { type Conflict, conflictError, conflictsOf } from './apply-conflicts.js'
import { pruneApplied } from './apply-prune.js'
import { compareWithOwners, takeFields, type Version } from './field-owners.js'
import { filterSet, isEmptySet } from './field-set.js'
import { equalJson } from './json-patch.js'
import { conflictsNotLastApplied, kubectlManager, syncLastApplied } from './last-applied.js'
import {
  capUpdateManagers,
  decodeManaged,
  encodeManaged,
  type Managed,
  type ManagerRecord,
  managerIdentifier,
  reconcileWithSchema,
  stripServerFields,
  withManagedFields,
} from './managed-fields.js'
import { ItemError } from './path-element.js'
import { emptyObject, fieldFilter, type ResetFields, recordUpdate, withoutManagedFields } from './track-update.js'
import { mergeTyped } from './typed-merge.js'
import { typedSet } from './typed-set.js'
import { typedErrors } from './typed-validate.js'
import { typeOf } from './typed-value.js'

export interface ApplyOptions extends Version {
  /** The live object, or undefined if the apply creates it. */
  readonly live?: KubeObject | undefined
  /** The applied configuration, which has not been validated yet. */
  readonly applied: Readonly<Record<string, unknown>>
  readonly manager: string
  readonly force: boolean
  /** '' or absent for the main resource. */
  readonly subresource?: string | undefined
  /** Milliseconds since the epoch. */
  readonly now: number
  readonly resetFields?: ResetFields | undefined
}

export interface ApplyResult {
  /** The merged object with its managedFields, not yet defaulted or validated. */
  readonly object: KubeObject
  /** Whether anything but managedFields differs from the live object. */
  readonly changed: boolean
}

/**
 * Performs an apply. Throws ApiError: 400 if the configuration has the wrong kind or contains managedFields, 409 for conflicts, and 500 if
 * it does not match the schema.
 */
export function* serverSideApply(options: ApplyOptions): Steps<ApplyResult> {
  const { live, applied, apiVersion, schema, convert } = options
  checkKind(applied, apiVersion, schema)
  const managed = managedOf(live)
  const before = withoutManagedFields(live ?? emptyObject(applied as KubeObject))
  if (managed.size === 0 && live !== undefined) {
    // Existing untracked fields go to the manager `before-first-apply`, so that changing them is a conflict.
    recordUnowned(managed, before, options)
    capUpdateManagers(managed)
  }
  yield
  checkConfiguration(applied, schema)
  reconcileWithSchema(managed, (wanted) => (wanted === apiVersion ? schema : convert?.(before, wanted)?.schema))
  yield
  const outcome = yield* applyToLive(before, managed, options)
  yield
  const { object, changed } = options.manager === kubectlManager ? syncLastApplied(outcome, applied) : outcome
  return { object: { ...object, metadata: withManagedFields(object.metadata, encodeManaged(outcome.managed)) }, changed }
}

function recordUnowned(managed: Managed, before: KubeObject, options: ApplyOptions): void {
  try {
    recordUpdate(managed, { ...options, old: undefined, updated: before, manager: 'before-first-apply' })
  } catch (error) {
    if (!(error instanceof ItemError)) throw error
    const errors = typedErrors(typeOf(options.schema), before)
    throw new ApiError(
      500,
      '',
      `failed to create manager for existing fields: failed to convert new object (${printObject(before)}) to smd typed: ${errors}`,
    )
  }
}

/** The configuration has been checked, so a list item without its key is the live object's. */
function* applyToLive(before: KubeObject, managed: Managed, options: ApplyOptions): Steps<Outcome> {
  try {
    return yield* applyWithLastApplied(before, managed, options)
  } catch (error) {
    if (!(error instanceof ItemError)) throw error
    const errors = typedErrors(typeOf(options.schema), before) ?? error.message
    throw new ApiError(500, '', `failed to create typed live object (${printObject(before)}): ${errors}`)
  }
}

/** Applies, and throws on conflicts. For the manager `kubectl`, conflicts with its earlier client-side applies are ignored. */
function* applyWithLastApplied(before: KubeObject, managed: Managed, options: ApplyOptions): Steps<Outcome> {
  const outcome = yield* applyOnce(before, new Map(managed), options, options.force)
  if (!('conflicts' in outcome)) return outcome
  let { conflicts } = outcome
  if (options.manager === kubectlManager) {
    const rest = conflictsNotLastApplied(conflicts, before, options)
    const forced = rest?.length === 0 ? yield* applyOnce(before, new Map(managed), options, true) : undefined
    if (forced !== undefined && !('conflicts' in forced)) return forced
    conflicts = rest ?? conflicts
  }
  throw conflictError(conflicts)
}

interface Outcome {
  readonly object: KubeObject
  readonly managed: Managed
  readonly changed: boolean
}

function* applyOnce(
  before: KubeObject,
  managed: Managed,
  options: ApplyOptions,
  force: boolean,
): Steps<Outcome | { readonly conflicts: readonly Conflict[] }> {
  const { applied, apiVersion, schema, now } = options
  const type = typeOf(schema)
  const filter = fieldFilter(options.resetFields)
  const merged = mergeTyped(type, before, applied) as KubeObject
  yield
  const identity = {
    manager: options.manager || 'unknown',
    operation: 'Apply',
    apiVersion,
    subresource: options.subresource ?? '',
  } as const
  const id = managerIdentifier(identity)
  const last = managed.get(id)
  const record: ManagerRecord = { ...identity, set: filterSet(typedSet(type, applied), filter) }
  managed.set(id, { ...record, time: last?.time })
  yield
  const after = last === undefined ? merged : yield* pruneApplied(merged, managed, last, options)
  yield
  const change = compareWithOwners({ before, after, version: options, managed, writer: id, filter, literally: true })
  if (!force && change.conflicts.size > 0) return { conflicts: conflictsOf(change.conflicts, managed) }
  takeFields(managed, change)
  const set = stripServerFields(record.set)
  const changed = !equalJson(before, after)
  if (isEmptySet(set)) managed.delete(id)
  else managed.set(id, { ...record, set, time: changed ? formatTime(now) : last?.time })
  return { object: after, managed, changed }
}

function managedOf(live: KubeObject | undefined): Managed {
  try {
    return decodeManaged(live?.metadata.managedFields)
  } catch (error) {
    if (error instanceof SyntaxError) throw new ApiError(500, '', `failed to decode managed fields: ${error.message}`)
    throw error
  }
}

/** Identifies an object in apply errors. */
export function printObject({ apiVersion, kind, metadata }: Partial<KubeObject>): string {
  return `${metadata?.namespace ?? ''}/${metadata?.name ?? ''}; ${printKind(String(apiVersion), String(kind))}`
}

/** Formats a group-version-kind as Go does, such as `apps/v1, Kind=Deployment`. */
export function printKind(apiVersion: string, kind: string): string {
  const { group, version } = parseApiVersion(apiVersion) ?? { group: '', version: '' }
  return `${group}/${version}, Kind=${kind}`
}

function checkKind(applied: ApplyOptions['applied'], apiVersion: string, schema: ObjectSchema): void {
  const expected = schema.groupVersionKinds.find((gvk) => apiVersionOf(gvk) === apiVersion)?.kind
  const kind = String(applied['kind'] ?? '')
  if (applied['apiVersion'] !== apiVersion || (expected !== undefined && kind !== expected))
    throw badRequest(`invalid object type: ${printKind(String(applied['apiVersion'] ?? ''), kind)}`)
}

function checkConfiguration(applied: ApplyOptions['applied'], schema: ObjectSchema): void {
  const metadata = (applied['metadata'] ?? {}) as Partial<KubeObject['metadata']>
  if (Array.isArray(metadata.managedFields)) throw badRequest('metadata.managedFields must be nil')
  const errors = typedErrors(typeOf(schema), applied)
  if (errors === undefined) return
  throw new ApiError(500, '', `failed to create typed patch object (${printObject(applied)}): ${errors}`)
}
