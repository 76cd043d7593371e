import { homedir } from 'node:os'
import { join } from 'node:path'
import { CodedError } from '../errors.js'

/** $XDG_CACHE_HOME/troupe/NAME, else ~/.cache/troupe/NAME. Throws 'DataDirUnusable' for a user without a home directory. */
export function cacheDirectory(name: string): string {
  try {
    return join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'troupe', name)
  } catch (cause) {
    throw new CodedError('DataDirUnusable', "Cannot find this user's home directory. Set HOME or XDG_CACHE_HOME", { cause })
  }
}
