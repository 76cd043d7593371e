/** Compresses each chunk of a stream as gzip members of its own (RFC 1952), so that an idle stream holds no compressor. */
import { constants, gzipSync } from 'node:zlib'

let emptyMember: Uint8Array | undefined
/** Watchers that the same event woke send the same chunk. */
let last: { readonly chunk: string | Uint8Array; readonly members: Uint8Array } | undefined

/** Go's reader holds back the end of a member until the next one begins. An empty one follows, or an informer would lag by one event. */
export function gzipMembers(chunk: string | Uint8Array): Uint8Array {
  emptyMember ??= gzipSync('')
  if (chunk !== last?.chunk) last = { chunk, members: Buffer.concat([gzipSync(chunk, { level: constants.Z_BEST_SPEED }), emptyMember]) }
  return last.members
}
