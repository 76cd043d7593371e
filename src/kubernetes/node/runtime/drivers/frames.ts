/**
 * The wire protocol between the runtime server and its clients, over a unix socket. It does not use the kernel's codec, because the server
 * is not an actor: it must start fast, import little, and outlive every kubelet. Each frame is:
 *
 * u32 length of the rest, u32 length of the header, JSON header, raw payload
 *
 * A connection starts with a Hello. A 'control' connection then carries calls, results and events. Each exec or attach session has its own
 * connection, so that a slow reader blocks only that session.
 */
import type { Socket } from 'node:net'

export type Hello =
  | { readonly type: 'control'; readonly node: string }
  | {
      readonly type: 'exec'
      readonly container: string
      readonly command: readonly string[]
      readonly stdin: boolean
      readonly tty: boolean
      readonly killOnClose?: boolean | undefined
    }
  | { readonly type: 'attach'; readonly container: string; readonly stdin: boolean; readonly tty: boolean }

export interface Frame {
  readonly header: Record<string, unknown>
  readonly payload: Buffer
}

const frameBytesMax = 64 * 1024 * 1024

export function encodeFrame(header: object, payload: Uint8Array = new Uint8Array(0)): Buffer {
  const text = Buffer.from(JSON.stringify(header))
  const head = Buffer.alloc(8)
  head.writeUInt32BE(4 + text.length + payload.length, 0)
  head.writeUInt32BE(text.length, 4)
  return Buffer.concat([head, text, payload])
}

/** Sends a frame. Returns false if the caller should wait for 'drain'. */
export function sendFrame(socket: Socket, header: object, payload?: Uint8Array): boolean {
  return socket.destroyed ? true : socket.write(encodeFrame(header, payload))
}

/** Calls `receive` with each complete frame. A frame with an invalid length destroys the socket. */
export function readFrames(socket: Socket, receive: (frame: Frame) => void): void {
  let rest: Buffer = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    rest = rest.length ? Buffer.concat([rest, chunk]) : chunk
    while (rest.length >= 8) {
      const length = rest.readUInt32BE(0)
      if (length > frameBytesMax || length < 4) {
        socket.destroy(new Error(`Cannot read a frame of ${length} bytes`))
        return
      }
      if (rest.length < 4 + length) return
      const headerLength = rest.readUInt32BE(4)
      const header = JSON.parse(rest.toString('utf8', 8, 8 + headerLength)) as Record<string, unknown>
      const payload = rest.subarray(8 + headerLength, 4 + length)
      rest = rest.subarray(4 + length)
      receive({ header, payload })
    }
  })
}
