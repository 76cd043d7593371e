/** Reads and watches the store from the main thread, which loads none of the store's code. */
import { sleep } from '../../../base/clock.js'
import { codeOf } from '../../../base/errors.js'
import type { StoreReader } from '../../../faults/live-checks.js'
import type { Context } from '../../../kernel/context.js'
import type { RangeParams, RangeResult, StoreProtocol } from '../../../store/protocol.js'

/** A replica that sends nothing for this long may be paused or partitioned, so the next one takes over. */
const silenceMs = 3_000
const retryMs = 25

export function createStoreReader(context: Context, replicas: readonly string[]): StoreReader {
  const { clock } = context
  const replica = (turn: number) => context.actor<StoreProtocol>(replicas[turn % replicas.length] ?? '')
  let preferred = 0

  async function readPage(params: RangeParams, timeoutMs: number): Promise<RangeResult> {
    for (const deadline = clock.monotonic() + timeoutMs; ; preferred++)
      try {
        return await replica(preferred).call('range', params, { timeoutMs: silenceMs })
      } catch (error) {
        if (clock.monotonic() >= deadline) throw error
        await sleep(clock, retryMs, context.signal)
      }
  }

  return {
    async range(params, { timeoutMs = 10_000 } = {}) {
      const first = await readPage(params, timeoutMs)
      let { items } = first
      for (let page = first; page.more && page.items.length > 0; items = items.concat(page.items))
        page = await readPage({ ...params, key: `${items.at(-1)?.key}\0`, revision: first.revision }, timeoutMs)
      return { ...first, items, more: false }
    },
    async *watch(params, { signal = context.signal } = {}) {
      for (let turn = preferred, startRevision = params.startRevision ?? 1; !signal.aborted; turn++) {
        const attempt = new AbortController()
        const leave = (): void => attempt.abort()
        let timer = clock.after(silenceMs, leave)
        signal.addEventListener('abort', leave)
        try {
          for await (const item of replica(turn).stream('watch', { ...params, startRevision }, { signal: attempt.signal })) {
            if (item.revision < startRevision) continue
            timer.cancel()
            timer = clock.after(silenceMs, leave)
            startRevision = item.revision + 1
            yield item
          }
        } catch (error) {
          if (codeOf(error) === 'Compacted') throw error
        } finally {
          timer.cancel()
          signal.removeEventListener('abort', leave)
        }
        await sleep(clock, retryMs)
      }
    },
  }
}
