/** Where Troupe keeps this user's state and data. */
import { homedir } from 'node:os'
import { join } from 'node:path'
import { CodedError } from '../errors.js'

/** A user without a passwd entry has a home directory only if $HOME is set. The error offers `variable` in its place. */
export function home(variable: string): string {
  try {
    return homedir()
  } catch (cause) {
    throw new CodedError('DataDirUnusable', `Cannot find this user's home directory. Set HOME or ${variable}`, { cause })
  }
}

/** The registry's directory: $TROUPE_STATE_DIR, else $XDG_STATE_HOME/troupe, else ~/.local/state/troupe. */
export function stateDir(): string {
  const { TROUPE_STATE_DIR, XDG_STATE_HOME } = process.env
  return TROUPE_STATE_DIR || join(XDG_STATE_HOME || join(home('TROUPE_STATE_DIR'), '.local', 'state'), 'troupe')
}
