/** Returns the paths and definitions that custom resources add to the OpenAPI v2 document. */
import { Registry } from '../registry.js'
import { customDefinitions } from './custom.js'
import type { Json } from './definitions.js'
import { operationsOf } from './operations.js'
import { pathsOf } from './v2.js'
import type { OpenApiOptions } from './v3.js'

export function customOpenApiV2(all: Registry, options: OpenApiOptions): { readonly paths: Json; readonly definitions: Json } {
  const kinds = [...all.kinds()].filter(({ versions }) => versions !== undefined)
  const registry = new Registry(all.schemas, kinds, all.gates)
  const operations = registry.groupVersions().flatMap(({ group, version }) => operationsOf(registry, group, version))
  const definitions = customDefinitions(kinds, { ...options, version: 2 })
  return {
    paths: pathsOf(operations),
    definitions: Object.fromEntries([...definitions].map(([name, { definition }]) => [name, definition])),
  }
}
