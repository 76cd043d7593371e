/** Secrets are masked here, so their values do not reach the page until it asks for them. */

import { CodedError } from '../../../../base/errors.js'
import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import type { Secret } from '../../../../kubernetes/api/types/core-v1.js'

type Values = Readonly<Record<string, string>>

const hidden = '(hidden)'

const asSecret = (object: Unstructured): Secret | undefined =>
  object.apiVersion === 'v1' && object.kind === 'Secret' ? (object as Secret) : undefined

const mapValues = (values: Values, change: (value: string, key: string) => string): Values =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [key, change(value, key)]))

const mask = (values: Values, before: Values = {}): Values =>
  mapValues(values, (value, key) => (before[key] === value ? hidden : '(hidden, changed)'))

/** All annotations are masked too, because kubectl and other tools copy the manifest into one. Values that differ from `before` are marked. */
export function masked(object: Unstructured, before = object): Unstructured {
  const secret = asSecret(object)
  if (!secret) return object
  const { annotations } = secret.metadata
  return {
    ...object,
    metadata: { ...object.metadata, ...(annotations && { annotations: mask(annotations, before.metadata.annotations) }) },
    ...(secret.data && { data: mask(secret.data, asSecret(before)?.data) }),
  }
}

export function secretValues(object: Unstructured, reveal: boolean): Values | undefined {
  const secret = asSecret(object)
  return secret && mapValues(secret.data ?? {}, (value) => (reveal ? Buffer.from(value, 'base64').toString() : hidden))
}

/** Renaming a masked key would otherwise store the placeholder. */
export function rejectPlaceholders(object: Unstructured): void {
  const secret = asSecret(object)
  for (const values of [secret?.data, secret?.stringData, secret?.metadata.annotations])
    for (const [key, value] of Object.entries(values ?? {}))
      if (value === hidden) throw new CodedError('BadRequest', `"${key}" is a new key and needs a value in place of ${hidden}`)
}
