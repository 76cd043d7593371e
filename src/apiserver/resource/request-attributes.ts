/** What admission is told of a write beside its object: who asks, with which options, and where remarks go. */
import type { Attributes, OperationOptions } from '../admission/attributes.js'
import type { ApiCall } from '../pipeline/request.js'
import type { DeleteOptions } from './delete-options.js'

type OfRequest = Pick<Attributes, 'user' | 'warn' | 'options' | 'annotate' | 'caller' | 'companions'>

/** `kind` is that of the options; those of a patch are told as UpdateOptions. */
export function requestAttributes(call: ApiCall, kind: 'CreateOptions' | 'UpdateOptions'): OfRequest {
  return { ...common(call), options: () => ofQuery(kind, call.query) }
}

export function deletionAttributes(call: ApiCall, options: DeleteOptions): OfRequest {
  return { ...common(call), options: () => ofDeletion(options) }
}

function common(call: ApiCall): Omit<OfRequest, 'options'> {
  return { user: call.user, warn: warnTo(call), annotate: call.annotate, caller: call, companions: { compare: [], operations: [] } }
}

/** Warnings of a call, each once. */
export function warnTo({ warnings }: Pick<ApiCall, 'warnings'>): (text: string) => void {
  return (text) => {
    if (!warnings.includes(text)) warnings.push(text)
  }
}

const everything = ['All']

function ofQuery(kind: 'CreateOptions' | 'UpdateOptions', query: URLSearchParams): OperationOptions {
  const [manager, validation] = [query.get('fieldManager'), query.get('fieldValidation')]
  return {
    kind,
    apiVersion: 'meta.k8s.io/v1',
    ...(query.get('dryRun') ? { dryRun: everything } : {}),
    ...(manager ? { fieldManager: manager } : {}),
    ...(validation ? { fieldValidation: validation } : {}),
  }
}

function ofDeletion({ dryRun, gracePeriodSeconds, preconditions, orphanDependents, propagationPolicy }: DeleteOptions): OperationOptions {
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
