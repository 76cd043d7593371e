/**
 * Kubernetes' channel protocol over a WebSocket (remotecommand v5, v4 and earlier). Each message starts with its channel number. In the
 * base64 variants, the number is a digit and the payload is base64 text. v5 adds half-close: a message on channel 255 names a channel that
 * has ended.
 */

import { bytesOfBase64, toBase64 } from '../../base/bytes.js'
import { ApiError, badRequest } from '../api/meta/status.js'
import type { HttpRequest, HttpResponse, MessageSocket } from './listener.js'
import { offeredProtocols } from './negotiate.js'

/** An exec, attach or port-forward session over numbered channels. */
export interface ChannelSession {
  /** Runs until the session ends. `receive` yields the client's data by channel, and 'close' when the client half-closes a channel. */
  run(io: {
    readonly protocol: string
    send(channel: number, bytes: Uint8Array): Promise<void>
    receive: AsyncIterable<
      { readonly type: 'data'; readonly channel: number; readonly bytes: Uint8Array } | { readonly type: 'close'; readonly channel: number }
    >
  }): Promise<void>
}

/** v5's half-close channel. */
const closeChannel = 255

type Received =
  { readonly type: 'data'; readonly channel: number; readonly bytes: Uint8Array } | { readonly type: 'close'; readonly channel: number }

/** Negotiates a subprotocol and accepts the WebSocket. Throws ApiError 400 or 403. */
export function acceptChannels(session: ChannelSession, protocols: readonly string[], incoming: HttpRequest): HttpResponse {
  if (incoming.upgrade !== 'websocket') throw badRequest('Upgrade request required')
  const offered = offeredProtocols(incoming.headers)
  const protocol = offered.length === 0 ? '' : offered.find((one) => protocols.includes(one))
  if (protocol === undefined || (protocol === '' && !protocols.includes('')))
    throw new ApiError(
      403,
      'Forbidden',
      `unable to negotiate a subprotocol: client offers [${offered.join(' ')}], server supports [${protocols.join(' ')}]`,
    )
  return { type: 'websocket', protocol, headers: {}, run: (socket) => runChannels(socket, session) }
}

export async function runChannels(socket: MessageSocket, session: ChannelSession): Promise<void> {
  const text = socket.protocol.startsWith('base64.') || socket.protocol.includes('.base64.')
  const halfCloses = socket.protocol === 'v5.channel.k8s.io'
  await session.run({
    protocol: socket.protocol,
    send: (channel, bytes) => socket.send(text ? `${channel}${toBase64(bytes)}` : withChannel(channel, bytes)),
    receive: received(socket, text, halfCloses),
  })
}

async function* received(socket: MessageSocket, text: boolean, halfCloses: boolean): AsyncGenerator<Received> {
  for await (const message of socket.received) {
    const first = message[0]
    if (first === undefined) continue
    if (text) yield { type: 'data', channel: first - 0x30, bytes: fromBase64(message.subarray(1)) }
    else if (halfCloses && first === closeChannel) yield { type: 'close', channel: message[1] ?? 0 }
    else yield { type: 'data', channel: first, bytes: message.subarray(1) }
  }
}

function withChannel(channel: number, bytes: Uint8Array): Uint8Array {
  const message = new Uint8Array(bytes.length + 1)
  message[0] = channel
  message.set(bytes, 1)
  return message
}

function fromBase64(text: Uint8Array): Uint8Array {
  try {
    return bytesOfBase64(new TextDecoder().decode(text))
  } catch {
    throw badRequest('illegal base64 data')
  }
}
