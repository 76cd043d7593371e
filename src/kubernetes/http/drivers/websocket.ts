/** MessageSockets on ws. */

import { text } from 'node:stream/consumers'
import { type ClientOptions, WebSocket } from 'ws'
import { CodedError } from '../../../base/errors.js'
import { keepAlive } from '../../../base/keep-alive.js'
import { limits } from '../../../base/limits.js'
import { lingerMsMax } from '../../../base/linger.js'
import { respondToPings } from '../../../base/websocket-pings.js'
import type { MessageSocket } from '../listener.js'
import { receivedFrom } from './byte-duplex.js'

/** Bytes a WebSocket may hold unsent before its sender is made to wait. */
const unsentBytesMax = 1024 * 1024
/** RFC 6455 section 7.4.1. */
const normalClosure = 1000
const noStatus = 1005

/** For every WebSocket given to messageSocket(). A slow peer reaches the close frame only after the data before it. */
export const webSocketOptions = { perMessageDeflate: false, maxPayload: limits.messageBytesMax, autoPong: false, closeTimeout: lingerMsMax }

export function messageSocket(websocket: WebSocket, protocol: string): MessageSocket {
  respondToPings(websocket)
  let flushed: Promise<unknown> = Promise.resolve()
  return {
    protocol,
    async send(message) {
      if (websocket.readyState !== WebSocket.OPEN) throw new CodedError('RequestFailed', 'the WebSocket is closed')
      const sent = new Promise<Error | undefined>((resolve) => websocket.send(message, { binary: typeof message !== 'string' }, resolve))
      flushed = sent
      const error = websocket.bufferedAmount >= unsentBytesMax && (await sent)
      if (error) throw error
    },
    received: receivedFrom(
      (push, end) => {
        websocket.on('message', (data: Buffer | ArrayBuffer | Buffer[]) =>
          push(Array.isArray(data) ? Buffer.concat(data) : Buffer.from(data as Buffer)),
        )
        websocket.on('close', (code) =>
          end(
            code === normalClosure || code === noStatus
              ? undefined
              : new CodedError('RequestFailed', `the WebSocket closed with code ${code}`),
          ),
        )
      },
      () => websocket.pause(),
      () => websocket.resume(),
    ),
    close(code = normalClosure, reason = '') {
      if (code === normalClosure) void flushed.then(() => websocket.close(code, reason))
      else websocket.close(code, reason)
    },
  }
}

/** The signal closes the socket. Rejects with 'RequestFailed'; if the server refused, the message is its response body. */
export function connectWebSocket(url: string, protocols: string[], options: ClientOptions, signal: AbortSignal): Promise<MessageSocket> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    const websocket = new WebSocket(url, protocols, { ...options, ...webSocketOptions })
    const fail = (message: string): void => {
      reject(new CodedError('RequestFailed', message))
      websocket.terminate()
    }
    signal.addEventListener('abort', () => websocket.terminate(), { once: true })
    websocket.on('error', (error) => fail(error.message))
    websocket.once('unexpected-response', (_, response) => void text(response).catch(String).then(fail))
    websocket.once('upgrade', ({ socket }) => keepAlive(socket))
    websocket.once('open', () => resolve(messageSocket(websocket, websocket.protocol)))
  })
}
