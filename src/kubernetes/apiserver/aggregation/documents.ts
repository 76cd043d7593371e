/**
 * Fetches an extension server's OpenAPI documents, restricted to its group-version (kube-aggregator's pkg/controllers/openapi, openapiv3).
 */
import type { OtherDocuments } from '../../api/openapi/compile.js'
import type { ExtensionServer } from './extension-server.js'

interface Index {
  readonly paths?: Readonly<Record<string, { readonly serverRelativeURL: string }>>
}

interface Swagger {
  readonly paths?: Readonly<Record<string, unknown>>
  readonly definitions?: Readonly<Record<string, unknown>>
}

const encoder = new TextEncoder()

/** `get` returns the JSON at a path, or undefined if there is none. Its errors propagate. */
export async function documentsOf(
  { group, version }: Pick<ExtensionServer, 'group' | 'version'>,
  get: (path: string) => Promise<unknown>,
): Promise<OtherDocuments> {
  const own = `apis/${group}/${version}`
  const { paths = {} } = ((await get('/openapi/v3')) ?? {}) as Index
  const url = paths[own]?.serverRelativeURL
  const v3 = url === undefined ? undefined : await get(url)
  const v2 = ((await get('/openapi/v2')) ?? {}) as Swagger
  const about = Object.entries(v2.paths ?? {}).filter(([path]) => path.startsWith(`/${own}/`))
  return {
    v3: v3 === undefined ? [] : [[own, encoder.encode(JSON.stringify(v3))]],
    ...(about.length > 0 ? { v2: { paths: Object.fromEntries(about), definitions: v2.definitions ?? {} } } : {}),
  }
}
