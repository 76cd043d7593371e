/** Parses DeleteOptions from the body, or from the query if there is no body, and validates them (ValidateDeleteOptions). */

import { minorOf } from '../../../base/kubernetes-version.js'
import { UndecodableBody } from '../../api/codec/body.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import type { KubeObject } from '../../api/meta/object.js'
import { badRequest } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { type FieldError, field, invalid, invalidObject, notSupported } from '../../api/validation/field-path.js'
import type { ApiCall } from '../pipeline/request.js'
import { readBody } from './body.js'
import { booleanParameter, integerParameter } from './list-options.js'
import { dryRunErrors } from './write-options.js'

type Propagation = 'Orphan' | 'Background' | 'Foreground'

export interface DeleteOptions {
  readonly gracePeriodSeconds: number | bigint | undefined
  readonly preconditions: { readonly uid: string | undefined; readonly resourceVersion: string | undefined }
  readonly propagationPolicy: Propagation | undefined
  readonly orphanDependents: boolean | undefined
  readonly dryRun: boolean
  /** Requests an unsafe delete. */
  readonly ignoresReadErrors?: boolean
  /** A further precondition of the API server's own, which throws if the object must stay. */
  readonly check?: (object: KubeObject) => void
}

export const unsafeOption = 'ignoreStoreReadErrorWithClusterBreakingPotential'

export const noDeleteOptions: DeleteOptions = {
  gracePeriodSeconds: undefined,
  preconditions: { uid: undefined, resourceVersion: undefined },
  propagationPolicy: undefined,
  orphanDependents: undefined,
  dryRun: false,
}

const gvk = { group: 'meta.k8s.io', version: 'v1', kind: 'DeleteOptions' }

interface RawDeleteOptions {
  readonly gracePeriodSeconds?: number | bigint
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string }
  readonly propagationPolicy?: string
  readonly orphanDependents?: boolean
  readonly dryRun?: readonly string[]
  readonly [unsafeOption]?: boolean | undefined
}

/** Throws ApiError 400 or 422. */
export function parseDeleteOptions(call: ApiCall, registry: Registry): DeleteOptions {
  const raw = call.body.length > 0 ? fromBody(call, registry) : fromQuery(call.query)
  return validateDeleteOptions(raw, registry.gates)
}

/** Validates decoded options, such as those in an Eviction. Throws ApiError 422. */
export function validateDeleteOptions(raw: RawDeleteOptions, gates: Gates): DeleteOptions {
  const errors: FieldError[] = []
  const { propagationPolicy, orphanDependents, dryRun = [] } = raw
  if (propagationPolicy !== undefined && orphanDependents !== undefined)
    errors.push(invalid(field('propagationPolicy'), propagationPolicy, 'orphanDependents and deletionPropagation cannot be both set'))
  if (propagationPolicy !== undefined && !isPropagation(propagationPolicy))
    errors.push(notSupported(field('propagationPolicy'), propagationPolicy, ['Foreground', 'Background', 'Orphan', 'nil']))
  errors.push(...dryRunErrors(dryRun))
  const ignoresReadErrors = raw[unsafeOption] === true && isGateOn('AllowUnsafeMalformedObjectDeletion', gates)
  if (ignoresReadErrors) errors.push(...unsafeOptionErrors(raw, gates))
  if (errors.length > 0) throw invalidObject({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', errors)
  return {
    gracePeriodSeconds: raw.gracePeriodSeconds,
    preconditions: { uid: raw.preconditions?.uid, resourceVersion: raw.preconditions?.resourceVersion },
    propagationPolicy: propagationPolicy as Propagation | undefined,
    orphanDependents,
    dryRun: dryRun.some((value) => value !== ''),
    ignoresReadErrors,
  }
}

function unsafeOptionErrors(raw: RawDeleteOptions, { kubernetesVersion }: Gates): FieldError[] {
  const others = (['propagationPolicy', 'orphanDependents', 'gracePeriodSeconds', 'preconditions'] as const).filter(
    (name) => raw[name] !== undefined,
  )
  const dryRun = raw.dryRun?.length && minorOf(kubernetesVersion) < 37 ? ['dryRun'] : []
  return [...dryRun, ...others].map((name) => invalid(field(unsafeOption), true, `cannot be set together with .${name}`))
}

function fromBody(call: ApiCall, registry: Registry): RawDeleteOptions {
  const schema = registry.schemaOf(gvk) ?? registry.schemaOf({ group: '', version: 'v1', kind: 'DeleteOptions' })
  if (!schema) throw badRequest('DeleteOptions are not known')
  try {
    return readBody<RawDeleteOptions>(call, { gvk, schema, anyGroupVersion: true }, registry, 'Ignore')
  } catch (error) {
    throw error instanceof UndecodableBody ? badRequest(error.why) : error
  }
}

function fromQuery(query: URLSearchParams): RawDeleteOptions {
  const policy = query.get('propagationPolicy')
  const gracePeriodSeconds = integerParameter(query, 'gracePeriodSeconds')
  const orphanDependents = booleanParameter(query, 'orphanDependents')
  const uid = query.get('uid')
  const resourceVersion = query.get('resourceVersion')
  return {
    ...(uid || resourceVersion ? { preconditions: { ...(uid ? { uid } : {}), ...(resourceVersion ? { resourceVersion } : {}) } } : {}),
    [unsafeOption]: booleanParameter(query, unsafeOption),
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(policy === null || policy === '' ? {} : { propagationPolicy: policy }),
    ...(orphanDependents === undefined ? {} : { orphanDependents }),
    dryRun: query.getAll('dryRun'),
  }
}

function isPropagation(text: string): text is Propagation {
  return text === 'Orphan' || text === 'Background' || text === 'Foreground'
}
