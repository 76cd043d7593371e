/** The file that TROUPE_CRASH_LOG names. It lets a test suite find the crashes of clusters that run in other processes. */
import { appendFileSync } from 'node:fs'
import { messageOf } from '../../../../base/errors.js'

/** Appends one line of JSON. The write is synchronous, so that the line survives an exit right after the crash. */
export function appendToCrashLog(crash: object): void {
  const path = process.env['TROUPE_CRASH_LOG']
  if (!path) return
  try {
    appendFileSync(path, `${JSON.stringify(crash)}\n`)
  } catch (error) {
    process.emitWarning(`Cannot write to TROUPE_CRASH_LOG: ${messageOf(error)}. The crash was ${JSON.stringify(crash)}`)
  }
}
