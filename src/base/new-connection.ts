/**
 * Call this on a connection that is already open, just before it is given to Node's HTTP client for its first request.
 *
 * Node 24.24 and 26.15 fail a request with "socket hang up" if bytes have arrived on its socket and have not been read. That protects a
 * pooled connection from a stray response. On a new one, those bytes are the server's part of the TLS handshake, its session tickets or an
 * early response, and it is a matter of scheduling whether they have arrived. Node exempts only the sockets that are still connecting, and
 * has no option for others. So this turns off the first check, and leaves the checks before each reuse.
 */
export function asNewConnection<T extends object>(socket: T): T {
  const { _handle: handle } = socket as { _handle?: { hasPendingRead?: () => boolean } | null }
  if (handle?.hasPendingRead)
    handle.hasPendingRead = () => {
      // This uncovers the method of the prototype.
      delete handle.hasPendingRead
      return false
    }
  return socket
}
