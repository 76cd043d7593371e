/** Runs the examples of the backup guide as typed. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'

const page = 'docs/guides/backup.md'
const timeout = 240_000
t.setTimeout(2 * timeout)

t.test('a cluster is backed up, maintained, rewound and restored', { timeout }, async (t) => {
  const { up, sh, block, dir } = docExamples(t, page)
  await up(block('Schedule backups', 'sh'))
  const saved = /^revision +(\d+)$/m.exec((await sh(block('Take a snapshot', 'sh'))).stdout)[1]
  t.match((await sh(block('Maintain the store', 'sh'))).stderr, /"store-2" was removed\n"store-2" was added/)
  await sh('until troupe store status; do sleep 0.1; done')
  t.match((await sh(block('Point-in-time recovery', 'sh'))).stderr, 'Restored revision 10 ')
  await sh(block('Maintain the store', 'sh', 1))
  t.match(readFileSync(join(dir, 'keys.ndjson'), 'utf8'), '/namespaces/default"')
  t.match((await sh(block('Restore a snapshot', 'sh', 1))).stderr, `Restored revision ${saved} `)
  await up(block('Restore a snapshot', 'sh'))
  t.ok(JSON.parse((await sh('troupe store status --name restored --json')).stdout).revision >= Number(saved))
})

t.test('the library example writes a valid snapshot', { timeout }, async (t) => {
  const { js, sh, block } = docExamples(t, page)
  await js(block('Take a snapshot', 'js'))
  t.match((await sh('troupe store snapshot status library.snapshot')).stdout, /^keys +[1-9]/m)
})
