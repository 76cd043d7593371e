/** The admission and conversion webhooks of the generated requests. */
import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import { fieldsOf, payloadOf } from './request.js'

/** The validating webhook denies objects with this label, bindings to a node of this name, and evictions of a pod of this name. */
export const denied = 'c'
/** It denies the deletion of objects with this label. */
export const locked = 'locked'
/** The mutating webhook copies the label to this annotation. */
export const mark = 'seen'

export const webhookUrl = 'https://webhooks.example.com'

interface ReviewRequest {
  readonly uid: string
  readonly name: string
  readonly object: KubeObject | null
  readonly oldObject: KubeObject
  readonly objects: readonly KubeObject[]
  readonly desiredAPIVersion: string
}

function validate({ object, oldObject, name }: ReviewRequest): object {
  const isDenied = (): boolean => {
    if (!object) return fieldsOf(oldObject).app === locked
    if (object.kind === 'Binding') return (object['target'] as { name: string }).name === denied
    return (object.kind === 'Eviction' ? name : fieldsOf(object).app) === denied
  }
  return isDenied() ? { allowed: false, status: { code: 403 } } : { allowed: true }
}

function mutate({ object }: ReviewRequest): object {
  const value = { ...object?.metadata.annotations, [mark]: object?.metadata.labels?.['app'] ?? '' }
  return { allowed: true, patchType: 'JSONPatch', patch: btoa(JSON.stringify([{ op: 'add', path: '/metadata/annotations', value }])) }
}

function convert({ objects, desiredAPIVersion: apiVersion }: ReviewRequest): object {
  // For an apply, kube-apiserver also sends parts of an object, and expects metadata in return.
  const converted = objects.map((one) => ({
    ...one,
    apiVersion,
    metadata: one.metadata ?? {},
    spec: one['spec'] && { [payloadOf(apiVersion)]: fieldsOf(one).value },
  }))
  return { result: { status: 'Success' }, convertedObjects: converted }
}

const hooks: Readonly<Record<string, (request: ReviewRequest) => object>> = {
  '/validate': validate,
  '/mutate': mutate,
  '/convert': convert,
}

/** Returns the response to a review, or undefined if no webhook has this path. */
export function review(url: string, body: string): object | undefined {
  const hook = hooks[new URL(url, webhookUrl).pathname]
  if (!hook) return undefined
  const { request, ...type } = JSON.parse(body) as { request: ReviewRequest }
  return { ...type, response: { uid: request.uid, ...hook(request) } }
}
