/** Framing of DNS messages over TCP: each has a two-byte length prefix (RFC 1035, 4.2.2). */
import type { Socket } from 'node:net'

export function frameOf(message: Uint8Array): Buffer {
  const length = Buffer.alloc(2)
  length.writeUInt16BE(message.length)
  return Buffer.concat([length, message])
}

/** Pauses `source`, the socket whose input caused the message, while `socket` is full. */
export function writeFrame(socket: Socket, message: Uint8Array, source: Socket): void {
  if (!socket.writable || socket.write(frameOf(message)) || source.isPaused()) return
  source.pause()
  socket.once('drain', () => source.resume())
}

/** Calls back with each received message. Buffers at most one incomplete message, which is at most 64 KiB. */
export function readFrames(socket: Socket, onMessage: (message: Uint8Array) => void): void {
  let buffered: Buffer = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    buffered = buffered.length > 0 ? Buffer.concat([buffered, chunk]) : chunk
    while (buffered.length >= 2 && buffered.length >= 2 + buffered.readUInt16BE(0)) {
      const end = 2 + buffered.readUInt16BE(0)
      onMessage(buffered.subarray(2, end))
      buffered = buffered.subarray(end)
    }
  })
}
