import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { createJobPool } from '../../../src/base/platform/job-pool.js'

/** The job reports in a shared counter that it is about to return. */
const folder = t.testdir({ 'jobs.mjs': 'export const job = (ended) => (Atomics.add(ended, 0, 1), { result: 1 })' })
const entry = pathToFileURL(join(folder, 'jobs.mjs'))

/** Blocks this thread, so that the result stays in its queue. Nothing can observe its arrival without taking it out. */
function blockUntilResultIsQueued(ended, count) {
  const pause = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
  while (Atomics.load(ended, 0) < count) pause(1)
  pause(50)
}

for (const how of ['abort', 'close'])
  t.test(`a result that is on its way at the time of ${how}() is dropped`, async (t) => {
    const pool = createJobPool({ entry, threadsMax: 1, idleMs: 60_000 })
    const ended = new Int32Array(new SharedArrayBuffer(4))
    const cancel = new AbortController()
    // The lines after this one run while Node is still delivering the thread's messages, which it goes on doing after a close.
    await pool.run('job', ended)
    const job = pool.run('job', ended, cancel.signal)
    blockUntilResultIsQueued(ended, 2)
    const closing = how === 'close' ? pool.close() : cancel.abort()
    await t.rejects(job)
    await (closing ?? pool.close())
  })
