/** What `troupe study check` prints for a handler that never returns. */
import { join } from 'node:path'
import t from 'tap'
import { troupe } from '../support/troupe.js'

const system = (loop) => `import { defineSystem, supervisor, worker } from 'troupe/actors'
const a = worker(({ actor, storage, after, log }) => ({ async go() { ${loop} }, ping() {} }))
export default defineSystem({ root: supervisor({ a }), faults: {}, async scenario({ actor }) { await actor('a').call('go') } })`

const check = (t, loop) => troupe(['study', 'check', join(t.testdir({ 'loop.mjs': system(loop) }), 'loop.mjs')], {})

t.test('a blocked handler gets a hint long before it is stopped', async (t) => {
  const { code, stdout, stderr } = await check(t, 'for (;;);')
  t.match(stderr, /blocked for \d s\. Does a handler have an endless loop/)
  t.match(stdout, /^Outcome: failed \(The code blocked for 20 s/m)
  t.equal(code, 6)
})

for (const effect of ["actor('a').cast('ping')", "storage.set('i', i)", 'after(1, () => {})', "log.info('again')"])
  t.test(`a loop around ${effect} fails its run`, async (t) => {
    const { code, stdout } = await check(t, `for (let i = 0; ; i++) ${effect}`)
    t.match(stdout, /in one step\. Does a handler have an endless loop/)
    t.equal(code, 6)
  })
