/** Changes to a HelmRelease and to its chart. */
import { object } from '../../../finders/manifests/gitops-samples.js'
import { type Change, changeSelector, job, needMissingKey } from './draft.js'
import type { ReleaseDraft } from './release-draft.js'

type Changes = Record<string, Change<ReleaseDraft>>

const setSpec = ({ release }: ReleaseDraft, fields: object) => Object.assign(release.spec, fields)
const setChartSpec = ({ release }: ReleaseDraft, fields: object) => Object.assign(release.spec.chart.spec, fields)
const addTemplate = ({ chart }: ReleaseDraft, content: unknown) => Object.assign(chart, { 'templates/extra.yaml': content })
const extra = () => object('v1', 'ConfigMap', 'extra', undefined)
const renderers = (kind: string, operation: object) => [
  { kustomize: { patches: [{ target: { kind }, patch: JSON.stringify([operation]) }] } },
]

function hook(one, events: string) {
  one.metadata.annotations = { 'helm.sh/hook': events }
  return one
}

/** Adds a ConfigMap with this text, and an entry of `valuesFrom` for it. */
function addValues(d: ReleaseDraft, name: string, text: string, reference: object = {}): void {
  d.add(d.configMap(name, { 'values.yaml': text }))
  setSpec(d, { valuesFrom: [...(d.release.spec.valuesFrom ?? []), { kind: 'ConfigMap', name, ...reference }] })
}

const chartChanges: Changes = {
  'chart-adds-object': { change: (d) => addTemplate(d, extra()) },
  'chart-removes-object': { change: (d) => delete d.chart['templates/limits.yaml'] },
  'chart-keeps-object': {
    prepare(d) {
      const annotations = d.random.pick([{ 'helm.sh/resource-policy': 'keep' }, { 'kustomize.toolkit.fluxcd.io/prune': 'disabled' }])
      addTemplate(d, { ...extra(), metadata: { name: 'extra', annotations } })
      if (d.random.chance(0.5)) setSpec(d, { postRenderers: [{ kustomize: { images: [{ name: 'db', newTag: '2' }] } }] })
    },
    change: (d) => delete d.chart['templates/extra.yaml'],
  },
  'chart-immutable': { change: (d) => changeSelector(d.db) },
  'chart-immutable-forced': { prepare: (d) => setSpec(d, { upgrade: { force: true } }), change: (d) => changeSelector(d.db) },
  'chart-template-error': {
    change: (d) => addTemplate(d, d.random.pick(['{{ required "c is required" .Values.c }}', '{{ .Values.c.d }}', '{{ if }}'])),
  },
  'chart-unknown-field': { change: (d) => Object.assign(d.db.spec, { replica: 2 }) },
  'chart-never-ready': { change: (d) => needMissingKey(d.db, 'limits') },
  'chart-same-version': {
    prepare(d) {
      d.useGit()
      setChartSpec(d, { reconcileStrategy: d.random.pick([undefined, 'Revision']) })
    },
    change: (d) => Object.assign(d, { keepsVersion: true }) && addTemplate(d, extra()),
  },
  'chart-version-missing': { prepare: (d) => d.useRepository(), change: (d) => setChartSpec(d, { version: '7.0.0' }) },
  'chart-version-range': {
    prepare: (d) => d.useRepository(),
    change: (d) => setChartSpec(d, { version: d.random.pick(['1.x', '>=1.0.0', '*']) }),
  },
  'chart-name-missing': { change: (d) => setChartSpec(d, { chart: `${d.release.spec.chart.spec.chart}x` }) },
  'chart-source-missing': {
    prepare: (d) => d.useRepository(),
    change: (d) => setChartSpec(d, { sourceRef: { kind: 'HelmRepository', name: 'chrats' } }),
  },
  'chart-reference': {
    prepare: (d) => d.useRepository(),
    change(d) {
      d.add(
        object('source.toolkit.fluxcd.io/v1', 'HelmChart', 'db', d.namespace, { spec: { interval: '1h', ...d.release.spec.chart.spec } }),
      )
      setSpec(d, { chartRef: { kind: 'HelmChart', name: 'db' }, ...(d.random.chance(0.7) && { chart: undefined }) })
    },
  },
  'chart-values-files': {
    prepare: (d) => d.useGit(),
    change(d) {
      d.chart['values-prod.yaml'] = { b: 'prod' }
      const valuesFiles = ['values.yaml', d.random.pick(['values-prod.yaml', 'absent.yaml'])].map((name) => `./charts/db/${name}`)
      setChartSpec(d, { valuesFiles, ignoreMissingValuesFiles: d.random.chance(0.5) })
    },
  },
  'chart-takes-object': {
    prepare(d) {
      d.apps.spec.prune = false
      d.setOptions({ disableTakeOwnership: d.random.chance(0.4) })
    },
    change(d) {
      d.remove(d.settings)
      addTemplate(d, d.settings)
    },
  },
}

function withDefinition(d: ReleaseDraft, crds: string | undefined): void {
  d.chart['crds/widgets.yaml'] = d.definition('size')
  addTemplate(d, d.widget({ size: 1 }))
  setSpec(d, { upgrade: { crds } })
}

function addField(d: ReleaseDraft): void {
  d.chart['crds/widgets.yaml'] = d.definition('size', 'weight')
  addTemplate(d, d.widget({ size: 1, weight: 2 }))
}

const optionChanges: Changes = {
  'crds-replaced': { prepare: (d) => withDefinition(d, 'CreateReplace'), change: addField },
  'crds-not-replaced': { prepare: (d) => withDefinition(d, d.random.pick([undefined, 'Create', 'Skip'])), change: addField },
  'crds-added': { prepare: (d) => setSpec(d, { upgrade: { crds: d.random.pick([undefined, 'Create', 'Skip']) } }), change: addField },
  'crds-skipped': {
    prepare(d) {
      d.chart['crds/widgets.yaml'] = d.definition('size')
      setSpec(d, { install: d.random.pick([{ crds: 'Skip' }, { skipCRDs: true }]) })
      d.remove(d.release)
    },
    change: (d) => d.add(d.release),
  },
  'schema-validation': {
    prepare(d) {
      d.chart['values.schema.json'] = JSON.stringify({ properties: { a: { enum: ['one'] } } })
      d.setOptions({ disableSchemaValidation: d.random.chance(0.6) })
    },
    change: (d) => setSpec(d, { values: { a: 'three' } }),
  },
  'hook-invalid': {
    prepare: (d) => d.setOptions({ disableHooks: d.random.chance(0.5) }),
    change: (d) => addTemplate(d, hook({ ...extra(), data: { count: 1 } }, 'pre-install,pre-upgrade')),
  },
  'hook-disabled-for-install': {
    prepare: (d) => setSpec(d, { install: { disableHooks: true } }),
    change: (d) => addTemplate(d, hook({ ...extra(), data: { count: 1 } }, 'pre-upgrade')),
  },
  'client-side': {
    prepare: (d) => setSpec(d, { install: { serverSideApply: false } }),
    change: (d) => Object.assign(d.db.spec, { strategy: { type: 'Recreate' } }),
  },
  'preserve-values': {
    prepare: (d) => setSpec(d, { values: { a: 'old' }, upgrade: { preserveValues: true } }),
    change: (d) => setSpec(d, { values: { b: 'new' } }),
    isUnsupported: true,
  },
  'release-without-effect': {
    change: (d) =>
      setSpec(d, {
        values: { a: 'new' },
        rollback: { cleanupOnFail: true },
        uninstall: { keepHistory: false },
        install: { remediation: { retries: 3 } },
      }),
  },
  'release-invalid': {
    change: (d) =>
      setSpec(d, d.random.pick([{ upgrade: { crds: 'Replace' } }, { interval: undefined }, { install: { createNamespace: 'true' } }])),
  },
  'release-renamed': { change: (d) => setSpec(d, { releaseName: d.random.pick(['store', 'store', 'Store']) }) },
  'release-removed': { change: (d) => d.remove(d.release) },
  'release-depends-on': { change: (d) => setSpec(d, { dependsOn: [{ name: d.random.pick(['db', 'cache']) }] }) },
  'release-suspended': { change: (d) => setSpec(d, { suspend: true, values: { a: 'new' } }), isUnsupported: true },
  'release-namespace': {
    change: (d) => setSpec(d, { targetNamespace: `${d.id}-shpo`, install: { createNamespace: d.random.chance(0.5) } }),
  },
  'release-storage-namespace': { change: (d) => setSpec(d, { storageNamespace: d.random.pick([d.namespace, `${d.id}-shpo`]) }) },
  'release-common-metadata': {
    change: (d) => setSpec(d, { commonMetadata: { labels: { tier: d.random.pick(['back', 'not a label']) } } }),
  },
  'post-renderer': {
    change: (d) =>
      setSpec(d, { postRenderers: renderers('Deployment', { op: 'replace', path: '/spec/replicas', value: d.random.pick([2, -2]) }) }),
  },
  'post-renderer-missing-path': {
    change: (d) => setSpec(d, { postRenderers: renderers('Deployment', { op: 'remove', path: '/spec/paused' }) }),
  },
  'post-renderer-hooks': {
    prepare(d) {
      addTemplate(d, hook(object('v1', 'ServiceAccount', 'migrate', undefined), 'pre-install,pre-upgrade'))
      setSpec(d, { postRenderStrategy: d.random.pick([undefined, 'combined', 'separate', 'nohooks']) })
    },
    change: (d) => setSpec(d, { postRenderers: renderers('ServiceAccount', { op: 'add', path: '/secrets', value: 'none' }) }),
  },
  'job-in-vain': {
    change(d) {
      const seed = job('seed')
      needMissingKey(seed, 'limits')
      addTemplate(d, seed)
    },
  },
}

const valueChanges: Changes = {
  values: { change: (d) => setSpec(d, { values: { a: d.random.pick(['new', 'new', 'Not_Valid']) } }) },
  'values-from': {
    prepare: (d) => addValues(d, 'first', 'a: first\nb: first\n'),
    change: (d) => (d.random.chance(0.5) ? addValues(d, 'second', 'b: second\n') : setSpec(d, { values: { a: 'inline' } })),
  },
  'values-path': {
    prepare: (d) => setSpec(d, { values: { a: 'inline' } }),
    change: (d) => addValues(d, 'first', 'path', { targetPath: 'a' }),
  },
  'values-path-nested': {
    prepare(d) {
      addTemplate(d, 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: nested-{{ .Values.c.d }}\n')
      setSpec(d, { values: { c: { d: 'inline' } } })
      if (d.random.chance(0.5)) addValues(d, 'first', 'c: {e: first}\n')
    },
    change: (d) => addValues(d, 'second', 'path', { targetPath: 'c.d' }),
  },
  'values-path-overridden': {
    prepare: (d) => addValues(d, 'first', 'path', { targetPath: 'a' }),
    change: (d) => addValues(d, 'second', 'a: second\n'),
  },
  'values-path-quoted': {
    prepare: (d) => addTemplate(d, 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: type-{{ kindOf .Values.b }}\n'),
    change: (d) =>
      addValues(d, 'first', d.random.pick(['"12"', '12', 'true']), { targetPath: 'b', literal: d.random.chance(0.3) || undefined }),
  },
  'values-key-missing': { change: (d) => addValues(d, 'first', 'a: first\n', { valuesKey: 'prod.yaml', optional: d.random.chance(0.5) }) },
  'values-not-yaml': { change: (d) => addValues(d, 'first', d.random.pick(['a: [first\n', 'just text'])) },
  'values-source-misspelled': {
    prepare: (d) => addValues(d, 'overrides', 'a: first\n'),
    change: (d) => Object.assign(d.release.spec.valuesFrom[0], { name: 'overides' }),
  },
}

export const releaseChanges = { ...chartChanges, ...optionChanges, ...valueChanges }
