/**
 * Handles exec and attach: relays stdin, stdout, stderr and the exit status between the client's channels and the kubelet
 * (kubelet/pkg/cri/streaming/remotecommand).
 */

import type { Stream } from '../../kernel/stream.js'
import { badRequest, internalError, type Status } from '../api/meta/status.js'
import { acceptChannels, type ChannelSession } from '../http/channels.js'
import type { HttpRequest, HttpResponse } from '../http/listener.js'
import { acceptSpdyChannels } from '../http/spdy-channels.js'
import { requestsSpdy } from '../http/upgrade.js'
import { type Backend, chunksOf, kubeletError } from './backend.js'
import type { ExecDown, ExecParams, ExecUp } from './protocol.js'

/** The remotecommand channel numbers. */
const channel = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4 } as const

/** The supported subprotocols. Those before v4 send errors as plain text. */
const execProtocols = ['v5.channel.k8s.io', 'v4.channel.k8s.io', 'v4.base64.channel.k8s.io', 'channel.k8s.io', 'base64.channel.k8s.io', '']

type Channels = Parameters<ChannelSession['run']>[0]
const encoder = new TextEncoder()
const decoder = new TextDecoder()

export type ExecMethod = 'exec' | 'attach'

/** Throws ApiError 400. */
export function validExecParams(method: ExecMethod, params: ExecParams): ExecParams {
  if (!params.stdin && !params.stdout && !params.stderr) throw badRequest('you must specify at least 1 of stdin, stdout, stderr')
  if (method === 'exec' && params.command.length === 0) throw badRequest('you must specify at least 1 command for the container')
  // A TTY merges stderr into stdout.
  return { ...params, command: method === 'exec' ? params.command : [], stderr: params.stderr && !params.tty }
}

export function serveExec({ kubelet, compression }: Backend, method: ExecMethod, params: ExecParams, incoming: HttpRequest): HttpResponse {
  const session = execSession(params, () => kubelet.stream(method, params, { signal: incoming.signal }))
  if (!requestsSpdy(incoming)) return acceptChannels(session, execProtocols, incoming)
  const streams = ['error', ...(['stdin', 'stdout', 'stderr'] as const).filter((name) => params[name]), ...(params.tty ? ['resize'] : [])]
  return acceptSpdyChannels(session, streams, incoming, compression)
}

function execSession(params: ExecParams, open: () => Stream<ExecDown, ExecUp>): ChannelSession {
  return {
    async run(channels) {
      // Output for a client that has closed is discarded, so that its input is still delivered.
      const io: Channels = { ...channels, send: (to, bytes) => channels.send(to, bytes).catch(() => {}) }
      const stream = open()
      // An empty message on the lowest writable channel signals to the client that the streams are ready.
      await io.send(params.stdout ? channel.stdout : params.stderr ? channel.stderr : channel.error, new Uint8Array(0))
      void forward(io, stream, params)
      const status = await outputOf(io, stream, params)
      const asText = io.protocol !== 'v5.channel.k8s.io' && !io.protocol.startsWith('v4.')
      if (!asText) return io.send(channel.error, encoder.encode(JSON.stringify(status)))
      if (status.status === 'Failure') await io.send(channel.error, encoder.encode(status.message ?? ''))
    },
  }
}

/** Forwards stdin and resize events to the kubelet until either side ends. */
async function forward(io: Channels, stream: Stream<ExecDown, ExecUp>, { stdin, tty }: ExecParams): Promise<void> {
  try {
    for await (const received of io.receive) {
      if (received.channel === channel.stdin && stdin) {
        if (received.type === 'close') await stream.send({ type: 'stdin-end' })
        else for (const bytes of chunksOf(received.bytes)) await stream.send({ type: 'stdin', bytes })
      } else if (received.channel === channel.resize && tty && received.type === 'data')
        for (const size of sizesIn(received.bytes)) await stream.send(size)
    }
    // The client has closed. The kubelet delivers the input that it holds, and then ends the session.
    stream.close()
  } catch {
    stream.close()
  }
}

/** Parses terminal sizes, one JSON object per line. Malformed lines are ignored. */
function sizesIn(bytes: Uint8Array): ExecUp[] {
  return decoder
    .decode(bytes)
    .split('\n')
    .flatMap((line): ExecUp[] => {
      try {
        const { Width: width, Height: height } = JSON.parse(line) as { Width?: unknown; Height?: unknown }
        return typeof width === 'number' && typeof height === 'number' ? [{ type: 'resize', width, height }] : []
      } catch {
        return []
      }
    })
}

/** Forwards the command's output to the client, and returns the final status. */
async function outputOf(io: Channels, stream: Stream<ExecDown, ExecUp>, wanted: ExecParams): Promise<RemoteStatus> {
  try {
    for await (const item of stream) {
      if (item.type === 'exit') return exitStatus(item.code, item.message)
      if (wanted[item.type]) await io.send(channel[item.type], item.bytes)
    }
    return internalError('the session ended without an exit code').status
  } catch (error) {
    return kubeletError(error).status
  }
}

/** metav1.Status as remotecommand sends it, without kind and apiVersion. */
type RemoteStatus = Omit<Status, 'kind' | 'apiVersion'>

const success: RemoteStatus = { metadata: {}, status: 'Success' }

function exitStatus(code: number, message: string | undefined): RemoteStatus {
  if (message !== undefined)
    return {
      metadata: {},
      status: 'Failure',
      message: `Internal error occurred: ${message}`,
      reason: 'InternalError',
      details: internalError(message).status.details ?? {},
      code: 500,
    }
  if (code === 0) return success
  return {
    metadata: {},
    status: 'Failure',
    message: `command terminated with non-zero exit code: command terminated with exit code ${code}`,
    reason: 'NonZeroExitCode',
    details: { causes: [{ reason: 'ExitCode', message: String(code) }] },
  }
}
