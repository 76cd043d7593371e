/** Builds the OpenAPI v2 (Swagger 2.0) document of a registry, which /openapi/v2 serves as JSON. gnostic.ts encodes it as protobuf. */
import type { Registry } from '../registry.js'
import { customDefinitions } from './custom.js'
import { closure, type Dialect, infoOf, type Json, objectDefinition, reference, scalarDefinition } from './definitions.js'
import { groupOperation, type Operation, operationsOf, plainOperations } from './operations.js'
import type { Parameter } from './parameters.js'
import { namesIn, type OpenApiOptions, ownParameters, pathItems, statusTexts } from './v3.js'

/** GET /openapi/v2. Parameters are inlined, whereas upstream references a shared list. */
export function openApiV2(registry: Registry, options: OpenApiOptions): Json {
  const dialect: Dialect = { ...options, ...registry.gates, version: 2 }
  const operations = [
    ...plainOperations,
    ...registry
      .groups()
      .flatMap(({ group, versions }) => [groupOperation(group), ...versions.flatMap((version) => operationsOf(registry, group, version))]),
  ]
  const custom = customDefinitions(registry.kinds(), dialect)
  const find = (name: string) => registry.schemas.find(name)
  const refersTo = (name: string) => custom.get(name)?.refersTo ?? []
  const definitions: Record<string, Json> = {}
  for (const name of closure(namesIn(operations), find, refersTo)) {
    const schema = find(name)
    const definition = custom.get(name)?.definition ?? scalarDefinition(name, dialect) ?? (schema && objectDefinition(schema, dialect))
    if (definition) definitions[name] = definition
  }
  return {
    swagger: '2.0',
    info: infoOf(registry.kubernetesVersion),
    paths: pathsOf(operations),
    definitions,
    securityDefinitions: {
      BearerToken: { description: 'Bearer Token authentication', type: 'apiKey', name: 'authorization', in: 'header' },
    },
    security: [{ BearerToken: [] }],
  }
}

/** Builds the document's `paths` object. */
export const pathsOf = (operations: readonly Operation[]): Json => pathItems(operations, operationObject, parameterObject)

function parameterObject({ name, in: where, type, description }: Parameter): Json {
  return { uniqueItems: true, type, description, name, in: where, ...(where === 'path' ? { required: true } : {}) }
}

function operationObject(operation: Operation, shared: readonly Parameter[]): Json {
  const { body } = operation
  const parameters: Json[] = ownParameters(operation, shared).map(parameterObject)
  if (body)
    parameters.unshift({ name: 'body', in: 'body', ...(body.required ? { required: true } : {}), schema: reference(body.definition, 2) })
  const responses: Record<string, Json> = {}
  for (const { code, definition } of operation.responses)
    responses[code] = { description: statusTexts[code], schema: definition ? reference(definition, 2) : { type: 'string' } }
  responses['401'] = { description: statusTexts['401'] }
  return {
    description: operation.description,
    ...(body || operation.action
      ? { consumes: body?.types ?? ['*/*'] }
      : operation.responses[0]?.definition
        ? { consumes: operation.produces }
        : {}),
    produces: operation.produces,
    schemes: ['https'],
    tags: [operation.tag],
    operationId: operation.id,
    ...(parameters.length ? { parameters } : {}),
    responses,
    ...(operation.action ? { 'x-kubernetes-action': operation.action } : {}),
    ...(operation.gvk ? { 'x-kubernetes-group-version-kind': operation.gvk } : {}),
  }
}
