/**
 * What the run without faults tells: every write that an actor made through the API, every change that it was told of by a
 * watch, and what there was at the end. Sieve (OSDI 2022) calls it the reference run. Read next: points.ts.
 */
import type { KubeObject } from '../../api/meta/object.js'
import { type RequestInfo, requestInfo } from '../../apiserver/pipeline/router.js'
import type { RequestSelector } from '../../chaos/faults/api.js'
import { matchesActor, matchesGlob } from '../../kernel/faults.js'
import type { StageObserver } from '../../kernel/recording.js'
import { type Heard, listen } from '../listen.js'

/** A request of an actor that may change something. */
export interface WriteRequest {
  readonly actor: string
  readonly role: string
  /** create, update, patch, delete or deletecollection. */
  readonly verb: string
  /** plural, or plural.group. */
  readonly resource: string
  /** '' of the object itself. */
  readonly subresource: string
  readonly namespace: string
  /** '' of a create. */
  readonly name: string
  /** Virtual milliseconds since the faults might have begun. */
  readonly atMs: number
  /** When its answer came back. */
  answeredMs: number | undefined
  /** Whether it was done. */
  done: boolean
  /** Of the object afterwards; undefined where the answer is none. */
  revision: number | undefined
  /** The object's name as the answer has it. */
  object: string
}

/** A change that an actor was told of. */
export interface Notice {
  readonly actor: string
  readonly role: string
  readonly resource: string
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly revision: number
  readonly atMs: number
  /** The object's generation, where it has one, and whether it is being deleted: what changes of these is asked of it, not reported by it. */
  readonly generation: number | undefined
  readonly deleting: boolean
}

export interface Reference {
  readonly writes: readonly WriteRequest[]
  readonly notices: readonly Notice[]
  /** What there was at the end. */
  readonly objects: readonly KubeObject[]
}

export interface ReferenceRecorder {
  readonly observer: StageObserver
  /** Counts begin here: the faults may begin. */
  begin(): void
  end(objects: readonly KubeObject[]): void
  reference(): Reference
}

const writingVerbs: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete', 'deletecollection'])
const decoder = new TextDecoder()

export function recordReference(): ReferenceRecorder {
  const writes: WriteRequest[] = []
  const notices: Notice[] = []
  let objects: readonly KubeObject[] = []
  let begun = false
  let beganAt: number | undefined
  const pending = new Map<string, WriteRequest>()

  function message(heard: Heard): void {
    const { at, peer, direction, envelope, asked, actor } = heard
    if (!begun || peer !== 'apiserver') return
    beganAt ??= at
    const params = fieldsOf(envelope.type === 'call' || envelope.type === 'open' ? envelope.params : asked?.params)
    if (envelope.type === 'call' && direction === 'sent') {
      const write = writeOf(actor, params, at - beganAt)
      if (!write) return
      writes.push(write)
      pending.set(`${actor.name}/${envelope.id}`, write)
    } else if (envelope.type === 'result' && direction === 'received') {
      const write = pending.get(`${actor.name}/${envelope.id}`)
      pending.delete(`${actor.name}/${envelope.id}`)
      if (write) answer(write, fieldsOf(envelope.result), at - beganAt)
    } else if (envelope.type === 'item' && direction === 'received') {
      const info = infoOf(params)
      if (info?.verb === 'watch') for (const notice of noticesOf(actor, info, fieldsOf(envelope.item), at - beganAt)) notices.push(notice)
    }
  }
  return {
    observer: listen({ message }),
    begin: () => {
      begun = true
    },
    end: (all) => {
      objects = all
    },
    reference: () => ({ writes, notices, objects }),
  }
}

/** Whether the API server would take the request for one of these: as apiserver/faults/selector.ts has it. */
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

function writeOf({ name: actor, role }: Heard['actor'], params: Fields, atMs: number): WriteRequest | undefined {
  const info = infoOf(params)
  if (!info || !writingVerbs.has(info.verb)) return undefined
  const { verb, subresource, namespace, name } = info
  const known = { actor, role, verb, resource: qualified(info), subresource, namespace, name }
  return { ...known, atMs, answeredMs: undefined, done: false, revision: undefined, object: name }
}

/** What the API server makes of it; undefined of what is no request for a resource. */
function infoOf({ method, path }: Fields): RequestInfo | undefined {
  if (typeof method !== 'string' || typeof path !== 'string') return undefined
  const [plain = '', query = ''] = path.split('?')
  const info = requestInfo(method, plain, new URLSearchParams(query))
  return info.type === 'resource' ? info : undefined
}

function qualified({ resource, group }: RequestInfo): string {
  return group ? `${resource}.${group}` : resource
}

function answer(write: WriteRequest, result: Fields, atMs: number): void {
  write.answeredMs = atMs
  const { status, body } = result
  write.done = typeof status === 'number' && status >= 200 && status < 300
  if (!write.done || !(body instanceof Uint8Array)) return
  const metadata = fieldsOf(fieldsOf(parse(decoder.decode(body)))['metadata'])
  const revision = Number(metadata['resourceVersion'])
  if (revision > 0) write.revision = revision
  if (typeof metadata['name'] === 'string') write.object = metadata['name']
}

function noticesOf({ name: actor, role }: Heard['actor'], info: RequestInfo, item: Fields, atMs: number): Notice[] {
  if (!(item['bytes'] instanceof Uint8Array)) return []
  return decoder
    .decode(item['bytes'])
    .split('\n')
    .flatMap((line): Notice[] => {
      const event = fieldsOf(line.startsWith('{') ? parse(line) : undefined)
      const type = event['type']
      if (type !== 'ADDED' && type !== 'MODIFIED' && type !== 'DELETED') return []
      const { name, namespace, uid, resourceVersion, generation, deletionTimestamp } = fieldsOf(fieldsOf(event['object'])['metadata'])
      return [
        {
          actor,
          role,
          resource: qualified(info),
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
