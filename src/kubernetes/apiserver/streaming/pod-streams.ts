/** pods/log, exec, attach and portforward: checks the request against the pod, and passes it to the pod's kubelet. */

import { toBase64 } from '../../../base/bytes.js'
import type { Context } from '../../../kernel/context.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { ApiError, badRequest } from '../../api/meta/status.js'
import { actorOfPod } from '../../api/pods/actor-pods.js'
import { isTerminalPhase } from '../../api/pods/phase.js'
import type { HttpRequest, HttpResponse, MessageSocket } from '../../http/listener.js'
import { offeredProtocols } from '../../http/negotiate.js'
import { ignoreInput } from '../../http/upgrade.js'
import { validExecParams } from '../../kubelet-api/exec.js'
import { logOptionsOf, openLogs } from '../../kubelet-api/logs.js'
import { tunnelProtocol } from '../../kubelet-api/port-forward.js'
import { RepeatableRequest } from '../faults/repeatable-request.js'
import type { Kubelets } from '../kubelets/kubelet.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { containerOf, locate, nodeOf, podOf } from './pod.js'

interface Options {
  readonly context: Context
  readonly kubelets: Kubelets
  readonly lookup: Lookup
  readonly gates: Gates
}

export async function podLog(
  call: ApiCall,
  incoming: HttpRequest,
  { context, kubelets, lookup }: Options,
): Promise<HandlerResult | HttpResponse> {
  const target = call.target as ResourceTarget
  const options = logOptionsOf(call.query)
  const pod = await podOf(target, lookup)
  const container = containerOf(pod, call.query.get('container') ?? '')
  const node = nodeOf(pod)
  if (node === undefined) return { type: 'bytes', code: 204, headers: {}, body: new Uint8Array(0) }
  const params = { namespace: target.namespace, pod: target.name, container, ...options }
  const actor = actorOfPod(pod)
  const bytes = await (actor
    ? openLogs({ kubelet: context.actor('cluster'), clock: context.clock }, { ...params, container: actor }, call.signal)
    : kubelets(node, { skipTlsVerify: flag(call, 'insecureSkipTLSVerifyBackend', false) }).logs(params, call.signal))
  if (incoming.upgrade === 'websocket') return overWebSocket(bytes, incoming)
  return { type: 'stream', code: 200, headers: { 'content-type': 'text/plain' }, chunks: bytes }
}

/** One message a chunk after an empty one, as bytes or base64 (apiserver/pkg/util/wsstream Reader). */
function overWebSocket(bytes: AsyncIterable<Uint8Array>, incoming: HttpRequest): HttpResponse {
  const offered = offeredProtocols(incoming.headers)
  const protocol = ['binary.k8s.io', 'base64.binary.k8s.io'].find((one) => offered.includes(one)) ?? ''
  const encode = (chunk: Uint8Array): string | Uint8Array => (protocol === 'base64.binary.k8s.io' ? toBase64(chunk) : chunk)
  async function run(socket: MessageSocket): Promise<void> {
    ignoreInput(socket, incoming)
    await socket.send(encode(new Uint8Array(0)))
    for await (const chunk of bytes) await socket.send(encode(chunk))
  }
  return { type: 'websocket', protocol, headers: {}, run }
}

export async function podExec(call: ApiCall, incoming: HttpRequest, { kubelets, lookup, gates }: Options): Promise<HttpResponse> {
  const target = call.target as ResourceTarget
  const method = target.subresource?.name === 'attach' ? 'attach' : 'exec'
  const { namespace, pod, node, object } = locate(await podOf(target, lookup))
  const params = validExecParams(method, {
    namespace,
    pod,
    container: containerOf(object, call.query.get('container') ?? ''),
    command: call.query.getAll('command'),
    stdin: flag(call, 'stdin', false),
    stdout: flag(call, 'stdout', true),
    stderr: flag(call, 'stderr', true),
    tty: flag(call, 'tty', false),
  })
  const { phase } = (object.status ?? {}) as { phase?: string }
  if (isTerminalPhase(phase)) throw badRequest(`cannot exec into a container in a completed pod; current phase is ${phase}`)
  const request = isGateOn('TranslateStreamCloseWebsocketRequests', gates) ? incoming : withoutProtocol(incoming, 'v5.channel.k8s.io')
  return kubelets(node).exec(method, params, request)
}

export async function podPortForward(call: ApiCall, incoming: HttpRequest, { kubelets, lookup, gates }: Options): Promise<HttpResponse> {
  const { namespace, pod, node } = locate(await podOf(call.target as ResourceTarget, lookup))
  const request = isGateOn('PortForwardWebsockets', gates) ? incoming : withoutProtocol(incoming, tunnelProtocol)
  return kubelets(node).portForward({ namespace, pod }, call.query.getAll('ports'), request)
}

/** Withdraws one of the WebSocket subprotocols that the client offers. Throws 403 if it was the only one; kubectl then uses SPDY. */
function withoutProtocol(incoming: HttpRequest, protocol: string): HttpRequest {
  const offered = offeredProtocols(incoming.headers)
  if (!offered.includes(protocol)) return incoming
  const others = offered.filter((one) => one !== protocol)
  if (others.length === 0) throw new ApiError(403, 'Forbidden', `unable to negotiate a subprotocol: client offers [${protocol}]`)
  return new RepeatableRequest(incoming, { ...incoming.headers, 'sec-websocket-protocol': others.join(', ') })
}

function flag({ query }: ApiCall, name: string, otherwise: boolean): boolean {
  const value = query.get(name)?.toLowerCase()
  return value === undefined ? otherwise : value !== 'false' && value !== '0'
}
