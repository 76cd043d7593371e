/** CustomResourceDefinitions for tests (`widgets.example.com` and variants), and helpers that wait until they are served. */
import type { Loose, ResourceHarness } from './resource-harness.js'

export const definitionsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

export interface DefinitionOptions {
  readonly plural?: string
  readonly kind?: string
  readonly group?: string
  readonly scope?: 'Namespaced' | 'Cluster'
  /** The properties of spec. */
  readonly spec?: Readonly<Record<string, unknown>>
  /** The whole schema, in place of `spec`. */
  readonly schema?: Readonly<Record<string, unknown>>
  /** Extra fields for spec.names, for version v1, and for the definition's spec, respectively. */
  readonly names?: Readonly<Record<string, unknown>>
  readonly version?: Readonly<Record<string, unknown>>
  readonly definition?: Readonly<Record<string, unknown>>
}

/** Returns an object schema with these properties. */
export const objectOf = (properties: Readonly<Record<string, unknown>>, more: Readonly<Record<string, unknown>> = {}) => ({
  type: 'object',
  properties,
  ...more,
})

/** Returns a definition with a single served and stored version, v1. */
export function definitionOf(options: DefinitionOptions = {}): Loose {
  const { plural = 'widgets', kind = 'Widget', group = 'example.com', scope = 'Cluster', spec = {}, names, version, definition } = options
  const schema =
    options.schema ?? objectOf({ spec: objectOf(spec), status: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } })
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope,
      names: { plural, kind, ...names },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema }, ...version }],
      ...definition,
    },
  }
}

/** Returns a condition's status: 'True', 'False', 'Unknown', or undefined if the condition is absent. */
export const conditionOf = ({ status }: Loose, type: string): string | undefined =>
  status?.conditions?.find((one: { readonly type: string }) => one.type === type)?.status

/** Polls `path` in virtual time until the response satisfies `wanted`. */
export async function eventually(harness: ResourceHarness, path: string, wanted: (body: Loose, code: number) => boolean): Promise<Loose> {
  for (let tries = 0; tries < 60; tries++) {
    const { body, code } = await harness.ask('GET', path)
    if (wanted(body, code)) return body
    await harness.pass(1_000)
  }
  throw new Error(`${path} did not become what was waited for`)
}

/** Creates a definition and waits until it is established. */
export async function define(harness: ResourceHarness, options: DefinitionOptions = {}): Promise<Loose> {
  const definition = definitionOf(options)
  await harness.must(201, 'POST', definitionsPath, definition)
  return eventually(harness, `${definitionsPath}/${definition.metadata.name}`, (body) => conditionOf(body, 'Established') === 'True')
}

export const widget = (name: string, spec?: unknown, more: Readonly<Record<string, unknown>> = {}): Loose => ({
  apiVersion: 'example.com/v1',
  kind: 'Widget',
  metadata: { name },
  ...(spec === undefined ? {} : { spec }),
  ...more,
})
