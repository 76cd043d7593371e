/** The Secrets that an operator creates from a SealedSecret, an ExternalSecret or a SopsSecret. */

import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isKind, itemsOf, valueAt } from '../objects.js'
import { placeholder } from './unknown-values.js'

/** A Secret that the operator will create. */
interface Target {
  readonly name: unknown
  /** Its keys, or none if they are unknown. An empty Secret later gets the keys that pods need. */
  readonly keys: readonly string[]
}

/** The annotations that a Secret inherits from its source object, so that both are applied in the same hook or sync wave. */
const orderAnnotation = /^(helm\.sh\/hook(-weight)?|argocd\.argoproj\.io\/(hook|sync-wave))$/

export function secretsMadeFrom(object: KubeObject): KubeObject[] {
  const { namespace } = object.metadata
  const annotations = Object.fromEntries(Object.entries(object.metadata.annotations ?? {}).filter(([key]) => orderAnnotation.test(key)))
  return targetsOf(object).flatMap(({ name, keys }) => {
    if (typeof name !== 'string' || !/^[a-z\d.-]+$/.test(name)) return []
    // A key such as `{{ .name }}` is a template, so the real keys are unknown.
    const known = keys.every((key) => /^[\w.-]+$/.test(key)) ? keys : []
    const data = Object.fromEntries(known.map((key) => [key, placeholder.base64]))
    return { apiVersion: 'v1', kind: 'Secret', metadata: { name, annotations, ...(namespace && { namespace }) }, data }
  })
}

const keysOf = (...maps: unknown[]): string[] => maps.filter(isRecord).flatMap(Object.keys)
const listAt = (value: unknown, field: string): unknown[] => itemsOf(valueAt(value, field) as unknown[])

function targetsOf(object: KubeObject): Target[] {
  const { spec, metadata } = object
  if (isKind(object, 'external-secrets.io/ExternalSecret')) return externalTarget(object)
  if (isKind(object, 'isindir.github.com/SopsSecret'))
    return listAt(spec, 'secretTemplates').map((one) => ({
      name: valueAt(one, 'name'),
      keys: keysOf(valueAt(one, 'data'), valueAt(one, 'stringData')),
    }))
  if (!isKind(object, 'bitnami.com/SealedSecret')) return []
  const isPatch = keysOf(metadata.annotations, valueAt(spec, 'template', 'metadata', 'annotations')).includes(
    'sealedsecrets.bitnami.com/patch',
  )
  return [{ name: metadata.name, keys: isPatch ? [] : keysOf(valueAt(spec, 'encryptedData'), valueAt(spec, 'template', 'data')) }]
}

/**
 * Returns the Secret that an ExternalSecret creates, if any. It has the keys that `spec.data` fetches. If the target has a template, the
 * template's keys replace those, or are added to them if `mergePolicy` is Merge.
 */
function externalTarget({ spec, metadata }: KubeObject): Target[] {
  const target = valueAt(spec, 'target')
  const policy = valueAt(target, 'creationPolicy') ?? 'Owner'
  if (policy === 'None' || valueAt(target, 'manifest')) return []
  const template = valueAt(target, 'template')
  const templated = keysOf(valueAt(template, 'data'))
  const keepsFetched = templated.length === 0 || valueAt(template, 'mergePolicy') === 'Merge'
  const fetched = keepsFetched ? listAt(spec, 'data').map((one) => String(valueAt(one, 'secretKey'))) : []
  const hasUnknownKeys =
    policy !== 'Owner' || listAt(template, 'templateFrom').length > 0 || (keepsFetched && listAt(spec, 'dataFrom').length > 0)
  return [{ name: valueAt(target, 'name') || metadata.name, keys: hasUnknownKeys ? [] : [...templated, ...fetched] }]
}
