/**
 * The protobuf schema of apidiscovery.k8s.io/v2. These types are not in OpenAPI, so the generated tables lack them. The field numbers come
 * from k8s.io/api's apidiscovery/v2/generated.proto.
 */
import { metaV1 } from '../generated/meta-v1.js'
import { SchemaTable } from '../schema/table.js'
import type { ObjectSchema } from '../schema/types.js'

const own = 'io.k8s.api.apidiscovery.v2'
const table = `${own} apidiscovery.k8s.io/v2
APIGroupDiscoveryList metadata+:meta.v1/ListMeta@1 items+:[APIGroupDiscovery@2
APIGroupDiscovery metadata+:meta.v1/ObjectMeta@1 versions:[APIVersionDiscovery@2
APIVersionDiscovery version+:s@1 resources:[APIResourceDiscovery@2 freshness:s@3
APIResourceDiscovery resource+:s@1 responseKind*:GroupVersionKind@2 scope+:s@3 singularResource+:s@4 verbs+:[s@5 shortNames:[s@6 categories:[s@7 subresources:[APISubresourceDiscovery@8
APISubresourceDiscovery subresource+:s@1 responseKind*:GroupVersionKind@2 acceptedTypes:[GroupVersionKind@3 verbs+:[s@4
GroupVersionKind group+:s@1 version+:s@2 kind+:s@3
`
let schemas: SchemaTable | undefined

/** Returns the schema of aggregatedDiscovery()'s result, for encodeProtobuf(). */
export function aggregatedSchema(): ObjectSchema {
  schemas ??= new SchemaTable([metaV1, table], '')
  return schemas.object(`${own}.APIGroupDiscoveryList`)
}
