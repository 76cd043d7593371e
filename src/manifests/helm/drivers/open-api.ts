/**
 * Serves Helm the OpenAPI v3 documents of built-in kinds. Helm reads about five, while the API server would compile all of them, and v2, in
 * a new thread. These have no descriptions of fields, which Helm would only parse.
 */
import { exactJson } from '../../../api/codec/exact-json.js'
import { openApiV3 } from '../../../api/openapi/v3.js'
import { builtinRegistry } from '../../../api/registry.js'
import type { ApiResponse } from '../../../apiserver/protocol.js'
import type { Cluster } from '../../../cluster/types.js'

const root = '/openapi/v3'

/** Undefined for any other path, such as the document of a custom resource. */
export async function openApiResponse(cluster: Cluster, path: string): Promise<ApiResponse | undefined> {
  const document = await documentAt(cluster, path)
  return document && { status: 200, headers: { 'content-type': 'application/json' }, body: new TextEncoder().encode(exactJson(document)) }
}

async function documentAt({ client, kubernetesVersion }: Cluster, path: string): Promise<object | undefined> {
  if (path.startsWith(`${root}/`))
    return openApiV3(builtinRegistry({ kubernetesVersion }), path.slice(root.length + 1), { descriptions: new Map() })
  if (path !== root) return undefined
  const names = (await client.apiVersions()).map((apiVersion) => `${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}`)
  return { paths: Object.fromEntries(names.map((name) => [name, { serverRelativeURL: `${root}/${name}` }])) }
}
