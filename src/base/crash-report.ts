/** The text that reports crashes to a user, and the log record that counts as one. */
import type { Logger, LogRecord } from './log.js'

const crashesShownMax = 5
const stackLinesMax = 8

interface Crash {
  readonly actor: string
  readonly type: string
  readonly message: string
  readonly stack?: string
}

/** Lists each distinct crash once, with its count and the top of its stack. Empty when there are none. */
export function describeCrashes(crashes: readonly Crash[]): string {
  if (crashes.length === 0) return ''
  const distinct = new Map<string, { readonly stack: string; readonly count: number }>()
  for (const { actor, type, message, stack = '' } of crashes) {
    const title = `${actor} ${type}: ${message}`
    distinct.set(title, { stack, count: (distinct.get(title)?.count ?? 0) + 1 })
  }
  const lines = [...distinct].slice(0, crashesShownMax).flatMap(([title, { stack, count }]) => [
    count > 1 ? `${title} (${count} times)` : title,
    ...stack
      .split('\n')
      .filter((line) => /^\s+at /.test(line))
      .slice(0, stackLinesMax),
  ])
  if (distinct.size > crashesShownMax) lines.push(`(${distinct.size - crashesShownMax} more)`)
  return ['Crashes that no kill or fault caused:', ...lines.map((line) => `  ${line}`)].join('\n')
}

/** Logs that the API server found the status that the built-in `controller` wrote invalid. */
export function logRefusedStatus(log: Logger, controller: string, message: string): void {
  log.error(message, { refusedStatusOf: controller })
}

/** Returns what logRefusedStatus() logged. It is reported with the crashes, because it is a bug that retries would hide. */
export function refusedStatusOf({ at, message, fields }: LogRecord): (Crash & { type: 'status-refused'; at: number }) | undefined {
  const actor = fields?.['refusedStatusOf']
  return typeof actor === 'string' ? { actor, at, type: 'status-refused', message } : undefined
}
