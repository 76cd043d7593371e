import type { Socket } from 'node:net'

/** Closes a connection so that the peer sees an error instead of the end of the data. Only plain TCP can do that. */
export function resetSocket(socket: Socket): void {
  // libuv cannot reset a socket during its shutdown, and Node would then leak the descriptor.
  const canReset = socket.remotePort !== undefined && !('encrypted' in socket) && !socket.writableEnded && !socket.destroyed
  if (canReset) socket.resetAndDestroy()
  else socket.destroy()
}
