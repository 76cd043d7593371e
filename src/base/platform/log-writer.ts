/** Writes a long-running command's log to a reader that may stall, such as a pipe. */
import type { Writable } from 'node:stream'

const unreadBytesMax = 4 * 1024 * 1024

/** Drops lines while too much is unread. `notice` formats the warning that is written when the reader has caught up. */
export function createLogWriter(output: Writable, notice = (message: string): string => `Warning: ${message}`): (line: string) => void {
  let dropped = 0
  const report = (): void => {
    output.write(`${notice(`${dropped} log lines were dropped because the reader was too slow`)}\n`)
    dropped = 0
  }
  return (line) => {
    if (output.writableEnded) return
    if (output.writableLength < unreadBytesMax) output.write(`${line}\n`)
    else if (dropped++ === 0) output.once('drain', report)
  }
}
