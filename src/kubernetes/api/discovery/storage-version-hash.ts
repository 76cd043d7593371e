/**
 * Discovery's storageVersionHash. It changes with a resource's storage version, which tells clients that objects need to be rewritten
 * (apiserver/pkg/endpoints/discovery/storageversionhash.go).
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { toBase64 } from '../../../base/bytes.js'
import type { GroupVersionKind } from '../meta/object.js'

/** Base64 of the first eight bytes of the SHA-256 of `group/version/kind`. */
export function storageVersionHash({ group, version, kind }: GroupVersionKind): string {
  const digest = sha256(new TextEncoder().encode(`${group}/${version}/${kind}`))
  return toBase64(digest.subarray(0, 8))
}
