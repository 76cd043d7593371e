/** The kubelet's HTTP routes (upstream's pkg/kubelet/server). The caller has authorized the request. */

import { badRequest } from '../api/meta/status.js'
import type { HttpRequest, HttpResponse } from '../http/listener.js'
import type { Backend } from './backend.js'
import { type ExecMethod, serveExec, validExecParams } from './exec.js'
import { logOptionsOf, openLogs } from './logs.js'
import { portsOf, servePortForward } from './port-forward.js'
import type { ExecParams, PodName, StreamTarget } from './protocol.js'
import { relayExec, relayPortForward, type Upgrade } from './relay.js'

export interface RoutedBackend extends Backend {
  /** Set if the container runtime serves exec, attach and port-forward itself. */
  readonly streamingServer?: ((target: StreamTarget) => Upgrade) | undefined
}

/** Serves `target`, a path with its query. Throws ApiError. */
export async function serveKubeletApi(backend: RoutedBackend, target: string, incoming: HttpRequest): Promise<HttpResponse> {
  const [path = ''] = target.split('?', 1)
  const query = new URLSearchParams(target.slice(path.length + 1))
  const [, route, ...names] = path.split('/')
  const isUpgrade = route === 'exec' || route === 'attach' || route === 'portForward'
  if (incoming.method !== 'GET' && incoming.method !== (isUpgrade ? 'POST' : 'HEAD')) return textResponse(405, '405: Method Not Allowed')
  if (!isUpgrade && route !== 'containerLogs') {
    const { status, contentType, body } = await backend.get(target, incoming.signal)
    return { type: 'whole', status, headers: { 'content-type': contentType }, body }
  }
  const container = route === 'portForward' ? '' : (names.pop() ?? '')
  const pod = podNameOf(names)
  if (!pod) return textResponse(404, '404 page not found\n')
  const { streamingServer } = backend
  if (route === 'portForward') {
    const ports = query.getAll('port')
    if (!streamingServer) return servePortForward(backend, pod, ports, incoming)
    return relayPortForward(streamingServer({ type: route, ...pod, ports: ports.length > 0 ? portsOf(ports) : [] }), incoming)
  }
  if (route !== 'containerLogs') {
    const params = execParamsOf(route, { ...pod, container }, query)
    return streamingServer
      ? relayExec(streamingServer({ type: route, ...params }), params, incoming)
      : serveExec(backend, route, params, incoming)
  }
  const stream = query.get('stream') ?? 'All'
  if (stream !== 'All') throw badRequest(`unable to return the given log stream: ${JSON.stringify(stream)}`)
  const chunks = await openLogs(backend, { ...pod, container, ...logOptionsOf(query) }, incoming.signal)
  return { type: 'stream', status: 200, headers: { 'content-type': 'text/plain' }, chunks }
}

function podNameOf([namespace, pod, uid, ...more]: readonly string[]): PodName | undefined {
  return namespace && pod && more.length === 0 ? { namespace, pod, ...(uid ? { uid } : {}) } : undefined
}

function execParamsOf(method: ExecMethod, container: PodName & { container: string }, query: URLSearchParams): ExecParams {
  const flag = (name: string): boolean => query.get(name) === '1'
  const streams = { stdin: flag('input'), stdout: flag('output'), stderr: flag('error'), tty: flag('tty') }
  return validExecParams(method, { ...container, command: query.getAll('command'), ...streams })
}

export function textResponse(status: number, body: string): HttpResponse {
  return { type: 'whole', status, headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' }, body }
}
