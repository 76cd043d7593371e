/** The share of its time that an actor's thread is busy, as `troupe ps` shows it. */
import t from 'tap'
import { createWatchdog } from '../../src/kernel/thread/watchdog.js'
import { until } from '../support/until.js'

t.test('the busy share stays between 0 and 1, whatever Node reports for a thread that has just started', async (t) => {
  const watchdog = createWatchdog({ hangMs: 0 })
  const shares = [-0.02, 0.25, 1.3, Number.NaN].map((utilization) => {
    const [incarnation, seen] = [{}, { isRead: false }]
    const eventLoopUtilization = () => Object.assign(seen, { isRead: true, utilization })
    watchdog.watch(incarnation, { performance: { eventLoopUtilization } }, new SharedArrayBuffer(256))
    return { incarnation, seen }
  })
  await until('each was measured', async () => shares.every(({ seen }) => seen.isRead))
  t.strictSame(
    shares.map(({ incarnation }) => watchdog.usage(incarnation).eventLoopUtilization),
    [0, 0.25, 1, 0],
  )
})
