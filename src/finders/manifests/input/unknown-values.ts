/** Handles values that are known only at deployment: those that SOPS has encrypted, and Flux's variables. */

import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isKind, valueAt } from '../objects.js'

export type IsUnknown = (text: string) => boolean

export const isEncrypted: IsUnknown = (text) => text.startsWith('ENC[AES256_GCM,data:')

/** Whether the text has a variable of Flux, such as `${name}` or `${name:=default}`. `$${name}` is an escape, and no variable. */
export const hasVariable: IsUnknown = (text) => /(?<!\$)\$\{[A-Za-z_]\w*[}:=/#%^,-]/.test(text)

/** The paths of the fields that accept any text, and whose value has no effect on a simulated pod. */
const freeText = /(^|\.)(annotations\..*|env\.\d+\.value|(args|command)\.\d+|image|nfs\.server)$/

/** What replaces an unknown value in a Secret or ConfigMap. Every type of Secret accepts it, including those that need JSON. */
export const placeholder = { text: '{}', base64: 'e30=' } as const

/**
 * Returns a copy of the object with placeholders for the unknown values of a Secret or ConfigMap. Returns undefined if any other unknown
 * value is outside the `freeText` fields, because it could change the result of the check.
 */
export function withKnownValues(object: KubeObject, isUnknown: IsUnknown): KubeObject | undefined {
  const copy = { ...object }
  if (isKind(object, 'Secret', 'ConfigMap'))
    for (const field of ['data', 'stringData', 'binaryData']) {
      const values = object[field]
      const isBase64 = field === (object.kind === 'Secret' ? 'data' : 'binaryData')
      const known = isBase64 ? placeholder.base64 : placeholder.text
      if (isRecord(values))
        copy[field] = Object.fromEntries(
          Object.entries(values).map(([key, one]) => [key, typeof one === 'string' && isUnknown(one) ? known : one]),
        )
    }
  if (isKind(object, 'Secret') && unknownFields(valueAt(object, 'type'), isUnknown).length > 0) delete copy['type']
  return unknownFields(copy, isUnknown).every((field) => freeText.test(field)) ? copy : undefined
}

/** The paths of the unknown values and keys, such as `.spec.containers.0.image`. */
export function unknownFields(value: unknown, isUnknown: IsUnknown, path = ''): string[] {
  if (typeof value === 'string') return isUnknown(value) ? [path] : []
  return Object.entries(value ?? {}).flatMap(([key, one]) => (isUnknown(key) ? path : unknownFields(one, isUnknown, `${path}.${key}`)))
}
