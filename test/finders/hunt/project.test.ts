/** What a hunt takes from a kubebuilder project. */
import t from 'tap'
import { readManifests } from '../../../src/cluster/threads/handle/drivers/manifests.js'
import { withProject } from '../../../src/finders/hunt/drivers/project.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'

const yaml = (...documents) => documents.map((one) => JSON.stringify(one)).join('\n---\n')
const object = (kind, name, spec = { size: 1 }, apiVersion = 'example.com/v1') => ({ apiVersion, kind, metadata: { name }, spec })
const versions = [
  { name: 'v1', served: true, storage: true },
  { name: 'v2', served: true },
]
const crd = (kind) =>
  object('CustomResourceDefinition', kind, { group: 'example.com', names: { kind }, versions }, 'apiextensions.k8s.io/v1')
const env = [
  { name: 'DB_IMAGE', value: 'db:1' },
  { name: 'PATH', value: '/bin' },
  { name: 'DB_NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
  { name: 'DB_TOKEN', valueFrom: { secretKeyRef: {} } },
]
const names = (objects) => objects.map(({ metadata }) => metadata.name)

async function choose(t, samples, options = {}) {
  const project = t.testdir({
    PROJECT: yaml({ resources: [{ kind: 'Class' }, { kind: 'Db', controller: true, webhooks: {} }, { kind: 'Backup', controller: true }] }),
    config: {
      crd: {
        'kustomization.yaml': 'resources: [absent]',
        bases: { 'all.yaml': yaml(...['Db', 'Backup', 'Class', 'Db'].map(crd)), '_.yaml': 'kind: x' },
      },
      manager: { 'manager.yaml': yaml(object('Deployment', 'manager', { template: { spec: { containers: [{ env }] } } }, 'apps/v1')) },
      samples,
    },
  })
  const { settings, notes } = await withProject(resolveSettings({ command: ['manager'], project, ...options }), { readManifests })
  return { ...settings, notes: notes.join('\n') }
}

for (const [title, other, more] of [
  ['a kind without a controller', object('Class', 'other')],
  ['a later kind', object('Backup', 'other')],
  ['a version that needs conversion', object('Db', 'other', { size: 1 }, 'example.com/v2')],
  ['another group', object('Db', 'other', { size: 1 }, 'example.org/v1')],
  ['a scaffolded spec', object('Db', 'other', null)],
  ['a duplicate that is not listed', object('Db', 'best', { size: 2 }), { 'kustomization.yaml': 'resources: [sub/b.yaml]' }],
])
  t.test(`it passes over ${title}`, async (t) => {
    const { sample, notes } = await choose(t, { 'a.yaml': yaml(other), sub: { 'b.yaml': yaml(object('Db', 'best')) }, ...more })
    t.same(sample, [object('Db', 'best')])
    t.match(notes, /Sample: db\/best from .*b.yaml/)
  })

t.test('the sample gets what it needs', async (t) => {
  const db = { ...object('Db', 'main', { class: 'fast' }), metadata: { name: 'main', namespace: 'shop' } }
  const { sample, manifests, env, notes } = await choose(t, {
    'db.yaml': yaml(db, object('Secret', 'login', {}, 'v1')),
    'more.yaml': yaml(object('Class', 'fast', null), object('Class', 'slow'), object('Backup', 'daily')),
    'broken.yaml': 'a: [',
  })
  t.strictSame([names(sample), sample[0].spec, names(manifests)], [['fast', 'login', 'main'], {}, ['Db', 'Backup', 'Class', 'shop']])
  t.same(env, { DB_IMAGE: 'db:1', DB_NAMESPACE: 'shop', ENABLE_WEBHOOKS: 'false' })
  t.match(notes, /own --sample: Backup, Class.*ENABLE_WEBHOOKS=false.*Skipped: .*broken.yaml/s)
})

t.test('options win', async (t) => {
  const given = { manifests: ['mine'], workload: 'steps.yaml', env: { DB_IMAGE: 'db:2', DB_NAMESPACE: '', ENABLE_WEBHOOKS: 'true' } }
  const { manifests, workload, env, sample, notes } = await choose(t, { 'a.yaml': yaml(object('Db', 'a')) }, given)
  t.same([{ manifests, workload, env }, sample, notes], [given, undefined, ''])
})

t.test('a project without a sample', (t) =>
  t.rejects(choose(t, { 'a.yaml': 'a: [' }), { code: 'InvalidOption', message: /samples has no object.*--sample.*a.yaml/s }),
)
