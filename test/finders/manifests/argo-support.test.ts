/** Every field, annotation and sync option that Argo CD has must be classified. */
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { annotations, argoKinds, syncOptions } from '../../../src/finders/manifests/gitops/support/argo.js'
import { Classification } from '../../../src/finders/manifests/gitops/support/classification.js'
import { noSource, sourcePath } from '../../oracle/gitops/upstream.js'
import { fieldsOfCrd, supportOf, unclassified } from './classification.js'

const options = { skip: noSource('argo-cd') }

/** The matches in Argo CD's Go files, apart from its tests. */
function inSource(pattern: string): string[] {
  const args = ['grep', '-ohP', pattern, '--', '*.go', ':!*_test.go', ':!test/', ':!cmd/']
  return [
    ...new Set(
      execFileSync('git', args, { cwd: sourcePath('argo-cd'), encoding: 'utf8' })
        .trim()
        .split('\n'),
    ),
  ]
}

t.test('a table names what is unsupported, and what it does not know', async (t) => {
  const table = new Classification({
    modelled: 'spec.{path,images.{name,tag}} spec.labels spec.mode=fast',
    noEffect: 'spec.retry',
    unsupported: 'spec.{plugin,flag} spec.mode=slow',
  })
  const fine = {
    path: 'a',
    images: [{ name: 'a' }],
    labels: { any: 'a' },
    mode: 'fast',
    retry: { any: 1 },
    plugin: {},
    flag: false,
    none: null,
  }
  t.same(table.unsupportedFields(fine), [])
  t.same(table.unsupportedFields({ plugin: { name: 'a' }, flag: true, mode: 'slow' }), ['spec.plugin', 'spec.flag', 'spec.mode=slow'])
  t.same(table.unsupportedFields({ pth: false, images: [{ name: 'a' }, { tga: 'b' }], mode: 'other' }), [
    'spec.pth (unknown)',
    'spec.images.tga (unknown)',
    'spec.mode=other (unknown)',
  ])
  t.same(unclassified(table, ['spec.path', 'spec.retry.limit', 'spec.mode', 'spec.labels.new', 'spec.new']), [
    'spec.labels.new',
    'spec.new',
  ])
})

t.test('the fields of the CRDs', options, async (t) => {
  for (const [kind, table] of Object.entries(argoKinds)) {
    const all = fieldsOfCrd(`argo-cd/manifests/crds/${kind.split('/')[1].toLowerCase()}-crd.yaml`)
    // A template's spec is that of an Application.
    const fields = all.filter((field) => !field.includes('template.spec.'))
    const unsupported = fields.filter((field) => supportOf(table, field) === 'unsupported')
    t.same(unclassified(table, fields), [], `${kind}: ${unsupported.length} of ${fields.length} fields are unsupported`)
  }
})

t.test('the annotations and sync options of the source', options, async (t) => {
  const keys = inSource('(?<="argocd\\.argoproj\\.io/)[a-z-]+(?=")')
  const given = inSource('(SyncOption\\w+ += |HasOption\\()"\\K[A-Z]\\w+(?=[="])')
  t.ok(keys.includes('sync-wave') && given.includes('CreateNamespace') && given.includes('Prune'))
  t.same(unclassified(annotations, keys), [])
  t.same(unclassified(syncOptions, given), [])
})
