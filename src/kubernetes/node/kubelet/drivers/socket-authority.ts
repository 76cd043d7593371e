/**
 * Older versions of grpc-go send a socket's path as the request's :authority. Go's server accepts that, but the HTTP/2 server of Node.js
 * resets the stream because of the slashes, and has no option to allow them. So for the two standard socket paths, this file replaces the
 * slashes with dashes in the incoming bytes.
 */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'

/** Each path in HPACK's Huffman code, with slashes and with dashes. Both have the same length, so the frames stay valid. */
const replacements = [
  // /var/lib/kubelet/device-plugins/kubelet.sock
  ['63b8ec628346c75b632d054b1217b98855aba2d98d5218eb6c65a0a95d07275f', '5bb8ec5a8346b75b632d054ad217b98855aba2d98d5216eb6c65a0a95d07275f'],
  // /var/lib/kubelet/pod-resources/kubelet.sock
  ['63b8ec628346c75b632d054b159e45ac2a0f6d842a18eb6c65a0a95d07275f', '5bb8ec5a8346b75b632d054ad59e45ac2a0f6d842a16eb6c65a0a95d07275f'],
] as const

/**
 * Wraps a connection to apply the replacements. It searches each chunk separately, which is enough because a client sends a request's
 * headers in one small write, and a unix socket does not split that.
 */
export function withValidAuthority(socket: Socket): Duplex {
  const connection = new Duplex({
    read: () => void socket.resume(),
    write: (bytes, _, done) => void socket.write(bytes, done),
    final: (done) => void socket.end(done),
  })
  socket.on('data', (bytes: Buffer) => {
    for (const [path, valid] of replacements) {
      const at = bytes.indexOf(path, 0, 'hex')
      if (at >= 0) bytes.write(valid, at, 'hex')
    }
    if (!connection.push(bytes)) socket.pause()
  })
  socket.on('close', () => connection.destroy())
  return connection.on('error', () => {}).on('close', () => socket.destroy())
}
