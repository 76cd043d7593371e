/**
 * Builds one Kind for each version of a CustomResourceDefinition, in the same form as built-in kinds (apiextensions-apiserver's
 * pkg/apiserver/customresource_handler.go). The names come from status.acceptedNames.
 */
import { storageVersionHash } from '../discovery/storage-version-hash.js'
import type { Kind, Subresource } from '../kind.js'
import type { KubeObject } from '../meta/object.js'
import { forbidden } from '../meta/status.js'
import { compareVersions } from '../registry.js'
import type { SchemaTable } from '../schema/table.js'
import type { ObjectSchema } from '../schema/types.js'
import type { CustomResourceDefinition, CustomResourceDefinitionSpec, CustomResourceDefinitionVersion } from '../types/apiextensions-v1.js'
import type { RuleValidator } from '../validation/apiextensions/custom-resource.js'
import type { Schema } from '../validation/apiextensions/schema-parts.js'
import { objectSchemaOf } from './schema.js'
import { strategyOf } from './strategy.js'
import type { CustomVersions } from './versions.js'

const verbs = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch']
/** The verbs that remain while the CRD is being deleted. */
const terminatingVerbs = ['delete', 'deletecollection', 'get', 'list', 'watch']
const metadataName = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'

export interface KindsOptions {
  readonly schemas: SchemaTable
  /** Builds the validator for a schema's x-kubernetes-validations. If absent, the rules are not evaluated. */
  readonly rulesOf?: ((schema: Schema) => RuleValidator | undefined) | undefined
}

/**
 * Returns a kind for each version of a CRD with accepted names, in spec order. Versions that are not served are included, because one may
 * be the storage version.
 */
export function customKinds(
  { spec, status }: CustomResourceDefinition,
  { schemas, rulesOf }: KindsOptions,
): { readonly kind: Kind; readonly served: boolean }[] {
  const { group } = spec
  const names = { ...spec.names, ...status?.acceptedNames }
  const metadata = schemas.object(metadataName)
  const storage = spec.versions.find((version) => version.storage)?.name ?? ''
  const isStorageServed = spec.versions.some((version) => version.storage && version.served)
  const schemaOf = new Map(
    spec.versions.map((version): [string, ObjectSchema] => {
      const schema = spec.preserveUnknownFields ? undefined : version.schema?.openAPIV3Schema
      return [`${group}/${version.name}`, objectSchemaOf({ group, version: version.name, kind: names.kind }, schema, metadata)]
    }),
  )
  const webhook = spec.conversion?.strategy === 'Webhook' ? spec.conversion.webhook : undefined
  const versions: CustomVersions = {
    stored: `${group}/${storage}`,
    schemas: schemaOf,
    scales: scalesOf(spec),
    ...(webhook ? { webhook } : {}),
  }
  const isTerminating = status?.conditions?.some((condition) => condition.type === 'Terminating' && condition.status === 'True') ?? false
  return spec.versions.map((version) => {
    const schema = version.schema?.openAPIV3Schema
    const kind: Kind = {
      group,
      version: version.name,
      kind: names.kind,
      plural: names.plural,
      singular: names.singular ?? names.kind.toLowerCase(),
      listKind: names.listKind ?? `${names.kind}List`,
      namespaced: spec.scope === 'Namespaced',
      shortNames: names.shortNames ?? [],
      categories: names.categories ?? [],
      verbs: isTerminating ? terminatingVerbs : verbs,
      subresources: subresourcesOf(names.kind, version),
      schema: schemaOf.get(`${group}/${version.name}`) as ObjectSchema,
      strategy: {
        ...strategyOf(version, schema && rulesOf?.(schema)),
        ...(isTerminating ? { prepareForCreate: rejectCreate({ group, names }) } : {}),
      },
      storage: `${group}/${names.plural}`,
      storedAs: { group, version: storage },
      ...(isStorageServed ? { storageVersionHash: storageVersionHash({ group, version: storage, kind: spec.names.kind }) } : {}),
      versions,
      ...(version.deprecated ? { deprecation: deprecationOf(version, spec) } : {}),
    }
    return { kind, served: version.served }
  })
}

function rejectCreate({ group, names }: Pick<CustomResourceDefinitionSpec, 'group' | 'names'>): (object: KubeObject) => never {
  return ({ metadata }) => {
    const resource = { group, resource: names.plural }
    throw forbidden(resource, metadata.name, 'create not allowed while custom resource definition is terminating')
  }
}

function subresourcesOf(kind: string, { subresources }: CustomResourceDefinitionVersion): Subresource[] {
  const own = ['get', 'patch', 'update']
  return [
    ...(subresources?.status ? [{ name: 'status', kind, verbs: own }] : []),
    ...(subresources?.scale ? [{ name: 'scale', group: 'autoscaling', version: 'v1', kind: 'Scale', verbs: own }] : []),
  ]
}

function scalesOf({ group, versions }: CustomResourceDefinitionSpec): CustomVersions['scales'] {
  return new Map(
    versions.flatMap(({ name, subresources }) => (subresources?.scale ? [[`${group}/${name}`, subresources.scale] as const] : [])),
  )
}

/** Returns the warning that is sent with every response for a deprecated version. */
function deprecationOf(
  { name, deprecationWarning }: CustomResourceDefinitionVersion,
  { group, names, versions }: CustomResourceDefinitionSpec,
): string {
  if (deprecationWarning !== undefined) return deprecationWarning
  const [better] = versions
    .filter((other) => other.served && !other.deprecated && compareVersions(other.name, name) < 0)
    .map((other) => other.name)
    .sort(compareVersions)
  return `${group}/${name} ${names.kind} is deprecated${better ? `; use ${group}/${better} ${names.kind}` : ''}`
}
