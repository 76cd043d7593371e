/** Names a call to an outside service, and classifies it as a read or a write. Many APIs send both as POST. */
import { isRecord } from '../../../base/records.js'
import { type HttpRequest, textOf } from './http.js'

export interface CallKind {
  /** The operation, such as 'CreateQueue', or else the method and path, such as 'PUT /photos?tagging'. It has no query values. */
  readonly label: string
  /** A call counts as a write unless it is known to be a read. */
  readonly isWrite: boolean
  /** For an operation, the first parameter that names a resource, such as 'QueueName=jobs'. Otherwise empty. */
  readonly object: string
}

const readMethods = ['GET', 'HEAD', 'OPTIONS', 'LIST', 'PROPFIND', 'QUERY', 'REPORT', 'SEARCH']
const readVerbs = [
  ...['get', 'list', 'describe', 'head', 'read', 'lookup', 'search', 'find', 'filter', 'query', 'scan', 'select', 'count', 'exists'],
  ...['show', 'fetch', 'retrieve', 'check', 'test', 'validate', 'simulate', 'estimate', 'preview', 'watch'],
]
/** Words that can precede the verb in the name of an AWS operation, as in BatchGetItem and AdminGetUser. */
const qualifiers = ['batch', 'transact', 'admin']
/** Writes whose names begin with a read verb, such as GetOrCreate and Checkout. */
const hiddenWrites = /(Or|And)(Create|Set|Update|Delete|Put)|^check(in|out)/i

function isReadOperation(name: string): boolean {
  const words = (name.split('.').at(-1) ?? '').match(/[A-Z]?[a-z]+/g)?.map((word) => word.toLowerCase()) ?? []
  return readVerbs.includes(words.find((word) => !qualifiers.includes(word)) ?? '') && !hiddenWrites.test(name.replaceAll('_', ''))
}

/** The query's parameters, and the top-level fields of a form or of a JSON object in the body. */
export function parametersOf({ target, headers, body }: HttpRequest): Map<string, unknown> {
  const isForm = String(headers['content-type']).startsWith('application/x-www-form-urlencoded')
  const parameters = (text = ''): [string, unknown][] => [...new URLSearchParams(text)]
  const text = textOf(body)
  return new Map([...parameters(target.split(/\?(.*)/s)[1]), ...(fieldsOfJson(text) ?? parameters(isForm ? text : ''))])
}

function fieldsOfJson(text: string): [string, unknown][] | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return isRecord(value) ? Object.entries(value) : []
  } catch {
    return undefined
  }
}

/** The operation's name in AWS's JSON, query and CBOR protocols, in JSON-RPC, or in the paths of Connect and Twirp. */
function operationOf({ headers }: HttpRequest, path: string, parameters: ReadonlyMap<string, unknown>): string | undefined {
  const name =
    String(headers['x-amz-target'] ?? '')
      .split('.')
      .at(-1) ||
    (parameters.has('Version') && parameters.get('Action')) ||
    (parameters.has('jsonrpc') && parameters.get('method')) ||
    /\/(?:service\/[^/]+\/operation|\w+(?:\.\w+)*\.[A-Z]\w*)\/([A-Z]\w*)$/.exec(path)?.[1]
  return typeof name === 'string' && /^[\w.]{1,100}$/.test(name) ? name : undefined
}

function graphQlKindOf(path: string, parameters: ReadonlyMap<string, unknown>): CallKind | undefined {
  const document = parameters.get('query')
  if (typeof document !== 'string' || !/graphql/i.test(path)) return undefined
  const code = document.replace(/"(?:[^"\\]|\\.)*"|#.*/g, '')
  const isWrite = /(^|\})\s*mutation\b/.test(code)
  const field = /\{\s*(\w+)/.exec(code)?.[1] ?? ''
  return { label: `${isWrite ? 'mutation' : 'query'} ${field}`.trim(), isWrite, object: '' }
}

export function classifyCall(request: HttpRequest): CallKind {
  const { method, target, headers } = request
  const [path = '', query = ''] = target.split(/\?(.*)/s)
  const parameters = parametersOf(request)
  const operation = operationOf(request, path, parameters)
  if (operation) return { label: operation, isWrite: !isReadOperation(operation), object: objectOf(parameters) }
  // A query key without a value selects a subresource, as `?tagging` does in S3.
  const parts = query.split('&').flatMap((pair) => /^([A-Za-z-]{1,40})=?$/.exec(pair)?.[1] ?? [])
  // Google's APIs put an action after a colon, as in `/logs:list`. Other APIs make it the last path segment, as in `/logs/_search`.
  const action = /(?::(\w+)|\/_?(search|query|lookup|list[A-Z]\w*|[gG]et[A-Z]\w*|[dD]escribe\w*))$/.exec(path)
  const isRead =
    readMethods.includes(String(headers['x-http-method-override'] ?? method)) ||
    (method === 'POST' && isReadOperation(action?.[1] ?? action?.[2] ?? ''))
  const label = `${method} ${path}${parts.length > 0 ? `?${parts.join('&')}` : ''}`
  return graphQlKindOf(path, parameters) ?? { label, isWrite: !isRead, object: '' }
}

function objectOf(parameters: ReadonlyMap<string, unknown>): string {
  const names = ([key, value]: [string, unknown]): boolean => /(Name|Id|Arn|Url)(\.1)?$/.test(key) && typeof value === 'string'
  const [key, value] = [...parameters].find((pair) => names(pair) && !/AccessKey/i.test(pair[0])) ?? []
  return key === undefined ? '' : `${key}=${String(value).slice(0, 200)}`
}
