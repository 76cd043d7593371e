/** Files about credentials: the CSV of static tokens, and kubeconfigs that say which server is to be asked. */

import type { RemoteEndpoint, StaticToken } from '../../apiserver/authn/protocol.js'
import { CodedError } from '../../base/errors.js'
import { asFields, asList, asText, type Fields, Place, readDocument } from './document.js'

/** token,user,uid[,"group1,group2"], a line each (apiserver/pkg/authentication/token/tokenfile). Throws code 'FileUnusable'. */
export function readTokenFile(file: string, text: string): StaticToken[] {
  const place = new Place(file)
  const tokens: StaticToken[] = []
  for (const [i, line] of text.split(/\r?\n/).entries()) {
    if (line.trim() === '') continue
    const cells = splitCsv(line)
    const at = (what: string): never => place.fail(`line ${i + 1}: ${what}`)
    if (!cells) return at('a quote is not closed')
    if (cells.length < 3) return at(`token file must have at least 3 columns (token, user name, user uid), found ${cells.length}`)
    const [token = '', name = '', uid = '', groups = ''] = cells
    if (token === '') return at('the token is empty')
    if (tokens.some((one) => one.token === token)) return at('duplicate token')
    tokens.push({ token, user: { name, ...(uid === '' ? {} : { uid }), groups: groups.split(',').filter((group) => group !== '') } })
  }
  return tokens
}

/** The cells of one line (RFC 4180, without line breaks in quotes); undefined when a quote is not closed. */
function splitCsv(line: string): string[] | undefined {
  const cells: string[] = []
  let rest = line
  for (;;) {
    const quoted = /^\s*"((?:[^"]|"")*)"\s*(,|$)/.exec(rest)
    const plain = quoted ? undefined : /^([^",]*)(,|$)/.exec(rest)
    const found = quoted ?? plain
    if (!found) return undefined
    cells.push(quoted ? (found[1] ?? '').replaceAll('""', '"') : (found[1] ?? '').trim())
    rest = rest.slice(found[0].length)
    if (found[2] === '') return cells
  }
}

interface RemoteChoice {
  /** Instead of the current context. */
  readonly context?: string | undefined
  /** Further fields of the cluster or user that must not be set. */
  readonly refused?: readonly string[]
}

/** The server that a kubeconfig's current context leads to. `readFile` gets the files that it names. Throws code 'FileUnusable'. */
export function readRemote(file: string, text: string, readFile: (path: string) => string, choice: RemoteChoice = {}): RemoteEndpoint {
  const config = readDocument(file, text)
  const place = new Place(file)
  const context = named(config, 'contexts', 'context', choice.context ?? config['current-context'], place)
  const cluster = named(config, 'clusters', 'cluster', context.cluster, place)
  const user = context.user === undefined || context.user === '' ? {} : named(config, 'users', 'user', context.user, place)
  const url = asText(cluster.server, place.field('clusters').field('server'))
  if (!/^https?:\/\//.test(url)) place.field('clusters').field('server').fail(`"${url}" is not a URL`)
  const pem = (of: Fields, name: string): string | undefined => {
    const data = of[`${name}-data`]
    if (typeof data === 'string' && data !== '') return decodeBase64(data, place.field(`${name}-data`))
    const path = of[name]
    return typeof path === 'string' && path !== '' ? readFile(path) : undefined
  }
  const optional = (name: string, value: unknown) => (typeof value === 'string' && value !== '' ? { [name]: value } : {})
  for (const name of ['exec', 'auth-provider', 'username', 'tokenFile'])
    if (user[name] !== undefined) place.field('users').fail(`"${name}" is not supported: use a certificate or a token`)
  for (const name of choice.refused ?? []) if (cluster[name] ?? user[name]) place.fail(`"${name}" is not supported`)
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

function decodeBase64(text: string, place: Place): string {
  try {
    return atob(text)
  } catch {
    return place.fail('must be base64')
  }
}

function named(config: Fields, list: string, of: string, name: unknown, place: Place): Fields {
  const at = place.field(list)
  const found = asList(config[list], at).find((one, i) => asFields(one, at.item(i)).name === name) as Fields | undefined
  if (!found && !name) return (of === 'context' ? place.field('current-context') : place.field('contexts').field(of)).fail('is not set')
  if (!found) return at.fail(`no entry is named ${JSON.stringify(name)}`)
  return asFields(found[of], at.field(of))
}

/** Checks that a text is PEM of this kind. Throws code 'FileUnusable'. */
export function checkPem(flag: string, path: string, text: string, label: 'CERTIFICATE' | 'KEY'): string {
  if (new RegExp(`-----BEGIN ([A-Z0-9]+ )*${label === 'KEY' ? '(PRIVATE |PUBLIC )KEY' : label}-----`).test(text)) return text
  throw new CodedError('FileUnusable', `Cannot use "${path}" as ${flag}: it has no PEM block of a ${label.toLowerCase()}`, {
    details: { path },
  })
}

/** Every key and certificate in a PEM file. Throws code 'FileUnusable' if there is none. */
export function readKeyBlocks(flag: string, path: string, text: string): string[] {
  return text.match(/-----BEGIN (CERTIFICATE|[A-Z ]+ KEY)-----[^-]+-----END \1-----\n?/g) ?? [checkPem(flag, path, text, 'KEY')]
}
