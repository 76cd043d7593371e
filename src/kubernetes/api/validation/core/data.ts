/** Validates ConfigMaps and Secrets: keys, total size, the keys that each Secret type requires, and `immutable`. */

import { textOfBase64 } from '../../../../base/bytes.js'
import { getOwn, isRecord } from '../../../../base/records.js'
import { exact } from '../../codec/exact-json.js'
import { JsonSyntaxError, parseJson } from '../../codec/json-text.js'
import type { ConfigMap, Secret } from '../../types/core-v1.js'
import { entriesOf, immutable, same, validateFullMetadata, validateKubeFinalizers, validateString } from '../checks.js'
import { errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, required, tooLong } from '../field-path.js'
import { byteLength, isConfigMapKey } from '../names.js'

const bytesMax = 1024 * 1024
type Data = Readonly<Record<string, string>> | undefined

/** Returns the number of bytes that base64 text decodes to. */
const decodedLength = (text: string): number => Math.floor((text.replace(/[=\s]+/g, '').length * 3) / 4)
const validateKeys = (data: Data, path: FieldPath): FieldError[] =>
  errorsOf(entriesOf(data), ([key]) => validateString(key, path.key(key), isConfigMapKey))
const total = (data: Data, length: (text: string) => number): number =>
  Object.values(data ?? {}).reduce((sum, text) => sum + length(text), 0)

export const validateConfigMap = (object: ConfigMap): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateConfigMapData(object),
]

function validateConfigMapData({ data, binaryData }: ConfigMap): FieldError[] {
  const errors = errorsOf(entriesOf(data), ([key]) => {
    const at = field('data').key(key)
    return [
      ...validateString(key, at, isConfigMapKey),
      ...(getOwn(binaryData, key) === undefined ? [] : [invalid(at, key, 'duplicate of key present in binaryData')]),
    ]
  })
  errors.push(...validateKeys(binaryData, field('binaryData')))
  return total(data, byteLength) + total(binaryData, decodedLength) > bytesMax ? [...errors, tooLong(field(''), bytesMax)] : errors
}

export function validateConfigMapUpdate(object: ConfigMap, old: ConfigMap): FieldError[] {
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateImmutableData(object, old, ['data', 'binaryData']),
    ...validateFullMetadata(object.metadata, { namespaced: true }),
    ...validateConfigMapData(object),
  ]
}

/** Once `immutable` is true, neither it nor the data may change. */
function validateImmutableData<T extends ConfigMap | Secret>(object: T, old: T, fields: readonly (keyof T & string)[]): FieldError[] {
  if (old.immutable !== true) return []
  const text = 'field is immutable when `immutable` is set'
  return [
    ...(object.immutable === true ? [] : [forbiddenField(field('immutable'), text)]),
    ...fields.filter((name) => !same(object[name], old[name])).map((name) => forbiddenField(field(name), text)),
  ]
}

export const validateSecret = (object: Secret): FieldError[] => [...validateKubeFinalizers(object.metadata), ...validateSecretData(object)]

export function validateSecretUpdate(object: Secret, old: Secret): FieldError[] {
  return [
    ...validateKubeFinalizers(object.metadata),
    ...immutable(object.type ?? '', old.type ?? '', field('type')),
    ...validateImmutableData(object, old, ['data']),
    ...validateFullMetadata(object.metadata, { namespaced: true }),
    ...validateSecretData(object),
  ]
}

const accountName = 'kubernetes.io/service-account.name'
const dataPath = field('data')

function validateSecretData(object: Secret): FieldError[] {
  const { data, type } = object
  const errors = validateKeys(data, dataPath)
  if (total(data, decodedLength) > bytesMax) errors.push(tooLong(dataPath, bytesMax))
  const missing = (...names: readonly string[]): FieldError[] =>
    names.filter((name) => data?.[name] === undefined).map((name) => required(dataPath.key(name)))
  switch (type) {
    case 'kubernetes.io/service-account-token':
      if (!object.metadata.annotations?.[accountName]) errors.push(required(field('metadata', 'annotations').key(accountName)))
      return errors
    case 'kubernetes.io/dockercfg':
      return [...errors, ...missing('.dockercfg'), ...validateJsonObject(data, '.dockercfg')]
    case 'kubernetes.io/dockerconfigjson':
      return [...errors, ...missing('.dockerconfigjson'), ...validateJsonObject(data, '.dockerconfigjson')]
    case 'kubernetes.io/basic-auth': {
      const both = missing('username', 'password')
      return both.length === 2 ? [...errors, ...both] : errors
    }
    case 'kubernetes.io/ssh-auth':
      return data?.['ssh-privatekey'] ? errors : [...errors, required(dataPath.key('ssh-privatekey'))]
    case 'kubernetes.io/tls':
      return [...errors, ...missing('tls.crt', 'tls.key')]
    default:
      return errors
  }
}

function validateJsonObject(data: Data, key: string): FieldError[] {
  const text = data?.[key]
  if (text === undefined) return []
  const message = jsonError(textOfBase64(text))
  return message === undefined ? [] : [invalid(dataPath.key(key), '<secret contents redacted>', message)]
}

/** Returns Go's error message for text that is not a JSON object. */
function jsonError(text: string): string | undefined {
  try {
    const value = exact(parseJson(text).value)
    if (value === null || isRecord(value)) return undefined
    const kind = Array.isArray(value) ? 'array' : typeof value === 'boolean' ? 'bool' : typeof value
    return `json: cannot unmarshal ${kind} into Go value of type map[string]interface {}`
  } catch (error) {
    if (error instanceof JsonSyntaxError) return error.message
    throw error
  }
}
