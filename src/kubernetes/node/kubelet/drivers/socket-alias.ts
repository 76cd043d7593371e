/** Gives a unix socket a short path under /proc/self/fd. A socket address holds only 107 bytes, and its real path can be longer. */
import { open } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { CodedError, codeOf, messageOf } from '../../../../base/errors.js'

interface SocketAlias {
  /** A short path to the socket, valid until close(). */
  readonly path: string
  /** Converts a failed call's error to the wording of Go's gRPC client, with the socket's real path in place of the alias. */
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
