/** Hunts an operator that has no CRD and sets no owner references. It copies an annotated Secret to another namespace. */
import { join } from 'node:path'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { base, operators } from './fixtures.js'

t.setTimeout(600_000)
const metadata = { name: 'source', annotations: { 'example.com/copy': 'yes' } }
const sample = { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: 'correct-horse' } }
const { manifests: _, workload: __, ...timing } = base
const huntCopier = (mode: string) =>
  hunt({ ...timing, sample, command: [process.execPath, join(operators, 'copier.mjs'), mode], faults: ['drift'] })

t.test('the correct operator repairs its copy', async (t) => {
  const result = await huntCopier('correct')
  t.same(result.points.map(({ description, outcome }) => `${description}: ${outcome}`).sort(), [
    'Delete Secret kube-public/source (after change 1): passed',
    'Edit data.password of Secret kube-public/source (after change 1): passed',
  ])
  t.notMatch(JSON.stringify(result), new RegExp(`correct-horse|${btoa('correct-horse').slice(0, 12)}`))
})

t.test('an operator that does not watch its copy is found', async (t) => {
  const result = await huntCopier('lazy')
  t.same(new Set(result.findings.map(({ harm }) => harm)), new Set(['unrepaired-edit']))
  t.match(textReport(result), /Secret kube-public\/source is missing.*--allow-drift/s)
})
