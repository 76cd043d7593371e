/** Derives OpenAPI definitions from Kubernetes' Go types and their markers, for a release whose published OpenAPI is not at hand. */
import { join } from 'node:path'
import { goFolder, packageText, readGoPackage } from './go-structs.mjs'

const scalars = {
  string: { type: 'string' },
  bool: { type: 'boolean' },
  int: { type: 'integer', format: 'int32' },
  int32: { type: 'integer', format: 'int32' },
  int64: { type: 'integer', format: 'int64' },
  float64: { type: 'number' },
  '[]byte': { type: 'string', format: 'byte' },
  'k8s.io/apimachinery/pkg/types#UID': { type: 'string' },
}
const zeros = { string: '', boolean: false, integer: 0, number: 0 }
/** Types with their own JSON encoding. They have no fields and no default. */
const opaque = /\.(Time|MicroTime|Quantity|IntOrString|RawExtension|FieldsV1|Patch|JSON|JSONSchemaPropsOr\w+)$/

const valuesOf = (markers, name) => markers.filter(([key]) => key === name).map(([, value]) => value)
const has = (markers, name) => valuesOf(markers, name).length > 0
const nameOf = (folder, type) => `io.k8s.${folder.replaceAll('/', '.')}.${type}`

class Deriver {
  definitions = {}
  #packages = new Map()

  /** `published` has the definitions of another release, from which those of the opaque types and the kinds of known types are taken. */
  constructor(root, published) {
    this.root = root
    this.published = published
  }

  typesOf(folder) {
    if (!this.#packages.has(folder)) this.#packages.set(folder, readGoPackage(this.root, folder))
    return this.#packages.get(folder)
  }

  /** Defines a struct and all that it refers to. */
  define(folder, type) {
    const name = nameOf(folder, type)
    if (this.definitions[name]) return
    this.definitions[name] = opaque.test(name) ? this.published[name] : { type: 'object' }
    if (opaque.test(name)) return
    const { markers = [] } = this.typesOf(folder).get(type)
    const fields = this.#fieldsOf(folder, type)
    const isRequired = (field) => has(field.markers, 'required') || !(has(field.markers, 'optional') || field.omitempty)
    Object.assign(this.definitions[name], {
      properties: fields.length > 0 ? Object.fromEntries(fields.map((field) => [field.json, this.#propertyOf(field)])) : undefined,
      required: fields.filter(isRequired).map(({ json }) => json),
      'x-kubernetes-map-type': valuesOf(markers, 'structType')[0],
      'x-kubernetes-unions': this.published[name]?.['x-kubernetes-unions'] ?? unionsOf(markers, fields),
      'x-kubernetes-group-version-kind': this.published[name]?.['x-kubernetes-group-version-kind'] ?? this.#kindsOf(folder, type, fields),
    })
  }

  #kindsOf(folder, kind, fields) {
    if (!fields.some(({ json }) => json === 'apiVersion') || !fields.some(({ json }) => json === 'metadata')) return undefined
    const [, group] = /GroupName = "(.*)"/.exec(packageText(join(this.root, folder)))
    return [{ group, version: folder.split('/').at(-1), kind }]
  }

  #locate(type, here) {
    const [path, name] = type.includes('#') ? type.split('#') : [here, type]
    return [path.replace(/^k8s\.io\//, ''), name]
  }

  #fieldsOf(folder, type) {
    const { fields, alias } = this.typesOf(folder).get(type)
    if (alias) return this.#fieldsOf(...this.#locate(alias, folder))
    return fields.flatMap((field) =>
      field.inline ? this.#fieldsOf(...this.#locate(field.type.replace('*', ''), folder)) : { ...field, folder },
    )
  }

  #schemaOf(given, here) {
    const type = given.replace(/^\*/, '')
    if (scalars[type]) return scalars[type]
    if (type.startsWith('[]')) return { type: 'array', items: this.#schemaOf(type.slice(2), here) }
    if (type.startsWith('map[')) return { type: 'object', additionalProperties: this.#schemaOf(type.slice(type.indexOf(']') + 1), here) }
    const [folder, name] = this.#locate(type, here)
    const { alias } = opaque.test(`.${name}`) ? {} : this.typesOf(folder).get(name)
    if (alias) return this.#schemaOf(alias, folder)
    this.define(folder, name)
    return { $ref: `#/definitions/${nameOf(folder, name)}` }
  }

  #propertyOf(field) {
    const first = (name) => valuesOf(field.markers, name)[0]
    const schema = this.#schemaOf(field.type, field.folder)
    return {
      ...schema,
      default: this.#defaultOf(field, schema),
      'x-kubernetes-list-type': first('listType'),
      'x-kubernetes-list-map-keys': first('listMapKey') && valuesOf(field.markers, 'listMapKey'),
      'x-kubernetes-map-type': first('mapType') ?? first('structType'),
      'x-kubernetes-patch-strategy': first('patchStrategy'),
      'x-kubernetes-patch-merge-key': first('patchMergeKey'),
    }
  }

  #defaultOf({ markers, type, omitempty, folder }, schema) {
    const [given] = valuesOf(markers, 'default')
    const constant = /^ref\((\w+)\)$/.exec(given)?.[1]
    if (constant) return new RegExp(`^\\s*(?:const )?${constant}\\b.*= "(.*)"`, 'm').exec(packageText(join(this.root, folder)))[1]
    if (given) return JSON.parse(given)
    if (type.startsWith('*')) return undefined
    if (schema.$ref) return opaque.test(schema.$ref) ? undefined : {}
    return omitempty || schema.format === 'byte' ? undefined : zeros[schema.type]
  }
}

function unionsOf(markers, fields) {
  if (!has(markers, 'union')) return undefined
  const discriminator = fields.find((field) => has(field.markers, 'unionDiscriminator'))?.json
  const members = fields.map(({ json }) => json).filter((json) => json !== discriminator)
  const names = members.sort().map((json) => [json, json[0].toUpperCase() + json.slice(1)])
  return [{ discriminator, 'fields-to-discriminateBy': Object.fromEntries(names) }]
}

/**
 * Returns the definitions of `published` that the Go types under `root` still have, and those of every kind in their packages and in
 * `morePackages`. `root` contains k8s.io's modules.
 */
export function deriveDefinitions(root, published, morePackages = []) {
  const deriver = new Deriver(root, published)
  const packages = new Set(Object.keys(published).map((name) => name.slice(0, name.lastIndexOf('.'))))
  for (const folder of [...packages, ...morePackages].flatMap((pkg) => goFolder(pkg) ?? [])) {
    const types = deriver.typesOf(folder)
    const isResource = (type) => types.get(`${type}List`)?.fields?.some(({ json }) => json === 'items')
    for (const type of types.keys()) {
      const isNew = folder.startsWith('api/') && /\/v\d+$/.test(folder) && (isResource(type) || isResource(type.replace(/List$/, '')))
      if (published[nameOf(folder, type)] || isNew) deriver.define(folder, type)
    }
  }
  return deriver.definitions
}
