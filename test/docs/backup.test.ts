/** Runs the examples of the storage guide as typed. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

const page = 'docs/guides/storage.md'
const timeout = 240_000
t.setTimeout(2 * timeout)

t.test('a volume survives a restart, and the cluster is backed up, restored and rewound', { timeout, skip: noKubectl() }, async (t) => {
  const { sh, block, dir } = docExamples(t, page)
  try {
    t.match((await sh(block('Claim a volume', 'sh'))).stdout, block('Claim a volume', 'text'))
    const saved = /^revision +(\d+)$/m.exec((await sh(block('Take a snapshot', 'sh'))).stdout)[1]
    await sh(block('Schedule backups', 'sh'))
    t.match((await sh(block('Maintain the store', 'sh'))).stderr, /"store-2" was removed\n"store-2" was added/)
    await sh('until troupe store status; do sleep 0.1; done')
    t.match((await sh(block('Restore a snapshot', 'sh'))).stderr, 'kubectl uses the context "troupe-restored"')
    t.ok(JSON.parse((await sh('troupe store status --name restored --json')).stdout).revision >= Number(saved))
    t.match((await sh('kubectl get pv -o yaml')).stdout, join(dir, 'data/volumes'), 'volumes stay in the old directory')
    t.match((await sh('troupe store snapshot restore monday.snapshot --data-dir copy')).stderr, `Restored revision ${saved} `)
    t.match((await sh(block('Point-in-time recovery', 'sh'))).stderr, 'Restored revision 10 ')
    await sh(block('Recover from disk loss', 'sh'))
    t.match(readFileSync(join(dir, 'keys.ndjson'), 'utf8'), '/namespaces/default"')
  } finally {
    await sh(block('Clean up', 'sh'))
  }
})

t.test('the library example writes a valid snapshot', { timeout }, async (t) => {
  const { js, sh, block } = docExamples(t, page)
  await js(block('Take a snapshot', 'js'))
  t.match((await sh('troupe store snapshot status library.snapshot')).stdout, /^keys +[1-9]/m)
})
