/** Builds the admission attributes that come from the request: user, options, warnings and audit annotations. */
import type { Attributes, OperationOptions } from '../admission/attributes.js'
import type { ApiCall } from '../pipeline/request.js'
import type { DeleteOptions } from './delete-options.js'

type RequestAttributes = Pick<Attributes, 'user' | 'warn' | 'options' | 'annotate' | 'caller' | 'companions'>

/** `kind` is the kind of the options object. Admission sees a patch's options as UpdateOptions. */
export function requestAttributes(call: ApiCall, kind: 'CreateOptions' | 'UpdateOptions'): RequestAttributes {
  return { ...common(call), options: () => optionsFromQuery(kind, call.query) }
}

export function deletionAttributes(call: ApiCall, options: DeleteOptions): RequestAttributes {
  return { ...common(call), options: () => optionsFromDelete(options) }
}

function common(call: ApiCall): Omit<RequestAttributes, 'options'> {
  return { user: call.user, warn: warnTo(call), annotate: call.annotate, caller: call, companions: { compare: [], operations: [] } }
}

/** Returns a function that adds a warning to the call. */
export function warnTo({ warnings }: Pick<ApiCall, 'warnings'>): (text: string) => void {
  return (text) => {
    warnings.add(text)
  }
}

const everything = ['All']

function optionsFromQuery(kind: 'CreateOptions' | 'UpdateOptions', query: URLSearchParams): OperationOptions {
  const manager = query.get('fieldManager')
  const validation = query.get('fieldValidation')
  return {
    kind,
    apiVersion: 'meta.k8s.io/v1',
    ...(query.get('dryRun') ? { dryRun: everything } : {}),
    ...(manager ? { fieldManager: manager } : {}),
    ...(validation ? { fieldValidation: validation } : {}),
  }
}

function optionsFromDelete({
  dryRun,
  gracePeriodSeconds,
  preconditions,
  orphanDependents,
  propagationPolicy,
}: DeleteOptions): OperationOptions {
  const { uid, resourceVersion } = preconditions
  const conditions = { ...(uid === undefined ? {} : { uid }), ...(resourceVersion === undefined ? {} : { resourceVersion }) }
  return {
    kind: 'DeleteOptions',
    apiVersion: 'meta.k8s.io/v1',
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(Object.keys(conditions).length > 0 ? { preconditions: conditions } : {}),
    ...(orphanDependents === undefined ? {} : { orphanDependents }),
    ...(propagationPolicy === undefined ? {} : { propagationPolicy }),
    ...(dryRun ? { dryRun: everything } : {}),
  }
}
