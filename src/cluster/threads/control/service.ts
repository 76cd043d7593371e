/** Serves the test API as JSON: single calls for any client, and sessions for the library. It knows nothing of the transport. */

import { sleep } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { createSystemClock } from '../../../base/platform/system-clock.js'
import { isRecord } from '../../../base/records.js'
import { exact, exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import { parseJson } from '../../../kubernetes/api/codec/json-text.js'
import { offsetOf } from '../handle/clock.js'
import type { Cluster } from '../types.js'
import { invalidCall } from './invoke.js'
import { NamedCheckpoints } from './named-checkpoints.js'
import { checkApiCall } from './restrictions.js'
import { Session } from './session.js'
import { singleCall } from './single-call.js'
import { type Description, type Fields, failureOf, type LiveState, type Reply, responseOf, type WireResponse } from './wire.js'

interface Served {
  readonly cluster: Cluster
  readonly isOwner: boolean
  /** `cluster` is a joined node, which has no description and only a part of the live state. */
  readonly isNode?: true
  readonly checkpoints: NamedCheckpoints
  readonly stopping: AbortSignal
}

const sessionsMax = 256
/** A client that is stopped in a debugger sends nothing. */
const sessionIdleMs = 600_000
const announceMsMax = 500
const livePollMs = 100

export class ControlService {
  readonly #served: Served
  readonly #clock = createSystemClock()
  readonly #sessions = new Map<string, Session>()
  readonly #sweeper: NodeJS.Timeout | undefined
  #live = { liveVersion: 0, text: '' }

  constructor(served: Served) {
    this.#served = served
    // The owner closes its service itself.
    if (served.isOwner) return
    this.#sweeper = setInterval(() => this.#expire(sessionIdleMs), sessionIdleMs / 10).unref()
    served.stopping.addEventListener('abort', () => clearInterval(this.#sweeper))
  }

  /** Never rejects. `left` is aborted when the client disconnects. */
  serve(path: string, body: string, left: AbortSignal): Promise<WireResponse> {
    return this.#reply(path, body, left)
      .then(responseOf)
      .catch((error: unknown) => responseOf(failureOf(error)))
  }

  /** Waits briefly until the connected clients know that the cluster stops. Otherwise they would wait for its API server to return. */
  async announceStop(): Promise<void> {
    const { liveVersion = 0 } = this.#liveSince(0)
    this.#expire(announceMsMax)
    const isKnown = () => [...this.#sessions.values()].every((session) => session.liveVersion >= liveVersion)
    for (let waitedMs = 0; !isKnown() && waitedMs < announceMsMax; waitedMs += 5) await sleep(this.#clock, 5)
  }

  close(): void {
    for (const id of this.#sessions.keys()) this.#closeSession(id)
  }

  async #reply(path: string, body: string, left: AbortSignal): Promise<Reply> {
    const [method = '', search] = path.split('?')
    const query = new URLSearchParams(search)
    const fields = fieldsOf(method, body)
    if (!this.#served.isOwner) checkApiCall(method, fields, this.#served.cluster.servers.length)
    if (!query.has('session')) return this.#callOnce(method, fields, query, left)
    const id = String(query.get('session'))
    const session = this.#sessionOf(id, method === 'session.open')
    session.liveVersion = Math.max(session.liveVersion, Number(query.get('live')))
    session.requests++
    const reply = await this.#callInSession(session, method, fields, query, left).then((result) => ({ result }), failureOf)
    session.requests--
    session.lastSeenAt = performance.now()
    // The end of a session cuts its calls. Their replies would look like the caller's own abort, or like a complete stream.
    if (method !== 'session.close' && this.#sessions.get(id) !== session) throw new CodedError('NoSuchSession', 'the session has ended')
    // A reply in the background would deliver a call's warnings after its result.
    const warnings = method.startsWith('session.') ? [] : session.takeWarnings()
    return { ...reply, ...(warnings.length > 0 && { warnings }), ...this.#liveSince(Number(query.get('live'))) }
  }

  async #callOnce(method: string, fields: Fields, query: URLSearchParams, left: AbortSignal): Promise<Reply> {
    // client-go adds its own timeout to every request, and enforces it itself.
    for (const name of query.keys())
      if (name !== 'timeout') throw invalidCall(method, `"${name}" is in the query; send arguments as a JSON body`)
    const warnings = new Set<string>()
    const result = await singleCall(this.#served, method, fields, left, (text) => warnings.add(text))
    return { result, ...(warnings.size > 0 && { warnings: [...warnings] }) }
  }

  async #callInSession(session: Session, method: string, fields: Fields, query: URLSearchParams, left: AbortSignal): Promise<unknown> {
    for (const id of query.getAll('done')) void session.finish(Number(id))
    for (const id of query.getAll('cancel')) session.cancel(Number(id))
    if (method === 'session.open') return this.#served.isNode ? undefined : describe(this.#served.cluster)
    if (method === 'session.sync') return undefined
    if (method === 'session.watch') return this.#untilLiveChanges(Number(query.get('live')), left)
    if (method === 'session.close') return this.#closeSession(String(query.get('session')))
    return session.call(Number(query.get('call')), method, fields)
  }

  #sessionOf(id: string, mayOpen: boolean): Session {
    const found = this.#sessions.get(id)
    if (found) return found
    if (!mayOpen) throw new CodedError('NoSuchSession', 'the cluster has started again, or the connection was silent for too long')
    if (this.#sessions.size >= sessionsMax) this.#expire(1_000)
    if (this.#sessions.size >= sessionsMax) throw new CodedError('Overloaded', `Cannot connect: the cluster has ${sessionsMax} connections`)
    const session = new Session(this.#served.cluster)
    this.#sessions.set(id, session)
    return session
  }

  #expire(idleMs: number): void {
    for (const [id, { requests, lastSeenAt }] of this.#sessions)
      if (requests === 0 && performance.now() - lastSeenAt > idleMs) this.#closeSession(id)
  }

  #closeSession(id: string): void {
    this.#sessions.get(id)?.close()
    this.#sessions.delete(id)
  }

  #liveSince(version: number): Reply {
    const { cluster, isNode } = this.#served
    const live = isNode ? ({ state: cluster.state } as LiveState) : liveStateOf(cluster)
    const text = exactJson(live)
    if (text !== this.#live.text) this.#live = { liveVersion: this.#live.liveVersion + 1, text }
    const { liveVersion } = this.#live
    return liveVersion === version ? { liveVersion } : { liveVersion, live }
  }

  async #untilLiveChanges(version: number, left: AbortSignal): Promise<void> {
    const { stopping } = this.#served
    // A stop must be reported while the API server still runs.
    const woken = stopping.aborted ? left : AbortSignal.any([left, stopping])
    while (!woken.aborted && !this.#liveSince(version).live) await sleep(this.#clock, livePollMs, woken).catch(() => {})
  }
}

/** Serves a joined node to its owner. The caller must refuse the methods that a node lacks. */
export function serviceOfNode(node: Pick<Cluster, 'state' | 'actors' | 'kill' | 'journal'>): ControlService {
  const stopping = new AbortController().signal
  return new ControlService({ cluster: node as Cluster, isOwner: true, isNode: true, checkpoints: new NamedCheckpoints(), stopping })
}

function fieldsOf(method: string, body: string): Fields {
  try {
    const fields = exact(parseJson(body.trim() || '{}').value)
    if (isRecord(fields)) return fields
  } catch (error) {
    throw invalidCall(method, `the body is not JSON: ${messageOf(error)}`)
  }
  throw invalidCall(method, 'the body must be a JSON object')
}

function describe({ name, runtime, kubernetesVersion, trace }: Cluster): Description {
  return { members: { name, runtime, kubernetesVersion }, traceHeader: trace({ signal: AbortSignal.abort() }).header }
}

function liveStateOf({ state, clock, crashes, nodes, chaos, cloud }: Cluster): LiveState {
  const known = { state, clockOffsetMs: offsetOf(clock), crashes: crashes(), nodes: nodes.list(), chaos: chaos.active() }
  try {
    return { ...known, instances: { result: cloud.instances() } }
  } catch (error) {
    return { ...known, instances: failureOf(error) }
  }
}
