/** Run by moved-data.test.ts. The pods write as a user other than root, so their files belong to a subordinate id. */
import { execFileSync } from 'node:child_process'
import { existsSync, renameSync } from 'node:fs'
import t from 'tap'
import { removeTree } from '../../../src/base/machine/user-namespace.js'
import { until } from '../../support/cluster.js'
import { claim, eventOf, inPod, pod, volumesIn, workspace } from '../../support/moved-data.js'

const { at, start, run } = workspace(t, 'oci')
const timeout = 180_000
const ledger = pod('ledger', undefined, { securityContext: { runAsUser: 1234 } })
const asOwner = (...command) => execFileSync('unshare', ['--map-root-user', '--map-auto', ...command], { encoding: 'utf8' })
const rowsIn = (name) => asOwner('cat', `${volumesIn(at(name))[0]}/private/rows`).trim()

await t.test('the original cluster writes files that a plain cp cannot copy', { timeout }, async (t) => {
  const cluster = await start('original', { manifests: [claim('ledger'), ledger] })
  t.equal(await inPod(cluster, 'ledger', 'umask 077; mkdir -p /data/private; echo first > /data/private/rows; id -u'), '1234')
  await cluster.stop()
  t.equal((await run('store', 'snapshot', 'save', at('snapshot'), '--data-dir', at('original'))).code, 0)
  t.throws(() => execFileSync('cp', ['-a', at('original'), at('plain')], { stdio: 'pipe' }), /Permission denied/, 'a plain cp fails')
  asOwner('cp', '-a', at('original'), at('copy'))
})

await t.test('a copied data directory writes to and deletes only its own volume', { timeout }, async (t) => {
  const cluster = await start('copy')
  t.equal(await inPod(cluster, 'ledger', 'cd /data/private; echo copy >> rows; cat rows'), 'first\ncopy')
  t.match(await eventOf(cluster, 'ledger', 'VolumeMoved'), `is now in ${at('copy', 'volumes')}`)
  t.strictSame([rowsIn('original'), rowsIn('copy')], ['first', 'first\ncopy'])
  await cluster.delete([ledger, claim('ledger')])
  await until("the copy's folder is removed", () => volumesIn(at('copy')).length === 0)
  t.equal(rowsIn('original'), 'first')
  await cluster.stop()
})

await t.test('a restored cluster gets a copy of the volume', { timeout }, async (t) => {
  const { code, stderr } = await run('store', 'snapshot', 'restore', at('snapshot'), '--data-dir', at('restored'), '--replicas', '1')
  t.match({ code, stderr }, { code: 0, stderr: `Copied the present files of 1 volume from "${at('original')}"` })
  const cluster = await start('restored')
  t.equal(await inPod(cluster, 'ledger', 'cd /data/private; echo restored >> rows; cat rows'), 'first\nrestored')
  t.equal(rowsIn('original'), 'first')
  await cluster.stop()
})

await t.test('a moved directory keeps its volume, and nothing appears at the old path', { timeout }, async (t) => {
  renameSync(at('original'), at('moved'))
  const cluster = await start('moved')
  t.equal(await inPod(cluster, 'ledger', 'cat /data/private/rows'), 'first')
  t.notOk(existsSync(at('original')))
  await cluster.stop()
})

await t.test('a restore without the old directory names the volume, and its pod waits', { timeout }, async (t) => {
  const { code, stderr } = await run('store', 'snapshot', 'restore', at('snapshot'), '--data-dir', at('bare'), '--replicas', '1')
  t.match({ code, stderr }, { code: 0, stderr: /Warning: volume "pvc-[-\da-f]+" has no files here/ })
  const cluster = await start('bare')
  t.match(await eventOf(cluster, 'ledger', 'FailedMount', 'files are missing'), at('bare', 'volumes'))
  t.notOk(existsSync(at('original')))
  await cluster.stop()
})

await t.test('a volume whose files have gone is not made again, also for a new pod', { timeout }, async (t) => {
  const [volume] = volumesIn(at('moved'))
  await removeTree(volume)
  const cluster = await start('moved')
  await cluster.apply(pod('next', { data: { persistentVolumeClaim: { claimName: 'ledger' } } }))
  for (const name of ['ledger', 'next']) t.match(await eventOf(cluster, name, 'FailedMount', 'files are missing'), volume)
  t.notOk(existsSync(volume))
})
