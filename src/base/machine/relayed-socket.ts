import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'

/**
 * The socket as a plain JavaScript stream. Every HTTP/2 server in a worker thread must be given this instead of the socket.
 *
 * node:http2 reads a real socket natively. An exiting worker polls once more after JavaScript has stopped, and a request that arrives
 * then aborts the whole process ("Assertion failed: onread->IsFunction()"). Bytes relayed by JavaScript stop when it does.
 */
export function relayedSocket(socket: Socket): Duplex {
  const relay = new Duplex({
    read: () => void socket.resume(),
    writev(chunks, done) {
      socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk)), done)
    },
    final: (done) => void socket.end(done),
    destroy(_error, done) {
      socket.destroy()
      done(null)
    },
  })
  socket.on('data', (chunk: Buffer) => relay.push(chunk) || socket.pause())
  socket.on('end', () => relay.push(null))
  socket.on('error', () => relay.destroy())
  socket.on('close', () => relay.destroy())
  return relay
}
