/** Checks that the directories in which Troupe writes are writable and have room. */
import { accessSync, constants, existsSync, statfsSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, resolve } from 'node:path'
import { messageOf } from '../../base/errors.js'
import type { Check } from '../../cluster/threads/drivers/runtime-checks.js'
import { readSettings } from '../../kubernetes/images/drivers/settings.js'
import { stateDir } from '../local-clusters/registry.js'

/** Below this, a start or the first pod fails. */
const freeBytesMin = 100e6
/** Room for a few ordinary images, which are stored both packed and unpacked. */
const imageBytesWanted = 2e9

/** The path itself, or its nearest ancestor that exists. */
export function existingPart(path: string): string {
  const whole = resolve(path)
  return existsSync(whole) || dirname(whole) === whole ? whole : existingPart(dirname(whole))
}

export function checkDisk(dataDir: string): Check[] {
  const { TROUPE_IMAGE_DIR, XDG_DATA_HOME, HOME } = process.env
  const images = readSettings({ env: { TROUPE_IMAGE_DIR, XDG_DATA_HOME, HOME } }).dir
  return [
    checkPlace('data', dataDir, freeBytesMin, '--data-dir or XDG_DATA_HOME', 'delete clusters ("troupe list", "troupe delete")'),
    checkPlace('images', images, imageBytesWanted, 'TROUPE_IMAGE_DIR', 'run "troupe image prune --all"'),
    // These matter only when they fail.
    ...[checkPlace('state', stateDir(), 1e6, 'TROUPE_STATE_DIR'), checkPlace('temporary files', tmpdir(), freeBytesMin, 'TMPDIR')].filter(
      ({ status }) => status !== 'ok',
    ),
  ]
}

function checkPlace(purpose: string, path: string, bytesWanted: number, setting: string, cleanUp = 'free some space'): Check {
  const name = 'disk'
  const existing = existingPart(path)
  const elsewhere = `another directory with ${setting}`
  try {
    if (!statSync(existing).isDirectory()) throw new Error(`${existing} is not a directory`)
    accessSync(existing, constants.W_OK | constants.X_OK)
    const { bavail, bsize } = statfsSync(existing)
    const free = bavail * bsize
    const message = `${free < 1e9 ? `${Math.floor(free / 1e6)} MB` : `${(free / 1e9).toFixed(1)} GB`} free for ${purpose} in ${path}`
    if (free >= bytesWanted) return { name, status: 'ok', message }
    return { name, status: free < freeBytesMin ? 'failed' : 'warning', message, fix: `Choose ${elsewhere}, or ${cleanUp}` }
  } catch (error) {
    const fix = `Make it writable, or choose ${elsewhere}`
    return { name, status: 'failed', message: `cannot write ${purpose} in ${path}: ${messageOf(error)}`, fix }
  }
}
