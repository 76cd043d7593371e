/** Detects whether this process runs in a user namespace other than the machine's first, which maps every id to itself. */
import { readFileSync } from 'node:fs'

export function isInUserNamespace(): boolean {
  try {
    return !/^\s*0\s+0\s+4294967295\s*$/.test(readFileSync('/proc/self/uid_map', 'utf8'))
  } catch {
    // The kernel has no user namespaces.
    return false
  }
}
