/**
 * Prepares and validates an object before it is stored: system fields, generated name, generation and the kind's strategy
 * (apiserver/pkg/registry/rest create.go and update.go).
 */

import type { VerifySignature } from '../../../base/pki/verify/signature.js'
import { cloneJson } from '../../../base/records.js'
import type { Context } from '../../../kernel/context.js'
import { omitEmpty } from '../../api/codec/omit-empty.js'
import { dropGatedFields } from '../../api/gates/drop.js'
import type { Gates } from '../../api/gates/history.js'
import type { Kind, Strategy, StrategyContext } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { dedupOwners } from '../../api/meta/owner-references.js'
import { badRequest } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { Registry } from '../../api/registry.js'
import { type FieldError, invalidObject, reportedErrors } from '../../api/validation/field-path.js'
import { withNamedStringEscaped } from '../../api/validation/named-strings.js'
import { validateObjectMeta, validateObjectMetaUpdate } from '../../api/validation/object-meta.js'
import { validateAs, warningAs } from '../../api/validation/older-releases.js'
import type { ResourceTarget } from '../pipeline/request.js'
import { sameSpec } from './equal.js'

/** generateName is truncated to this length, so that the name with its suffix fits a DNS label (apiserver/pkg/storage/names). */
const generatedBaseMax = 58

export function strategyContext({ context: { clock, ids }, verify, registry }: StrategyScope): StrategyContext {
  return { now: clock.now(), uid: () => ids.uid(), verify, ...registry.gates }
}

/** The part of RequestScope that strategies need. */
export interface StrategyScope {
  readonly context: { readonly clock: Pick<Context['clock'], 'now'>; readonly ids: Context['ids'] }
  readonly registry: Registry
  readonly verify?: VerifySignature | undefined
}

/** Sets the object's namespace from the request. Throws 400 if the object names a different one. */
export function ensureNamespace(object: KubeObject, { kind, namespace }: Pick<ResourceTarget, 'kind' | 'namespace'>): void {
  if (!kind.namespaced) {
    // A cluster-scoped object may arrive with a namespace, such as a Namespace with its own name, but is stored without one.
    delete object.metadata.namespace
    return
  }
  if (object.metadata.namespace && object.metadata.namespace !== namespace)
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request')
  object.metadata.namespace = namespace
}

/** Removes the fields that clients cannot set on create. */
export function wipeSystemFields({ metadata }: KubeObject): void {
  delete metadata.uid
  delete metadata.creationTimestamp
  delete metadata.deletionTimestamp
  delete metadata.deletionGracePeriodSeconds
  delete metadata.selfLink
}

/** Sets a new object's UID and creationTimestamp, and generates its name if needed. */
export function fillSystemFields({ metadata }: KubeObject, { clock, ids }: StrategyScope['context']): void {
  metadata.creationTimestamp = formatTime(clock.now())
  metadata.uid = ids.uid()
  if (metadata.generateName && !metadata.name) metadata.name = `${metadata.generateName.slice(0, generatedBaseMax)}${ids.suffix()}`
}

/** Removes duplicate owner references, with a warning. */
export function dedupOwnerReferences({ metadata }: KubeObject, warn: (text: string) => void, { afterAdmission = false } = {}): void {
  if (!metadata.ownerReferences || metadata.ownerReferences.length < 2) return
  const { owners, repeated } = dedupOwners(metadata.ownerReferences)
  if (repeated.length === 0) return
  metadata.ownerReferences = owners
  const uids = repeated.map(({ uid }) => uid).join(', ')
  const when = afterAdmission ? ' after mutating admission happens' : ''
  warn(
    `.metadata.ownerReferences contains duplicate entries${when}; API server dedups owner references in 1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) observed: ${uids}`,
  )
}

/** rest.BeforeCreate. `denied` holds errors for fields that the user may not write. Throws 422. */
export function prepareForCreate(
  kind: Kind,
  object: KubeObject,
  { scope, warn, denied }: { readonly scope: StrategyScope; readonly warn: (text: string) => void; readonly denied: readonly FieldError[] },
): void {
  const { strategy } = kind
  const context = strategyContext(scope)
  dropGatedFields(scope.registry, kind, object)
  if (strategy.prepareForCreate) strategy.prepareForCreate(object, context)
  else if (hasStatus(kind) && object.status !== undefined) object.status = {}
  if (strategy.hasGeneration) object.metadata.generation = 1
  throwIfInvalid(kind, object.metadata.name, scope, () => {
    const own = strategy.validate?.(object, context) ?? []
    const metadata = strategy.validatesMetadataLast && own.length > 0 ? [] : validateMetadata(kind, object, context)
    return [...denied, ...metadata, ...own]
  })
  strategy.finishWrite?.(object)
  for (const text of strategy.warnings?.(object, undefined, context) ?? []) warn(warningAs(scope.registry.kubernetesVersion, text))
}

function validateMetadata({ namespaced, strategy: { nameRule: rule } }: Kind, object: KubeObject, gates: Gates): FieldError[] {
  return validateObjectMeta(object.metadata, {
    namespaced,
    nameRule: typeof rule === 'function' ? (name, prefix) => rule(name, prefix, object, gates) : rule,
  })
}

/** The update strategy of a resource or subresource. */
export interface UpdateRules {
  readonly prepare: (object: KubeObject, old: KubeObject, context: StrategyContext) => void
  readonly validate: (
    object: KubeObject,
    old: KubeObject,
    warn: ((text: string) => void) | undefined,
    context: StrategyContext,
  ) => FieldError[]
  readonly createsWhenAbsent: boolean
  readonly unconditional: boolean
  readonly warnings?: Strategy['warnings'] | undefined
  readonly revalidatesMetadata?: Strategy['revalidatesMetadata'] | undefined
  /** If true, the update does not increase metadata.generation. */
  readonly uncounted?: boolean
}

/** Returns the rules for the main resource or its status subresource. */
export function updateRules(kind: Kind, subresource: string): UpdateRules {
  const { strategy } = kind
  const unconditional = strategy.allowUnconditionalUpdate ?? true
  if (subresource === 'status')
    return {
      prepare: strategy.prepareForStatusUpdate ?? keepAllButStatus,
      validate: strategy.validateStatusUpdate ?? (() => []),
      warnings: strategy.statusWarnings,
      revalidatesMetadata: strategy.validateStatusUpdate ? 'change' : 'never',
      createsWhenAbsent: false,
      unconditional,
    }
  return {
    prepare: strategy.prepareForUpdate ?? (hasStatus(kind) ? keepStatus : () => {}),
    validate: strategy.validateUpdate ?? ((object, _old, _warn, context) => strategy.validate?.(object, context) ?? []),
    warnings: strategy.warnings,
    revalidatesMetadata: strategy.revalidatesMetadata,
    createsWhenAbsent: strategy.allowCreateOnUpdate ?? false,
    unconditional,
  }
}

/** rest.BeforeUpdate. `denied` holds errors for fields that the user may not write. Throws 422. */
export function prepareForUpdate(
  kind: Kind,
  rules: UpdateRules,
  {
    object,
    old,
    scope,
    warn,
    denied,
  }: {
    readonly object: KubeObject
    readonly old: KubeObject
    readonly scope: StrategyScope
    readonly warn: (text: string) => void
    readonly denied: readonly FieldError[]
  },
): void {
  const before = old.metadata
  restore(object.metadata, before, 'generation')
  const context = strategyContext(scope)
  const isChanged = (): boolean => !sameSpec(omitEmpty(object, kind.schema), old)
  const wasChanged = kind.strategy.countsDroppedFields && isChanged()
  dropGatedFields(scope.registry, kind, object, old)
  rules.prepare(object, old, context)
  const { metadata } = object
  metadata.uid ||= before.uid
  restore(metadata, before, 'creationTimestamp')
  if (before.deletionTimestamp) metadata.deletionTimestamp = before.deletionTimestamp
  if (before.deletionGracePeriodSeconds !== undefined) metadata.deletionGracePeriodSeconds ??= before.deletionGracePeriodSeconds
  if (kind.strategy.hasGeneration === true && !rules.uncounted && metadata.generation === before.generation && (wasChanged || isChanged()))
    metadata.generation = (before.generation ?? 0) + 1
  const change = validateObjectMetaUpdate(metadata, before)
  const again = rules.revalidatesMetadata ?? 'change'
  throwIfInvalid(kind, metadata.name, scope, () => [
    ...validateObjectMeta(metadata, { namespaced: kind.namespaced, nameRule: 'path-segment' }),
    ...change,
    ...denied,
    ...(again === 'change' || again === 'both' ? change : []),
    ...(again === 'all' || again === 'both' ? validateMetadata(kind, object, context) : []),
    ...rules.validate(object, old, warn, context),
  ])
  kind.strategy.finishWrite?.(object)
  for (const text of rules.warnings?.(object, old, context) ?? []) warn(warningAs(scope.registry.kubernetesVersion, text))
}

function throwIfInvalid(kind: Kind, name: string, { registry }: StrategyScope, validate: () => readonly FieldError[]): void {
  const errors = validateAs(registry.kubernetesVersion, kind.kind, () => reportedErrors(validate()))
  if (errors.length > 0)
    throw invalidObject(
      kind,
      name ?? '',
      errors.map((error) => withNamedStringEscaped(error, kind.schema)),
    )
}

function restore<K extends 'generation' | 'creationTimestamp'>(
  metadata: KubeObject['metadata'],
  before: KubeObject['metadata'],
  name: K,
): void {
  const value = before[name]
  if (value === undefined) delete metadata[name]
  else metadata[name] = value
}

function hasStatus(kind: Kind): boolean {
  return kind.subresources.some(({ name }) => name === 'status')
}

function keepStatus(object: KubeObject, old: KubeObject): void {
  if (old.status === undefined) delete object.status
  else object.status = cloneJson(old.status)
}

function keepAllButStatus(object: KubeObject, old: KubeObject): void {
  for (const name of Object.keys(object)) if (name !== 'metadata' && name !== 'status' && !(name in old)) delete object[name]
  for (const [name, value] of Object.entries(old)) if (name !== 'metadata' && name !== 'status') object[name] = cloneJson(value)
}
