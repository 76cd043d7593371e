/**
 * Builds and encodes all OpenAPI documents of a registry. This takes about a second of CPU, so it must not run on the thread that serves
 * requests.
 */
import { exactJson } from '../codec/exact-json.js'
import { Registry } from '../registry.js'
import { customOpenApiV2 } from './custom-v2.js'
import { type Descriptions, type Json, parseDescriptions } from './definitions.js'
import { encodeGnosticV2 } from './gnostic.js'
import { openApiV2 } from './v2.js'
import { openApiV3, openApiV3Names } from './v3.js'

export interface CompiledOpenApi {
  /** /openapi/v2, as JSON and as gnostic's protobuf. */
  readonly v2: { readonly json: Uint8Array; readonly protobuf: Uint8Array }
  /** /openapi/v3/<path>, by path: 'api', 'apis', 'api/v1', 'apis/apps/v1', 'version', ... */
  readonly v3: readonly (readonly [path: string, json: Uint8Array])[]
  /** The descriptions of the shared types that custom resource documents refer to. */
  readonly descriptions: Descriptions
}

/** The OpenAPI documents of an aggregated API server. */
export interface OtherDocuments {
  readonly v2?: { readonly paths: Json; readonly definitions: Json }
  readonly v3: readonly (readonly [path: string, json: Uint8Array])[]
}

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const encode = (document: unknown): Uint8Array => encoder.encode(exactJson(document))
const isShared = (name: string): boolean =>
  /^io\.k8s\.(?:apimachinery\.|api\.autoscaling\.v1\.Scale|api\.core\.v1\.Pod(?:List)?$)/.test(name)

/** Builds the documents of the built-in kinds. `descriptions` is the input of parseDescriptions(). */
export function compileOpenApi(all: Registry, descriptions: string): CompiledOpenApi {
  const registry = new Registry(
    all.schemas,
    [...all.kinds()].filter(({ versions }) => versions === undefined),
    all.gates,
  )
  const options = { descriptions: parseDescriptions(descriptions) }
  const v2 = openApiV2(registry, options)
  return {
    v2: { json: encode(v2), protobuf: encodeGnosticV2(v2) },
    v3: openApiV3Names(registry).map((path) => [path, encode(openApiV3(registry, path, options))]),
    descriptions: new Map([...options.descriptions].filter(([name]) => isShared(name))),
  }
}

/**
 * Adds custom resources and aggregated APIs to the built-in documents. The v3 documents are cheap and built at once. The v2 document is
 * built on demand.
 */
export function withCustomResources(
  base: CompiledOpenApi,
  registry: Registry,
  others: readonly OtherDocuments[] = [],
): Pick<CompiledOpenApi, 'v3'> & { readonly v2: () => CompiledOpenApi['v2'] } {
  const options = { descriptions: base.descriptions }
  const custom = [...registry.kinds()].filter(({ versions }) => versions !== undefined)
  if (custom.length === 0 && others.length === 0) return { v3: base.v3, v2: () => base.v2 }
  const paths = new Set(custom.flatMap(({ group, version }) => [`apis/${group}`, `apis/${group}/${version}`]))
  const own = [...paths].map((path) => [path, encode(openApiV3(registry, path, options))] as const)
  const v3 = new Map([...base.v3, ...own, ...others.flatMap((other) => other.v3)])
  const more = others.flatMap((other) => other.v2 ?? [])
  return {
    v3: [...v3].sort(([a], [b]) => (a < b ? -1 : 1)),
    v2: () => [customOpenApiV2(registry, options), ...more].reduce(appendToV2, base.v2),
  }
}

/** Splices paths and definitions into the encoded v2 document, which is too large to rebuild. */
function appendToV2(
  { json, protobuf }: CompiledOpenApi['v2'],
  more: { readonly paths: Json; readonly definitions: Json },
): CompiledOpenApi['v2'] {
  let text = decoder.decode(json)
  // Skips definitions that the document already has, such as ObjectMeta.
  const definitions = Object.fromEntries(Object.entries(more.definitions).filter(([name]) => !text.includes(`"${name}":{`)))
  const parts = { paths: more.paths, definitions }
  for (const name of ['paths', 'definitions'] as const) {
    const opening = `"${name}":{`
    const at = text.indexOf(opening) + opening.length
    const members = exactJson(parts[name]).slice(1, -1)
    if (members !== '') text = `${text.slice(0, at)}${members},${text.slice(at)}`
  }
  // Concatenating two protobuf messages merges them.
  const addition = encodeGnosticV2({ ...parts, info: {} })
  const both = new Uint8Array(protobuf.length + addition.length)
  both.set(protobuf)
  both.set(addition, protobuf.length)
  return { json: encoder.encode(text), protobuf: both }
}
