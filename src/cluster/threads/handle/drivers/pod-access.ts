/** How a chaos plan's probes and clients reach pods and Services. Neither path needs the API server. */

import { once } from 'node:events'
import { createConnection, type Socket } from 'node:net'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { sendRequest } from '../../../../base/machine/http-request.js'
import { openTunnel } from '../../../../base/machine/socket-request.js'
import { asNewConnection } from '../../../../base/new-connection.js'
import { type PodAccess, type ProgramOptions, type ServiceRequest, userAgent } from '../../../../faults/fault-target.js'
import { unavailable } from '../../../../faults/in-cluster.js'
import type { Context } from '../../../../kernel/context.js'
import type { Pod } from '../../../../kubernetes/api/types/core-v1.js'
import type { KubeletProtocol } from '../../../../kubernetes/node/kubelet/protocol.js'
import type { DialTarget } from '../../../../kubernetes/node/network/protocol.js'

/** Where cluster IPs are: behind the pod network's socket, on the host's loopback, or out of reach. */
export type ServiceRoute = { readonly socket: string } | 'loopback' | undefined

export function createPodAccess(context: Context, route: ServiceRoute): PodAccess {
  return {
    exec: (pod, container, command, options) =>
      exec(context, pod, container, command, options).catch((error: unknown) => {
        throw unavailable(`cannot run ${command[0]} in ${pod.metadata.namespace}/${pod.metadata.name}: ${messageOf(error)}`)
      }),
    async request(request, signal) {
      const socket = await connect(route, request, signal)
      try {
        return request.path === undefined ? 0 : await statusOf(socket, request, signal)
      } finally {
        socket.destroy()
      }
    },
  }
}

async function exec(context: Context, pod: Pod, container: string, command: readonly string[], options: ProgramOptions): Promise<number> {
  const { signal, closeStdin, onOutput, onStart } = options
  const { namespace = '', name, uid = '' } = pod.metadata
  const kubelet = context.actor<KubeletProtocol>(`kubelet-${pod.spec?.nodeName}`)
  // An exec is not acknowledged, so a paused kubelet would look like a command that hangs.
  await kubelet.call('http', { path: '/healthz' }, { signal })
  onStart?.()
  const streams = { stdin: closeStdin !== undefined, stdout: true, stderr: true, tty: false }
  const stream = kubelet.stream('exec', { namespace, pod: name, uid, container, command, ...streams, killOnClose: true }, { signal })
  const endInput = (): void => void stream.send({ type: 'stdin-end' }).catch(() => {})
  if (closeStdin?.aborted) endInput()
  closeStdin?.addEventListener('abort', endInput, { once: true })
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() }
  try {
    for await (const item of stream) {
      if (item.type !== 'exit') onOutput(decoders[item.type].decode(item.bytes, { stream: true }), item.type)
      else if (item.message) throw new Error(item.message)
      else return item.code
    }
    throw new Error('the stream ended without an exit code')
  } finally {
    stream.close()
  }
}

/** What the network answers. Any other error is Troupe's own, such as a runtime server that is restarting. */
const networkErrors: readonly unknown[] = ['ECONNREFUSED', 'ECONNRESET', 'EHOSTUNREACH', 'ENETUNREACH', 'ETIMEDOUT', 'EPERM']

async function connect(route: ServiceRoute, { host, port, fromPod, hostName }: ServiceRequest, signal: AbortSignal): Promise<Socket> {
  if (!route) throw new CodedError('InvalidPlan', 'Service probes need the oci runtime, or the process runtime on Linux')
  try {
    const target: DialTarget = { host, port, ...(fromPod ? { fromPod } : {}) }
    if (route !== 'loopback') return await openTunnel(route.socket, target, signal)
    const socket = createConnection({ host, port, signal }).on('error', () => {})
    return await once(socket, 'connect').then(() => socket)
  } catch (error) {
    const { code, address } = error as NodeJS.ErrnoException & { address?: string }
    const message = `cannot connect to ${hostName}:${port}: ${messageOf(error)}`
    throw networkErrors.includes(code) && address === host ? new Error(message) : unavailable(message)
  }
}

async function statusOf(socket: Socket, { hostName, port, path }: ServiceRequest, signal: AbortSignal): Promise<number> {
  const headers = { host: `${hostName}:${port}`, 'user-agent': userAgent }
  const response = await sendRequest({ createConnection: () => asNewConnection(socket), path, headers, signal }).catch((error: unknown) => {
    throw new Error(`no response from ${headers.host}: ${messageOf(error)}`)
  })
  return response.on('error', () => {}).statusCode ?? 0
}
