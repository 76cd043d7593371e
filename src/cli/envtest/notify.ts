/**
 * Shows a launcher's errors and warnings to the person who runs the tests. envtest sends a launcher's output to /dev/null, and reports
 * any failed start as a timeout.
 */
import { closeSync, constants, fstatSync, openSync, statSync, writeSync } from 'node:fs'

const parent = process.ppid

/** Writes a line to stderr. If that is discarded, also to the test binary's stderr, which only Linux offers, or else to the terminal. */
export function notify(line: string): void {
  process.stderr.write(`${line}\n`)
  if (process.ppid !== parent || !isStderrDiscarded()) return
  if (!tryWrite(`/proc/${parent}/fd/2`, `${line}\n`)) tryWrite('/dev/tty', `${line}\n`)
}

function isStderrDiscarded(): boolean {
  const stderr = fstatSync(2)
  return stderr.isCharacterDevice() && stderr.rdev === statSync('/dev/null').rdev
}

function tryWrite(path: string, text: string): boolean {
  let file: number | undefined
  try {
    // The parent has its own offset in a regular file, so the two would overwrite each other.
    if (statSync(path).isFile()) return false
    file = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
    writeSync(file, text)
    return true
  } catch {
    return false
  } finally {
    if (file !== undefined) closeSync(file)
  }
}
