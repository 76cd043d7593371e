/**
 * Call this on a connection that is already open, just before it is given to Node's HTTP client for its first request.
 *
 * Node 24.24 and 26.15 fail a request with "socket hang up" if its socket has unread bytes. That check protects a pooled connection from a
 * stray response. On a new connection, unread bytes are harmless: they are the server's part of the TLS handshake, its session tickets or
 * an early response, and timing decides whether they have arrived. Node exempts only sockets that are still connecting, and has no option
 * for others. So this function disables the check for the first request, and keeps it for each reuse of the connection.
 */
export function asNewConnection<T extends object>(socket: T): T {
  const { _handle: handle } = socket as { _handle?: { hasPendingRead?: () => boolean } | null }
  if (handle?.hasPendingRead)
    handle.hasPendingRead = () => {
      // Deleting this override restores the prototype's method for later checks.
      delete handle.hasPendingRead
      return false
    }
  return socket
}
