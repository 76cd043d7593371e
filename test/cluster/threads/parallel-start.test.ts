/** Eight processes each start a default cluster at once, as parallel test files do. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'

const program = `
  const { createCluster } = await import(process.argv[1])
  const cluster = await createCluster()
  console.log(JSON.stringify((await cluster.actors()).filter(({ state, restarts }) => !['running', 'dormant'].includes(state) || restarts > 0)))
  await cluster.stop()`
const library = new URL('../../../src/library/index.js', import.meta.url).href

t.setTimeout(240_000)
t.test('no actor is restarted', { timeout: 240_000 }, async (t) => {
  const runs = Array.from({ length: 8 }, () => promisify(execFile)(process.execPath, ['--input-type=module', '-e', program, library]))
  for (const { stdout } of await Promise.all(runs)) t.same(JSON.parse(stdout), [])
})
