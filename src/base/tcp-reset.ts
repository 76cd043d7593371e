/** Sends and detects TCP resets, so that a relay can pass on a broken connection as broken and not as the end of its data. */

/** The part of node:net's Socket that is used here. */
interface TcpSocket {
  readonly localPort?: number | undefined
  readonly writable: boolean
  readonly errored: Error | null
  write(bytes: Uint8Array): unknown
  resetAndDestroy(): unknown
  destroy(): unknown
}

type Probed = Omit<TcpSocket, 'resetAndDestroy' | 'destroy'>

const isWritableTcp = (socket: Probed): boolean => socket.writable && socket.localPort !== undefined && !('encrypted' in socket)

/** A TLS or unix socket cannot be reset, and is closed instead. */
export function resetSocket(socket: TcpSocket): void {
  // libuv cannot reset a socket during its shutdown either, and Node would then never close it, nor exit.
  if (isWritableTcp(socket)) socket.resetAndDestroy()
  else socket.destroy()
}

/**
 * Call it when the socket's input has ended. libuv reports a reset that arrives behind unread data as a normal end, but an empty write
 * then fails at once. The socket needs an 'error' listener.
 */
export function wasReset(socket: Probed): boolean {
  if (isWritableTcp(socket)) socket.write(new Uint8Array(0))
  return socket.errored !== null
}

/** Also for TLS, which hides the failure of an empty write. `remoteAddress` caches getpeername(2), so this asks the handle. */
export function isDisconnected(socket: object): boolean {
  const { _handle } = socket as { _handle?: { getpeername?(out: object): number } | null }
  return Boolean(_handle?.getpeername?.({}))
}

/** A TLS socket that was reset right after its handshake reports a normal end, and its writes never finish. */
export function destroyIfEndedByReset(socket: { once(event: 'end', listener: () => void): unknown; destroy(): unknown }): void {
  socket.once('end', () => isDisconnected(socket) && socket.destroy())
}
