/**
 * The scale subresource: an autoscaling/v1 Scale view of an object's replicas. Field ownership of the replicas is shared between the Scale
 * and its parent (registry/apps/deployment/storage/storage.go ScaleREST).
 */

import { cloneJson, put } from '../../../base/records.js'
import { allSteps } from '../../../base/steps.js'
import { decodeObject } from '../../api/codec/body.js'
import type { Kind } from '../../api/kind.js'
import { formatLabelQuery, labelSelectorQuery, labelsQuery } from '../../api/meta/labels.js'
import { apiVersionOf, type KubeObject, type LabelSelector } from '../../api/meta/object.js'
import { ApiError, badRequest, conflict, internalError, objectWasModified } from '../../api/meta/status.js'
import { parentManagedFields, type ReplicasPaths, scaleManagedFields } from '../../api/patch/scale-fields.js'
import { createdAgo, tablePrinterWithColumns } from '../../api/printers/cells.js'
import type { CustomResourceSubresourceScale } from '../../api/types/apiextensions-v1.js'
import type { Scale } from '../../api/types/autoscaling-v1.js'
import { valueAt } from '../../api/validation/apiextensions/custom-resource.js'
import { field, invalid, invalidObject } from '../../api/validation/field-path.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { readBody } from '../resource/body.js'
import { parseConfiguration, patcherOf, patchTypeOf } from '../resource/patch.js'
import { updateRules } from '../resource/prepare.js'
import { present } from '../resource/present.js'
import { checkName } from '../resource/put.js'
import { resourceOf } from '../resource/read.js'
import type { RequestScope } from '../resource/request-scope.js'
import { applyWrite, trackWrite } from '../resource/tracking.js'
import { updateObject } from '../resource/update.js'
import { parseWriteOptions, type WriteOptions } from '../resource/write-options.js'
import { serve } from '../watch-cache/stored-item.js'

const scaleGvk = { group: 'autoscaling', version: 'v1', kind: 'Scale' }
/** Stands for the replicas of a custom resource that has none, because a Scale cannot tell 0 from absent. Upstream uses the same value. */
const unsetReplicas = -(2 ** 31)

export async function scale(scope: RequestScope, call: ApiCall, target: ResourceTarget): Promise<HandlerResult> {
  switch (target.verb) {
    case 'get':
      return scaleResult(scope, existing(target.kind, present(target.kind, await scope.reader.get(target, call.query, call)).object))
    case 'update':
      return write(scope, call, target, scaleUpdate(scope, call, target))
    case 'patch':
      return write(scope, call, target, scalePatch(scope, call, target))
    default:
      throw badRequest(`${target.verb} is not a verb of scale`)
  }
}

/** Like scaleOf(), but throws 500 if a custom resource lacks its replicas field. */
function existing(kind: Kind, object: KubeObject): KubeObject {
  const scale = scaleOf(kind, object)
  if (customScaleOf(kind) && !('replicas' in (scale.spec as object)))
    throw internalError(`the spec replicas field "${specPathOf(kind)}" does not exist`)
  return scale
}

interface ScaleWrite {
  readonly options: WriteOptions
  /** Builds the new Scale, including managedFields, from the current one. */
  readonly make: (old: KubeObject) => KubeObject
}

async function write(scope: RequestScope, call: ApiCall, target: ResourceTarget, { options, make }: ScaleWrite): Promise<HandlerResult> {
  const { kind } = target
  const rules = updateRules(kind, '')
  const { served } = await updateObject(scope, {
    call,
    target,
    dryRun: options.dryRun,
    creates: false,
    rules: { ...rules, createsWhenAbsent: false },
    admitted: (object) => scaleOf(kind, object),
    accept: (object, { spec }) => {
      const { replicas = 0 } = (spec ?? {}) as { replicas?: number }
      setAt(object, stepsOf(specPathOf(kind)), replicas)
    },
    make: (old) => {
      if (!old) throw new ApiError(500, 'InternalError', 'a Scale needs an object')
      const current = scaleOf(kind, old)
      const isUnset = customScaleOf(kind) && !('replicas' in (current.spec as object))
      const wanted = make(isUnset ? { ...current, spec: { replicas: unsetReplicas } } : current)
      validateScale(target, wanted, old)
      return scaled(kind, old, wanted)
    },
  })
  return scaleResult(scope, scaleOf(kind, served.object))
}

function scaleUpdate(scope: RequestScope, call: ApiCall, target: ResourceTarget): ScaleWrite {
  const options = parseWriteOptions('UpdateOptions', call)
  const schema = schemaOf(scope)
  const decode = () => readBody(call, { gvk: scaleGvk, schema }, scope.registry, options.fieldValidation)
  checkName(decode(), target)
  return { options, make: (old) => tracked(scope, options, decode(), old) }
}

function scalePatch(scope: RequestScope, call: ApiCall, target: ResourceTarget): ScaleWrite {
  const type = patchTypeOf(call, false)
  const options = parseWriteOptions('PatchOptions', { query: call.query, headers: call.headers, apply: type === 'apply' })
  const bodyTarget = { gvk: scaleGvk, schema: schemaOf(scope) }
  const decode = (value: unknown): KubeObject => {
    const { object, warnings } = decodeObject(value, bodyTarget, scope.registry, options.fieldValidation)
    for (const text of warnings) call.warnings.add(text)
    checkName(object, target)
    return object
  }
  if (type === 'apply') {
    const configuration = parseConfiguration(call, options.fieldValidation)
    return {
      options,
      make: (old) => decode(allSteps(applyWrite(trackedBy(scope, options), { configuration, old, force: options.force })).object),
    }
  }
  const patched = patcherOf(call, type, { target: bodyTarget, registry: scope.registry, validation: options.fieldValidation })
  const make = (old: KubeObject): KubeObject => {
    const object = allSteps(patched(old))
    checkName(object, target)
    return tracked(scope, options, object, old)
  }
  return { options, make }
}

function tracked(scope: RequestScope, options: WriteOptions, object: KubeObject, old: KubeObject): KubeObject {
  return trackWrite(trackedBy(scope, options), object, old)
}

function trackedBy(scope: RequestScope, { fieldManager }: WriteOptions) {
  const kind = { ...scaleGvk, schema: schemaOf(scope), strategy: {}, subresources: [] }
  return { registry: scope.registry, kind, subresource: 'scale', manager: fieldManager, now: scope.context.clock.now() }
}

function validateScale({ kind, name }: ResourceTarget, wanted: KubeObject, old: KubeObject): void {
  const replicas = (wanted.spec as { replicas?: number } | undefined)?.replicas ?? 0
  // A custom resource's replicas are validated with the resource itself.
  if (replicas < 0 && !customScaleOf(kind))
    throw invalidObject(scaleGvk, name, [invalid(field('spec', 'replicas'), replicas, 'must be greater than or equal to 0')])
  const { resourceVersion, uid } = wanted.metadata
  if (uid && uid !== old.metadata.uid)
    throw conflict(
      { group: kind.group, resource: `${kind.plural}/scale` },
      name,
      `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${old.metadata.uid}`,
    )
  if (resourceVersion && resourceVersion !== old.metadata.resourceVersion) throw conflict(resourceOf(kind), name, objectWasModified)
}

/** Returns a copy of the parent with the Scale's replicas and field ownership. */
function scaled(kind: Kind, old: KubeObject, wanted: KubeObject): KubeObject {
  const object = cloneJson(old)
  const replicas = (wanted.spec as { replicas?: number } | undefined)?.replicas
  if (replicas === unsetReplicas && customScaleOf(kind)) throw badRequest(`the spec replicas field "${specPathOf(kind)}" cannot be empty`)
  setAt(object, stepsOf(specPathOf(kind)), replicas ?? 0)
  const managedFields = parentManagedFields({
    parent: old.metadata.managedFields,
    scale: wanted.metadata.managedFields,
    paths: replicasPaths(kind),
    apiVersion: apiVersionOf(kind),
  })
  if (managedFields) object.metadata.managedFields = managedFields
  else delete object.metadata.managedFields
  return object
}

function scaleOf(kind: Kind, object: KubeObject): KubeObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp, managedFields: records } = object.metadata
  const managedFields = scaleManagedFields(records, replicasPaths(kind))
  const { replicas, ...status } = customScaleOf(kind) ? customState(kind, object) : builtinState(kind, object)
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: {
      name,
      ...(namespace ? { namespace } : {}),
      uid,
      resourceVersion,
      creationTimestamp,
      ...(managedFields ? { managedFields } : {}),
    },
    spec: replicas === undefined ? {} : { replicas },
    status: { replicas: status.current, ...(status.selector ? { selector: status.selector } : {}) },
  }
}

/** The values that a Scale reports. `replicas` is undefined if the object does not set it. */
interface ScaleState {
  readonly replicas: number | undefined
  readonly current: number
  readonly selector: string
}

function builtinState(kind: Kind, { spec, status }: KubeObject): ScaleState {
  const { replicas, selector } = (spec ?? {}) as { replicas?: number; selector?: unknown }
  const current = (status as { replicas?: number } | undefined)?.replicas ?? 0
  return { replicas: replicas || undefined, current, selector: selectorText(kind, selector) }
}

/** Reads the fields at the CRD's scale paths. Throws 500 if one has the wrong type. */
function customState(kind: Kind, object: KubeObject): ScaleState {
  const { specReplicasPath = '', statusReplicasPath = '', labelSelectorPath } = customScaleOf(kind) ?? {}
  const read = (path: string, type: 'int64' | 'string'): unknown => {
    const found = valueAt(object, path, type)
    if ('wrong' in found) throw internalError(found.wrong)
    return found.value
  }
  return {
    replicas: read(specReplicasPath, 'int64') as number | undefined,
    current: (read(statusReplicasPath, 'int64') ?? 0) as number,
    selector: labelSelectorPath ? ((read(labelSelectorPath, 'string') ?? '') as string) : '',
  }
}

const customScaleOf = (kind: Kind): CustomResourceSubresourceScale | undefined => kind.versions?.scales.get(apiVersionOf(kind))
const specPathOf = (kind: Kind): string => customScaleOf(kind)?.specReplicasPath ?? '.spec.replicas'
const stepsOf = (path: string): string[] => path.replace(/^\./, '').split('.')

function setAt(object: Record<string, unknown>, [name = '', ...rest]: readonly string[], value: unknown): void {
  if (rest.length === 0) put(object, name, value)
  else setAt((object[name] ??= {}) as Record<string, unknown>, rest, value)
}

function selectorText({ plural }: Kind, selector: unknown): string {
  if (plural === 'replicationcontrollers') return formatLabelQuery(labelsQuery((selector ?? {}) as Record<string, string>))
  return formatLabelQuery(labelSelectorQuery(selector as LabelSelector | undefined))
}

function replicasPaths(kind: Kind): ReplicasPaths {
  if (!kind.versions) return { [apiVersionOf(kind)]: ['spec', 'replicas'] }
  return Object.fromEntries([...kind.versions.scales].map(([version, { specReplicasPath }]) => [version, stepsOf(specReplicasPath)]))
}

function schemaOf(scope: RequestScope) {
  const schema = scope.registry.schemaOf(scaleGvk)
  if (!schema) throw new ApiError(404, 'NotFound', 'the server could not find the requested resource', {})
  return schema
}

/** Responds with the Scale, without managedFields, which only the parent shows. */
function scaleResult(scope: RequestScope, { metadata: { managedFields: _records, ...metadata }, ...scale }: KubeObject): HandlerResult {
  const object = { ...scale, metadata } as KubeObject
  return { type: 'object', code: 200, served: serve(object, schemaOf(scope)), columns: scaleColumns }
}

const scaleColumns = tablePrinterWithColumns(
  [
    ['Desired', 'integer'],
    ['Available', 'integer'],
    ['Age', 'string'],
  ],
  (object: Scale, now) => {
    const { spec, status } = object
    return [object.metadata.name, spec?.replicas ?? 0, status?.replicas ?? 0, createdAgo(object, now)]
  },
)
