/** Accepts the models of @kubernetes/client-node, which differ from the API's JSON in the names of some fields. */
import { isRecord } from '../../../base/records.js'

type Convert = (value: unknown) => unknown

const same: Convert = (value) => value
const mapRecord =
  (entry: (key: string, value: unknown) => [string, unknown]): Convert =>
  (value) =>
    isRecord(value) ? Object.fromEntries(Object.entries(value).map(([key, member]) => entry(key, member))) : value

/** Converts these members of an object. */
const members = (converters: Readonly<Record<string, Convert>>): Convert =>
  mapRecord((key, value) => [key, (Object.hasOwn(converters, key) && converters[key] ? converters[key] : same)(value)])
const eachItem =
  (convert: Convert): Convert =>
  (value) =>
    Array.isArray(value) ? value.map(convert) : value
const eachValue = (convert: Convert): Convert => mapRecord((key, value) => [key, convert(value)])

/** Reserved words get an underscore in a model, and dashes become underscores. */
const apiNameOf = (key: string): string =>
  key.startsWith('x_kubernetes_') ? key.replaceAll('_', '-') : key.replace(/^_(?=(from|default|enum|int)$)/, '')

/** A model that was read from the API has its unset fields as undefined. They must not replace a field under its API name. */
const renamed: Convert = (value) =>
  isRecord(value)
    ? Object.fromEntries(Object.entries(value).flatMap(([key, member]) => (member === undefined ? [] : [[apiNameOf(key), member]])))
    : value

const schema: Convert = (value) => subschemas(renamed(value))
const subschemas = members({
  properties: eachValue(schema),
  additionalProperties: schema,
  items: schema,
  not: schema,
  allOf: eachItem(schema),
  anyOf: eachItem(schema),
  oneOf: eachItem(schema),
})
const deviceFields = { attributes: eachValue(renamed), capacity: eachValue(members({ requestPolicy: renamed })) }

/** By group and kind. */
const specs = new Map<string, Convert>([
  ['/LimitRange', members({ limits: eachItem(renamed) })],
  ['networking.k8s.io/NetworkPolicy', members({ ingress: eachItem(renamed) })],
  ['resource.k8s.io/ResourceSlice', members({ devices: eachItem(members({ ...deviceFields, basic: members(deviceFields) })) })],
  [
    'apiextensions.k8s.io/CustomResourceDefinition',
    members({ versions: eachItem(members({ schema: members({ openAPIV3Schema: schema }) })) }),
  ],
])

/** Returns the object with the API's field names. The server would drop `_from`, and the NetworkPolicy would admit everyone. */
export function withApiNames<T extends { readonly apiVersion: string; readonly kind: string }>(object: T): T {
  const spec = specs.get(`${object.apiVersion.split('/').slice(0, -1).join()}/${object.kind}`)
  return spec ? (members({ spec })(object) as T) : object
}

/** The items of client-node's lists have no apiVersion or kind, but a class such as V1Pod or CoreV1Event. */
export function modelClassOf(object: unknown): { readonly group: string; readonly version: string; readonly kind: string } | undefined {
  const type = Object(object).constructor
  const [, group = '', version, kind] = /^([A-Za-z]*?)(V\d+(?:(?:alpha|beta)\d+)?)([A-Z]\w+)$/.exec(type?.name) ?? []
  if (!version || !kind || typeof type.getAttributeTypeMap !== 'function') return undefined
  return { group: group.toLowerCase(), version: version.toLowerCase(), kind }
}
