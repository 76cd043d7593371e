import { setTimeout as pause } from 'node:timers/promises'

/**
 * Polls `check` and resolves with its first result other than undefined, false or empty text. Retries if `check` throws. Rejects after
 * `timeoutMs`.
 */
export async function until<T>(what: string, check: () => Promise<T> | T, timeoutMs = 120_000): Promise<Exclude<T, undefined | false>> {
  const deadline = performance.now() + timeoutMs
  for (;;) {
    let last = ''
    try {
      const found = await check()
      if (found !== undefined && found !== false && found !== '') return found as Exclude<T, undefined | false>
    } catch (error) {
      last = `: ${error instanceof Error ? error.message : String(error)}`
    }
    if (performance.now() > deadline) throw new Error(`Waited ${timeoutMs} ms in vain: ${what}${last}`)
    await pause(50)
  }
}
