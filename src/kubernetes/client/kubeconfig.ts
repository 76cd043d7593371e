/** Reads the server address and credentials of one context from a kubeconfig. */

import { anyObject, anything, list, string } from '../../base/schema.js'
import type { RemoteEndpoint } from '../apiserver/authn/protocol.js'
import { base64, type Fields, fileError, parseValue, readDocument } from '../flags/document.js'

interface RemoteChoice {
  /** Instead of the current context. */
  readonly context?: string | undefined
  /** Further fields of the cluster or user that must not be set. */
  readonly refused?: readonly string[]
}

/** The server that a kubeconfig's current context leads to. `readFile` gets the files that it names. Throws code 'FileUnusable'. */
export function readRemote(file: string, text: string, readFile: (path: string) => string, choice: RemoteChoice = {}): RemoteEndpoint {
  const config = readDocument(file, text)
  const context = entryNamed(file, config, 'context', choice.context ?? config['current-context'])
  const cluster = entryNamed(file, config, 'cluster', context.cluster)
  const user = context.user === undefined || context.user === '' ? {} : entryNamed(file, config, 'user', context.user)
  const url = parseValue(file, string, cluster.server, 'clusters', 'server')
  if (!/^https?:\/\//.test(url)) throw fileError(file, `"${url}" is not a URL`, 'clusters', 'server')
  const pem = (of: Fields, name: string): string | undefined => {
    const data = of[`${name}-data`]
    if (typeof data === 'string' && data !== '') return parseValue(file, base64, data, `${name}-data`)
    const path = of[name]
    return typeof path === 'string' && path !== '' ? readFile(path) : undefined
  }
  const optional = (name: string, value: unknown) => (typeof value === 'string' && value !== '' ? { [name]: value } : {})
  for (const name of ['exec', 'auth-provider', 'username', 'tokenFile'])
    if (user[name] !== undefined) throw fileError(file, `"${name}" is not supported: use a certificate or a token`, 'users')
  for (const name of choice.refused ?? []) if (cluster[name] ?? user[name]) throw fileError(file, `"${name}" is not supported`)
  return {
    url,
    ...optional('ca', pem(cluster, 'certificate-authority')),
    ...optional('certificate', pem(user, 'client-certificate')),
    ...optional('key', pem(user, 'client-key')),
    ...optional('token', user.token),
    ...optional('serverName', cluster['tls-server-name']),
    ...(cluster['insecure-skip-tls-verify'] === true ? { insecure: true } : {}),
  }
}

/** Looks up an entry of `contexts`, `clusters` or `users`. The entries after it are not validated. */
function entryNamed(file: string, config: Fields, kind: 'context' | 'cluster' | 'user', name: unknown): Fields {
  const field = `${kind}s`
  for (const [i, item] of parseValue(file, list(anything), config[field], field).entries()) {
    const entry = parseValue(file, anyObject, item, field, i)
    if (entry.name === name) return parseValue(file, anyObject, entry[kind], field, kind)
  }
  if (name) throw fileError(file, `no entry is named ${JSON.stringify(name)}`, field)
  throw fileError(file, 'is not set', ...(kind === 'context' ? ['current-context'] : ['contexts', kind]))
}
