/**
 * How one command reaches the process that runs a cluster: JSON over HTTP on a unix socket that only its user can open.
 *
 *   GET  /status             ClusterStatus
 *   GET  /actors             ActorInfo[]
 *   POST /actors/NAME/kill   204; 200 {killed: false} when it was not running; 404 when there is no such actor
 *   POST /chaos              carries the plan in the body out: a line of JSON an event, at last the result; ends with its caller
 *   POST /chaos/cancel/ID    204; ends that run early
 *   POST /chaos/install       204 when the kinds of chaos are served
 *   POST /chaos/heal         the names of the plans and faults that were stopped
 *   POST /journal            see journal-socket.ts
 *   GET  /trace?ms=MS        a trace of so many milliseconds from now on, as NDJSON
 *   .../store/...            what cli/store-socket.ts lists
 *   POST /control/NAME       see cli/control-socket.ts
 *   POST /down               204 when the cluster has begun to stop
 */

import { chmod, rm } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { CodedError, messageOf } from '../base/errors.js'
import type { ActorCrash, ActorInfo, Cluster, Problem } from '../index.js'
import type { JoinedNode } from '../join/types.js'
import { formatHeader, formatRecord } from '../trace/file.js'
import { cancelChaos, streamChaos } from './chaos-socket.js'
import { serveControls } from './control-socket.js'
import { streamJournal } from './journal-socket.js'
import { receive, receiveText } from './socket-client.js'
import { serveStore } from './store-socket.js'

export interface ClusterStatus {
  readonly name: string
  readonly state: Cluster['state']
  readonly server: string
  readonly kubeconfig: string
  readonly dataDir: string
  /** Where etcd's API is served, and the files that open it. */
  readonly etcd?: Cluster['etcd']
  readonly pid: number
  readonly startedAt: number
  readonly actors: { readonly running: number; readonly total: number; readonly restarts: number; readonly dormant?: number }
  readonly problems?: readonly Problem[]
  readonly crashes?: readonly ActorCrash[]
}

/** Serves a cluster's commands; `down` is called once when it is asked to stop. Resolves when the socket listens. */
export async function serveCommands(
  path: string,
  cluster: Cluster | JoinedNode,
  startedAt: number,
  down: () => void,
): Promise<{ close(): Promise<void> }> {
  const control = 'store' in cluster && serveControls(cluster)
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const route = `${request.method} ${request.url}`
    const send = (status: number, body?: unknown) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(body === undefined ? '' : JSON.stringify(body))
    if (route === 'GET /status') return void send(200, await statusOf(cluster, startedAt))
    if (route === 'GET /actors') return void send(200, await cluster.actors())
    const kill = /^POST \/actors\/([^/]+)\/kill$/.exec(route)
    if (kill) {
      const killed = await cluster.kill(decodeURIComponent(kill[1] ?? ''))
      return void (killed ? send(204) : send(200, { killed }))
    }
    if (route === 'POST /down') {
      send(204)
      return down()
    }
    if (route === 'POST /journal') return streamJournal(cluster, request, response)
    if (!control || !('store' in cluster))
      throw new CodedError('InvalidOption', `"${cluster.name}" is a joined node. Run this command on a control-plane host.`)
    if (route === 'POST /chaos') return streamChaos(cluster, request, response)
    const cancelled = /^POST \/chaos\/cancel\/(.+)$/.exec(route)?.[1]
    if (cancelled) return void send(204, cancelChaos(cancelled))
    if (route === 'POST /chaos/heal') return void send(200, await cluster.chaos.healAll())
    if (route === 'POST /chaos/install') {
      await cluster.chaos.install()
      return void send(204)
    }
    const trace = /^GET \/trace\?ms=(\d+)$/.exec(route)
    if (trace) return sendTrace(cluster, Number(trace[1]), response)
    if (request.url?.startsWith('/store')) return serveStore(cluster.store, request, response)
    if (route.startsWith('POST /control/')) return void send(200, await control(request))
    send(404, { code: 'NotFound', message: `Cannot ${route}: no such command` })
  }
  const server = createServer((request, response) => {
    answer(request, response).catch((error: unknown) => {
      // The status has been sent, so only a broken connection tells the client that the body is incomplete.
      if (response.headersSent) return void response.destroy()
      const code = error instanceof CodedError ? error.code : 'Internal'
      response
        .writeHead(code === 'NoSuchActor' ? 404 : 500, { 'content-type': 'application/json' })
        .end(JSON.stringify({ code, message: messageOf(error) }))
    })
  })
  // A named pipe is not a file. By default only its creator and administrators can write to it.
  const isFile = process.platform !== 'win32'
  if (isFile) await rm(path, { force: true })
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(path, resolve))
  if (isFile) await chmod(path, 0o600)
  return {
    async close() {
      server.closeAllConnections()
      await new Promise((resolve) => server.close(resolve))
      if (isFile) await rm(path, { force: true })
    },
  }
}

/** Records and sends as it comes; a reader that leaves ends it. */
async function sendTrace(cluster: Cluster, ms: number, response: ServerResponse): Promise<void> {
  const over = new AbortController()
  response.once('close', () => over.abort())
  const recording = cluster.trace({ signal: over.signal })
  const timer = setTimeout(() => over.abort(), ms)
  async function* lines(): AsyncGenerator<string> {
    yield `${formatHeader(recording.header)}\n`
    for await (const record of recording) yield `${formatRecord(record)}\n`
    if (!over.signal.aborted) throw new CodedError('NotRunning', 'The cluster stopped during the recording')
  }
  await pipeline(lines, response.writeHead(200, { 'content-type': 'application/x-ndjson' })).finally(() => clearTimeout(timer))
}

async function statusOf(cluster: Cluster | JoinedNode, startedAt: number): Promise<ClusterStatus> {
  const [actors, { state, problems }] = await Promise.all([cluster.actors(), cluster.status()])
  return {
    name: cluster.name,
    state,
    server: cluster.server,
    kubeconfig: cluster.kubeconfigPath,
    dataDir: cluster.dataDir,
    ...('etcd' in cluster ? { etcd: cluster.etcd } : {}),
    pid: process.pid,
    startedAt,
    actors: {
      running: actors.filter(({ state }) => state === 'running').length,
      total: actors.length,
      restarts: actors.reduce((sum, { restarts }) => sum + restarts, 0),
      dormant: actors.filter(({ dormant }) => dormant).length,
    },
    problems,
    crashes: cluster.crashes(),
  }
}

/** Sends one command. Rejects with the cluster's CodedError, or 'NotRunning' when nobody answers. */
export async function sendCommand<T>(socketPath: string, method: 'GET' | 'POST', path: string): Promise<T> {
  const body = await receiveText(socketPath, { method, path, timeoutMs: 10_000 })
  return (body === '' ? undefined : JSON.parse(body)) as T
}

/** Sends one command with a body and yields the lines of its response. Throws as sendCommand does. */
export async function* streamCommand<T>(socketPath: string, path: string, body: unknown, signal: AbortSignal): AsyncGenerator<T> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of receive(socketPath, { method: 'POST', path, body, signal })) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) yield JSON.parse(line) as T
  }
}

export type { ActorInfo }
