/** What a start leaves out: controllers without work, unused code, and the encoding of constant objects. */
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { decodeAndDefault, encodeNew, fillTemplate, kindOf } from '../../../src/kubernetes/apiserver/bootstrap/encode.js'
import { bootstrapTemplates } from '../../../src/kubernetes/apiserver/bootstrap/templates.js'
import { startCluster, until } from '../../support/cluster.js'
import { deployment } from '../../support/manifests.js'

t.setTimeout(120_000)

const spared = ['clusterrole-aggregation', 'root-ca-certificate-publisher', 'service-cidr', 'ttl'].map((name) => `${name}-controller`)
const ttl = 'node.alpha.kubernetes.io/ttl'

/** The fields that those controllers write. */
const outputsOf = async ({ client }) => ({
  rules: (await client.list('clusterroles')).flatMap(({ aggregationRule, rules }) => (aggregationRule && rules ? [rules] : [])),
  rootCa: (await client.list('configmaps')).map(({ metadata, data }) => [metadata.name, metadata.annotations, data]),
  finalizers: (await client.get('servicecidr/kubernetes')).metadata.finalizers ?? [],
  ttl: (await client.get('node/node-1')).metadata.annotations[ttl],
})

t.test('a new cluster has the results of four controllers without starting them', async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'sim' })
  await cluster.apply(deployment('web'))
  await cluster.waitFor('deployment/web', 'Available')
  await cluster.reset()
  const dormant = (await cluster.actors()).filter(({ state }) => state === 'dormant').map(({ name }) => name)
  t.same(
    spared.filter((name) => !dormant.includes(name)),
    [],
  )
  const prefilled = await outputsOf(cluster)

  // The activator's first list is all that it sees of these changes.
  await internals.get(cluster).supervisor.stopChild('activator')
  const { client } = cluster
  for (const name of ['view', 'edit', 'admin']) await client.patch(`clusterrole/${name}`, { rules: [] })
  await client.delete('configmap/kube-root-ca.crt')
  await client.patch('servicecidr/kubernetes', { metadata: { finalizers: null } })
  await client.patch('node/node-1', { metadata: { annotations: { [ttl]: null } } })
  t.same(await outputsOf(cluster), { rules: [], rootCa: [], finalizers: [], ttl: undefined })
  await cluster.restart('activator')
  await until('the controllers have written the same', async () => JSON.stringify(await outputsOf(cluster)) === JSON.stringify(prefilled))
  await cluster.checkpoint()
  t.same(await outputsOf(cluster), prefilled, 'and nothing more')
})

t.test("a disabled controller's work is not done for it", async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', disable: spared })
  t.same(await outputsOf(cluster), { rules: [], rootCa: [], finalizers: [], ttl: undefined })
})

t.test('a template gives the same text as encoding its object, in every version', async (t) => {
  const stamp = { uid: '6c1c1b1e-0000-4000-8000-000000000000', now: Date.UTC(2030, 1, 2) }
  const templates = bootstrapTemplates()
  t.ok(templates.length > 100)
  for (const kubernetesVersion of ['1.34', '1.35', '1.36']) {
    const registry = builtinRegistry({ kubernetesVersion })
    const differs = ([json, template]) => {
      const given = JSON.parse(json)
      const kind = kindOf(registry, given)
      return fillTemplate(template, stamp) !== encodeNew(registry, kind, decodeAndDefault(registry, kind, given), stamp)
    }
    t.same(templates.filter(differs), [], kubernetesVersion)
  }
})

t.test(
  'importing the package loads few files, and no optional feature',
  { skip: process.env.NODE_V8_COVERAGE && 'a coverage build is not bundled' },
  async (t) => {
    const program = `
    import { Session } from 'node:inspector'
    await import(${JSON.stringify(new URL('../../../src/library/index.js', import.meta.url))})
    const session = new Session()
    session.connect()
    session.on('Debugger.scriptParsed', ({ params }) => params.url.startsWith('file:') && console.log(params.url))
    session.post('Debugger.enable')`
    const files = execFileSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' }).trim().split('\n')
    t.ok(files.length > 1 && files.length < 60, `${files.length} files`)
    t.same(
      files.filter((url) => /yaml|re2js/.test(url)),
      [],
    )
  },
)
