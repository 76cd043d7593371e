/** A socket's address holds only 107 bytes, which a path in the data directory can exceed. */
import { open } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'

interface SocketAlias {
  /** A short path to the socket, valid until close(). */
  readonly path: string
  /** A failed call in the words of Go's gRPC client, with the socket's real path. */
  rpcError(error: unknown, prefix?: string): CodedError
  close(): Promise<void>
}

export async function openSocketAlias(socket: string): Promise<SocketAlias> {
  const parent = await open(dirname(socket))
  const path = `/proc/self/fd/${parent.fd}/${basename(socket)}`
  return {
    path,
    rpcError(error, prefix = '') {
      const code = codeOf(error) ?? 'Unknown'
      return new CodedError(code, `${prefix}rpc error: code = ${code} desc = ${messageOf(error).replace(path, () => socket)}`)
    },
    close: () => parent.close(),
  }
}
