/**
 * Serves the OpenAPI v3 documents of built-in kinds to Helm, in place of the API server. Helm reads only about five documents, but the API
 * server would start a thread and compile all of them, and v2 as well. Field descriptions are left out, because Helm does not use them.
 */

import type { Cluster } from '../../../../cluster/threads/types.js'
import { exactJson } from '../../../../kubernetes/api/codec/exact-json.js'
import { openApiV3 } from '../../../../kubernetes/api/openapi/v3.js'
import { builtinRegistry } from '../../../../kubernetes/api/registry.js'
import type { ApiResponse } from '../../../../kubernetes/apiserver/protocol.js'

const root = '/openapi/v3'

/** Returns the index or the document of a built-in API. Returns undefined for any other path, such as a custom resource's document. */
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
