/** The plans and chaos objects that 0.5.0 stored keep their meaning, although nobody may write them so today. See fixtures/README.md. */
import { join } from 'node:path'
import t from 'tap'
import { mesh } from '../faults/support.js'
import { startCluster } from '../support/cluster.js'
import { troupe } from '../support/troupe.js'
import { unpack } from './unpack.js'

const { dir, json } = unpack('93893610-plans')

t.test('a saved plan opens unchanged, and the file that it came from is refused', async (t) => {
  const saved = await troupe(['chaos', 'validate', join(dir, 'saved.json'), '--json'], {})
  t.strictSame(JSON.parse(saved.stdout), json('saved.json'))
  const written = await troupe(['chaos', 'validate', join(dir, 'plan.yaml')], {})
  t.match(written, { code: 2, stderr: 'duration is 30000, which has no unit. Write 30000s for seconds, or 30000ms for milliseconds' })
})

t.test('stored chaos objects run, and a new spec with the same mistakes is refused', async (t) => {
  const dataDir = join(dir, 'restored')
  const restore = ['store', 'snapshot', 'restore', join(dir, 'objects.snapshot'), '--data-dir', dataDir, '--replicas', '1']
  t.match(await troupe(restore, {}), { code: 0 })
  const cluster = await startCluster(t, { dataDir, nodes: 0, replicas: 1, runtime: 'sim', chaos: true })
  const { client } = cluster
  const unpause = { metadata: { annotations: { 'experiment.chaos-mesh.org/pause': null } } }

  await client.patch('chaosplan/bare', unpause)
  const { status } = await cluster.waitFor('chaosplan/bare', (plan) => plan?.status?.verdict, { timeoutMs: 120_000 })
  t.match(status.experiment.containerRecords, [{ id: 'scheduler', injectedCount: 1, recoveredCount: 1 }])
  await client.patch('podchaos/empty', unpause)
  await cluster.waitFor('podchaos/empty', 'condition=AllInjected')

  await t.rejects(client.patch('chaosplan/bare', { spec: { duration: 700 } }), { message: 'duration is 700, which has no unit' })
  await t.rejects(client.patch('podchaos/empty', { spec: { mode: 'one' } }), { message: 'spec.selector.nodes is empty' })
  await t.resolves(client.patch('podchaos/empty', { spec: { selector: { nodes: null } } }))

  const inFile = { action: 'pod-kill', mode: 'all', selector: { labelSelectors: null } }
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec: inFile }) }
  const sentByKubectl = mesh('PodChaos', { ...inFile, selector: {} }, { name: 'applied', annotations })
  await t.rejects(client.create(sentByKubectl), { message: 'spec.selector.labelSelectors is empty' })
})
