/** The library's exec and port-forward for pods on other hosts, over the API server's WebSockets. */

import { joinBytes } from '../../../../base/bytes.js'
import { CodedError, messageOf } from '../../../../base/errors.js'
import type { Status } from '../../../../kubernetes/api/meta/status.js'
import { pathOf, pods } from '../../../../kubernetes/client/resources.js'
import { connectWebSocket } from '../../../../kubernetes/http/drivers/websocket.js'
import type { MessageSocket } from '../../../../kubernetes/http/listener.js'
import type { ExecDown, ExecParams, ExecUp, PodName } from '../../../../kubernetes/kubelet-api/protocol.js'
import type { Connection } from '../connection.js'
import type { ByteStream, PodStream } from './port-forward.js'

const v4 = 'v4.channel.k8s.io'
const v5 = 'v5.channel.k8s.io'
const closeStdin = Uint8Array.of(255, 0)
const onFirstChannel = (bytes: Uint8Array): Uint8Array => joinBytes([Uint8Array.of(0), bytes])

export async function connectToApi(
  { server, pki }: Connection,
  path: string,
  protocols: string[],
  signal: AbortSignal,
): Promise<MessageSocket> {
  try {
    return await connectWebSocket(
      server + path,
      protocols,
      { ca: pki.caCertificate, cert: pki.adminCertificate, key: pki.adminKey },
      signal,
    )
  } catch (error) {
    if (!messageOf(error).startsWith('{')) throw error
    const status = JSON.parse(messageOf(error)) as Status
    throw new CodedError(status.reason || 'RequestFailed', status.message ?? '', { details: status })
  }
}

export async function remoteExec(
  connection: Connection,
  { namespace, pod, container, command, stdin }: ExecParams,
  signal: AbortSignal,
): Promise<PodStream<ExecDown, Exclude<ExecUp, { type: 'resize' }>>> {
  const query = new URLSearchParams({ container, stdin: String(stdin) })
  for (const word of command) query.append('command', word)
  // Only v5 can close stdin, and a command that has started must not be left without its input.
  const socket = await connectToApi(connection, `${pathOf(pods, namespace, pod, 'exec')}?${query}`, [v5], signal).catch(
    (error: CodedError) => {
      if (!stdin || error.code !== 'Forbidden') throw error
      throw new CodedError('ExecFailed', `${error.message}; this node cannot close stdin over a WebSocket, so use kubectl exec -i`)
    },
  )
  return {
    send: (item) => socket.send(item.type === 'stdin' ? onFirstChannel(item.bytes) : closeStdin),
    close: () => socket.close(),
    async *[Symbol.asyncIterator]() {
      try {
        for await (const message of socket.received) {
          const bytes = message.subarray(1)
          if (message[0] === 3) yield exitOf(JSON.parse(new TextDecoder().decode(bytes)))
          else yield { type: message[0] === 1 ? 'stdout' : 'stderr', bytes }
        }
      } catch (cause) {
        throw new CodedError('ExecFailed', `the stream ended without an exit code: ${messageOf(cause)}`, { cause })
      }
    },
  }
}

function exitOf({ status, details, message = 'the command failed' }: Status): ExecDown {
  const code = status === 'Success' ? 0 : details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message
  return code === undefined ? { type: 'exit', code: 128, message } : { type: 'exit', code: Number(code) }
}

/** This protocol has no half-close, so the stream has no end(). */
export async function remoteDial(
  connection: Connection,
  { namespace, pod, port }: PodName & { port: number },
  signal: AbortSignal,
): Promise<ByteStream> {
  const socket = await connectToApi(connection, `${pathOf(pods, namespace, pod, 'portforward')}?ports=${port}`, [v4], signal)
  return {
    send: ({ bytes }) => socket.send(onFirstChannel(bytes)),
    close: () => socket.close(),
    async *[Symbol.asyncIterator]() {
      // The data channel and the error channel each start with a message that names the port.
      let skipped = 0
      for await (const message of socket.received) {
        if (skipped++ < 2) continue
        if (message[0] !== 0) throw new CodedError('RequestFailed', new TextDecoder().decode(message.subarray(1)))
        yield { bytes: message.subarray(1) }
      }
    },
  }
}
