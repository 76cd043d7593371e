import { readdirSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import t from 'tap'

process.env['XDG_CACHE_HOME'] = t.testdir()
const { cached } = await import('./cache.js')

t.test('two files can install the same system at once', async (t) => {
  const [first, second] = await Promise.all(['a', 'b'].map((file) => cached('system', (dir) => writeFile(join(dir, file), ''))))
  t.equal(first, second)
  t.equal(readdirSync(first).length, 1, 'the installations are not mixed')
  await t.rejects(
    cached('broken', () => Promise.reject(new Error('no mirror'))),
    /no mirror/,
  )
  t.same(readdirSync(dirname(first)), ['system'], 'nothing partial is left')
})
