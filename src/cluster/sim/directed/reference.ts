/**
 * Records the reference run (the term is from Sieve, OSDI 2022): every API write of each actor, every watch event that it received, and the
 * objects at the end.
 */

import { matchesGlob } from '../../../base/glob.js'
import type { RequestSelector } from '../../../faults/types/api.js'
import { isWriteVerb, qualifiedResource } from '../../../faults/verdicts/requests.js'
import { matchesActor } from '../../../kernel/faults.js'
import type { HostObserver } from '../../../kernel/recording.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { type RequestInfo, requestInfo } from '../../../kubernetes/apiserver/pipeline/router.js'
import { createObserver, type ObservedMessage } from '../observer.js'

/** A mutating API request. */
export interface WriteRequest {
  readonly actor: string
  readonly role: string
  /** create, update, patch, delete or deletecollection. */
  readonly verb: string
  /** `plural` or `plural.group`. */
  readonly resource: string
  /** Empty for the main resource. */
  readonly subresource: string
  readonly namespace: string
  /** Empty for a create. */
  readonly name: string
  /** Virtual milliseconds since the start of the fault phase. */
  readonly atMs: number
  /** When the response arrived. */
  respondedMs: number | undefined
  /** Whether the response had a 2xx status. */
  done: boolean
  /** The resourceVersion in the response, if it has one. */
  revision: number | undefined
  /** The object's name in the response. */
  object: string
}

/** A watch event that an actor received. */
export interface WatchNotice {
  readonly actor: string
  readonly role: string
  readonly resource: string
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly revision: number
  readonly atMs: number
  /** The object's generation, if it has one. A change of this or of `deleting` is a change of desired state, not of status. */
  readonly generation: number | undefined
  readonly deleting: boolean
}

export interface Reference {
  readonly writes: readonly WriteRequest[]
  readonly notices: readonly WatchNotice[]
  /** The objects at the end of the run. */
  readonly objects: readonly KubeObject[]
}

export interface ReferenceRecorder {
  readonly observer: HostObserver
  /** Starts recording. Call it at the start of the fault phase, where triggers begin to count requests. */
  begin(): void
  end(objects: readonly KubeObject[]): void
  reference(): Reference
}

const decoder = new TextDecoder()

export function recordReference(): ReferenceRecorder {
  const writes: WriteRequest[] = []
  const notices: WatchNotice[] = []
  let objects: readonly KubeObject[] = []
  let begun = false
  let beganAt: number | undefined
  const pending = new Map<string, WriteRequest>()

  function message(observed: ObservedMessage): void {
    const { at, peer, direction, envelope, origin, actor } = observed
    if (!begun || peer !== 'apiserver') return
    beganAt ??= at
    const params = fieldsOf(envelope.type === 'call' || envelope.type === 'open' ? envelope.params : origin?.params)
    if (envelope.type === 'call' && direction === 'sent') {
      const write = writeOf(actor, params, at - beganAt)
      if (!write) return
      writes.push(write)
      pending.set(`${actor.name}/${envelope.id}`, write)
    } else if (envelope.type === 'result' && direction === 'received') {
      const write = pending.get(`${actor.name}/${envelope.id}`)
      pending.delete(`${actor.name}/${envelope.id}`)
      if (write) recordResponse(write, fieldsOf(envelope.result), at - beganAt)
    } else if (envelope.type === 'item' && direction === 'received') {
      const info = infoOf(params)
      if (info?.verb === 'watch') for (const notice of noticesOf(actor, info, fieldsOf(envelope.item), at - beganAt)) notices.push(notice)
    }
  }
  return {
    observer: createObserver({ message }),
    begin: () => {
      begun = true
    },
    end: (all) => {
      objects = all
    },
    reference: () => ({ writes, notices, objects }),
  }
}

/** Reports whether the selector matches the write. It mirrors apiserver/faults/selector.ts. */
export function selects(selector: RequestSelector, write: WriteRequest): boolean {
  const any = (globs: readonly string[] | undefined, text: string): boolean => !globs || globs.some((glob) => matchesGlob(glob, text))
  return (
    (!selector.actor || matchesActor(selector.actor, { name: write.actor, role: write.role })) &&
    any(selector.verb, write.verb) &&
    any(selector.resource, write.resource) &&
    any(selector.subresource, write.subresource) &&
    any(selector.namespace, write.namespace) &&
    any(selector.name, write.name)
  )
}

type Fields = Readonly<Record<string, unknown>>

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {}
}

function writeOf({ name: actor, role }: ObservedMessage['actor'], params: Fields, atMs: number): WriteRequest | undefined {
  const info = infoOf(params)
  if (!info || !isWriteVerb(info.verb)) return undefined
  const { verb, subresource, namespace, name } = info
  const known = { actor, role, verb, resource: qualifiedResource(info), subresource, namespace, name }
  return { ...known, atMs, respondedMs: undefined, done: false, revision: undefined, object: name }
}

/** Parses a request as the API server does. Returns undefined for a non-resource request. */
function infoOf({ method, path }: Fields): RequestInfo | undefined {
  if (typeof method !== 'string' || typeof path !== 'string') return undefined
  const [plain = '', query = ''] = path.split('?')
  const info = requestInfo(method, plain, new URLSearchParams(query))
  return info.type === 'resource' ? info : undefined
}

function recordResponse(write: WriteRequest, result: Fields, atMs: number): void {
  write.respondedMs = atMs
  const { status, body } = result
  write.done = typeof status === 'number' && status >= 200 && status < 300
  if (!write.done || !(body instanceof Uint8Array)) return
  const metadata = fieldsOf(fieldsOf(parse(decoder.decode(body)))['metadata'])
  const revision = Number(metadata['resourceVersion'])
  if (revision > 0) write.revision = revision
  if (typeof metadata['name'] === 'string') write.object = metadata['name']
}

function noticesOf({ name: actor, role }: ObservedMessage['actor'], info: RequestInfo, item: Fields, atMs: number): WatchNotice[] {
  if (!(item['bytes'] instanceof Uint8Array)) return []
  return decoder
    .decode(item['bytes'])
    .split('\n')
    .flatMap((line): WatchNotice[] => {
      const event = fieldsOf(line.startsWith('{') ? parse(line) : undefined)
      const type = event['type']
      if (type !== 'ADDED' && type !== 'MODIFIED' && type !== 'DELETED') return []
      const { name, namespace, uid, resourceVersion, generation, deletionTimestamp } = fieldsOf(fieldsOf(event['object'])['metadata'])
      return [
        {
          actor,
          role,
          resource: qualifiedResource(info),
          type,
          namespace: String(namespace ?? ''),
          name: String(name),
          uid: String(uid),
          revision: Number(resourceVersion),
          atMs,
          generation: typeof generation === 'number' ? generation : undefined,
          deleting: deletionTimestamp !== undefined,
        },
      ]
    })
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
