/**
 * Summarizes a message for a trace: the objects that it refers to, and one line of detail. It recognizes the API server's and the store's
 * protocols by their fields. For any other message of a cluster it lists the scalar fields, and never bodies or nested values, which may
 * be secret. A message of a user's system is recorded with its value.
 */
import { isRecord } from '../../base/records.js'
import type { Envelope } from '../envelope.js'
import type { Description, RecordedRequest } from '../recording.js'
import { detailCharsMax, userRole } from './event.js'
import { isHealthPath, objectOfKey, objectOfPath, resourceOfPath } from './object-key.js'
import { encodeValue, formatValue, parseValue, shorten } from './value.js'

type Fields = Readonly<Record<string, unknown>>

const objectsMax = 500
/** A larger body is not parsed. */
const bodyBytesMax = 512 * 1024

/** Describes a message. For a response or a stream item, the second argument is its request. `role` is the recorded actor's. */
export function describe(envelope: Envelope, origin: RecordedRequest | undefined, role?: string): Description {
  if (role === userRole && 'params' in envelope) return describeValue(envelope.params)
  if (role === userRole && 'result' in envelope) return describeValue(envelope.result)
  switch (envelope.type) {
    case 'call':
    case 'open':
    case 'cast':
      return finish(primitive(envelope.params) ?? request(envelope.method, fieldsOf(envelope.params)))
    case 'result':
      return finish(primitive(envelope.result) ?? response(fieldsOf(envelope.result), origin))
    case 'item':
      return finish(bytesOnly(envelope.item) ?? item(fieldsOf(envelope.item), origin))
    case 'failure':
      return finish({ detail: `${envelope.error.code}: ${envelope.error.message}` })
    case 'close':
      return envelope.error ? finish({ detail: `${envelope.error.code}: ${envelope.error.message}` }) : {}
    case 'credit':
      return { detail: `${envelope.items} more` }
    case 'cancel':
    case 'end':
      return {}
  }
}

function describeValue(content: unknown): Description {
  if (content === undefined) return {}
  const value = encodeValue(content)
  const parsed = parseValue(value)
  const text = (one: unknown) => plain(one) || formatValue(one)
  const fields = isRecord(parsed) ? Object.entries(parsed).map(([name, one]) => `${plain(name)} ${text(one)}`) : [text(parsed)]
  return { ...finish({ detail: fields.join(' ') }), value }
}

function finish({ objects = [], detail = '' }: Description): Description {
  const distinct = [...new Set(objects)].slice(0, objectsMax)
  const line = shorten(detail, detailCharsMax)
  return { ...(distinct.length > 0 ? { objects: distinct } : {}), ...(line === '' ? {} : { detail: line }) }
}

function primitive(value: unknown): Description | undefined {
  const detail = plain(value)
  return detail === undefined ? bytesOnly(value) : { detail }
}

/** Describes raw bytes, such as a backup chunk, by their size. Listing their indexes as fields would block the actor for seconds. */
function bytesOnly(value: unknown): Description | undefined {
  return value instanceof Uint8Array ? { detail: `${value.byteLength} bytes` } : undefined
}

function fieldsOf(value: unknown): Fields {
  return isRecord(value) ? value : {}
}

function listOf(value: unknown): readonly Fields[] {
  return Array.isArray(value) ? value.map(fieldsOf) : []
}

function request(method: string, params: Fields): Description {
  const { path, key, messages } = params
  if (typeof path === 'string' && typeof params['method'] === 'string')
    return { objects: objectOfPath(path) ?? objectsInBody(params['body'], path), detail: `${params['method']} ${redactQuery(path)}` }
  if (Array.isArray(params['success'])) return transaction(params)
  if (typeof key === 'string') {
    const object = params['end'] === undefined ? objectOfKey(key) : undefined
    return { objects: object ? [object] : [], detail: plainFields(params) }
  }
  if (method === 'raft' && Array.isArray(messages)) return { detail: messages.map((message) => peerMessage(fieldsOf(message))).join('; ') }
  return { detail: plainFields(params) }
}

function transaction(params: Fields): Description {
  const steps = listOf(params['success'])
  const objects = steps.flatMap(({ type, key }) => (type !== 'range' && typeof key === 'string' ? (objectOfKey(key) ?? []) : []))
  const compares = listOf(params['compare']).map(({ target, is, value }) => `${target}${is}${plain(value) ?? 'bytes'}`)
  const writes = steps.map(({ type, key }) => `${type} ${key}`).join(', ')
  return { objects, detail: compares.length > 0 ? `if ${compares.join(' and ')}: ${writes}` : writes }
}

/** Describes one Raft message, as in `append +2 term 3 prevIndex 41 commit 40`. */
function peerMessage({ type, from: _from, to: _to, entries, ...rest }: Fields): string {
  const count = Array.isArray(entries) && entries.length > 0 ? ` +${entries.length}` : ''
  return `${type}${count} ${plainFields(rest)}`
}

function response(result: Fields, origin: RecordedRequest | undefined): Description {
  const { status, body, headers, name } = result
  if (typeof status === 'number' && headers !== undefined) {
    const path = pathOf(origin)
    // The path lets a viewer fold the response with its request.
    if (path !== undefined && isHealthPath(path)) return { detail: `${status} ${redactQuery(path)}` }
    const named = origin?.objects || path === undefined || resourceOfPath(path) === undefined ? [] : objectsInBody(body, path, name)
    return { ...(named.length > 0 ? { objects: named } : {}), detail: String(status) }
  }
  return { detail: plainFields(result) }
}

function item(fields: Fields, origin: RecordedRequest | undefined): Description {
  const { events, revision, head, bytes } = fields
  if (Array.isArray(events)) {
    const changes = listOf(events).map(({ type, item: changed }) => ({ type, key: String(fieldsOf(changed)['key']) }))
    const detail = changes.map(({ type, key }) => `${type} ${objectOfKey(key) ?? key}`).join(', ')
    return { objects: changes.flatMap(({ key }) => objectOfKey(key) ?? []), detail: `revision ${revision}${detail ? `: ${detail}` : ''}` }
  }
  if (Array.isArray(fields['changes'])) {
    const changes = listOf(fields['changes'])
    const objects = changes.flatMap(({ object }) => (typeof object === 'string' ? [object] : []))
    return { objects, detail: changes.map(({ type, object = '' }) => `${type} ${object}`.trimEnd()).join(', ') }
  }
  if (head !== undefined) return { detail: `head ${fieldsOf(head)['status']}` }
  const path = pathOf(origin)
  if (bytes instanceof Uint8Array && path !== undefined) return watchEvents(bytes, path)
  return { detail: plainFields(fields) }
}

function pathOf(origin: RecordedRequest | undefined): string | undefined {
  const path = fieldsOf(origin?.params)['path']
  return typeof path === 'string' ? path : undefined
}

/** Describes a watch frame, which has one JSON event per line. */
function watchEvents(bytes: Uint8Array, path: string): Description {
  const events = text(bytes)
    .split('\n')
    .flatMap((line): readonly Fields[] => {
      const event = json(line)
      return event ? [event] : []
    })
  const objects = events.flatMap((event) => objectKey(fieldsOf(event['object']), path) ?? [])
  if (events.length === 0) return { detail: `${bytes.byteLength} bytes` }
  const detail = events.map((event) => `${event['type']} ${objectKey(fieldsOf(event['object']), path) ?? ''}`.trimEnd()).join(', ')
  return { objects, detail }
}

/** The response to an outside client has the object's `name` in place of a body. */
function objectsInBody(body: unknown, path: string, name?: unknown): string[] {
  const found = objectKey(body instanceof Uint8Array ? (json(text(body)) ?? {}) : { metadata: { name } }, path)
  return found ? [found] : []
}

function objectKey(object: Fields, path: string): string | undefined {
  const { name, namespace } = fieldsOf(object['metadata'])
  const resource = resourceOfPath(path)
  if (typeof name !== 'string' || name === '' || !resource) return undefined
  return [resource.resource, namespace ?? resource.namespace, name].filter((part) => part !== undefined && part !== '').join('/')
}

function text(bytes: Uint8Array): string {
  return bytes.byteLength > bodyBytesMax ? '' : new TextDecoder().decode(bytes)
}

/** Parses a JSON object, and returns undefined for any other text. */
function json(line: string): Fields | undefined {
  if (!line.startsWith('{')) return undefined
  try {
    return fieldsOf(JSON.parse(line))
  } catch {
    return undefined
  }
}

function plain(value: unknown): string | undefined {
  switch (typeof value) {
    case 'number':
    case 'boolean':
      return String(value)
    case 'string': {
      // Escape control characters, such as the '\0' that ends an unbounded store range.
      const shown = value.replaceAll(/\p{Cc}/gu, '\\0')
      return shorten(shown, 80)
    }
    default:
      return undefined
  }
}

/** The names of fields and query parameters whose text stays out of a trace. A store's `key` is an object's name. */
const secretName = /token|secret|passw|credential|authorization|.key$|^command$/i

function redactQuery(path: string): string {
  return path.replace(/([?&])([^=&?]*)=[^&]*/g, (whole, mark, name) => (secretName.test(name) ? `${mark}${name}=…` : whole))
}

/** Formats the scalar fields as `name value`, and lists by their length. */
function plainFields(fields: Fields): string {
  return Object.entries(fields)
    .flatMap(([name, value]) => {
      if (typeof value === 'string' && secretName.test(name)) return []
      const shown = Array.isArray(value) ? `[${value.length}]` : plain(value)
      return shown === undefined || shown === '' ? [] : [`${name} ${shown}`]
    })
    .join(' ')
}
