import { Readable } from 'node:stream'
import t from 'tap'
import { createJobPool } from '../../../src/base/platform/job-pool.js'
import { createCluster } from '../../../src/library/index.js'
import { until } from '../../support/until.js'

const timeout = 180_000
t.setTimeout(timeout)
const streams = [process.stdout, process.stderr]
const limits = () => streams.map((stream) => stream.getMaxListeners()).join()

/** Each starts more threads than the default listener limit, and returns a function that ends them. */
const starters = {
  async 'a cluster'() {
    const cluster = await createCluster({ runtime: 'sim' })
    return () => cluster.stop()
  },
  async 'a job pool'() {
    const pool = createJobPool({ entry: new URL('data:text/javascript,export const job = () => ({ result: 1 })'), threadsMax: 11 })
    for (let i = 0; i < 11; i++) pool.run('job', {}).catch(() => {})
    return () => pool.close()
  },
}

for (const [name, start] of Object.entries(starters))
  t.test(`beside ${name}, a program can pipe to stdout and stderr without a warning`, { timeout }, async (t) => {
    const before = limits()
    const warnings = t.capture(process, 'emitWarning')
    const stop = await start()
    for (const stream of streams) {
      const source = new Readable({ read() {} })
      source.pipe(stream)
      source.unpipe(stream)
    }
    await stop()
    t.same(warnings(), [])
    await t.resolves(until('the limits are back', () => limits() === before))
  })
