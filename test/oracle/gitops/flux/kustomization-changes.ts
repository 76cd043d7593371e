/** Changes to a Kustomization and to what it deploys. */
import { object } from '../../../finders/manifests/gitops-samples.js'
import { type Change, changeSelector, type Draft, deployment, job, needMissingKey } from './draft.js'

const setSpec = ({ apps }: Draft, fields: object) => Object.assign(apps.spec, fields)
const patch = (kind: string, ...operations: object[]) => ({ target: { kind }, patch: JSON.stringify(operations) })
const checkOf = ({ namespace }: Draft, name: string) => ({ apiVersion: 'apps/v1', kind: 'Deployment', name, namespace })

/** With `stringData`, Flux would apply the ciphertext and succeed. The check reports that too. */
function addEncryptedSecret(d: Draft) {
  const fields = { data: { token: 'ENC[AES256_GCM,data:AAAA,iv:AAAA,tag:AAAA,type:str]' }, sops: { version: '3.9.0' } }
  return d.add(object('v1', 'Secret', 'token', d.namespace, fields))
}

function addComponent(d: Draft): void {
  d.tree['extra/kustomization.yaml'] = {
    apiVersion: 'kustomize.config.k8s.io/v1alpha1',
    kind: 'Component',
    resources: ['configmap-extra.yaml'],
  }
  d.add(d.configMap('extra'), 'extra')
}

const objectChanges: Record<string, Change> = {
  'add-object': { change: (d) => d.add(d.random.pick([d.configMap('extra'), deployment('api', d.namespace)])) },
  'remove-object': { change: (d) => d.remove(d.settings) },
  'rename-object': { change: (d) => Object.assign(d.settings.metadata, { name: 'options' }) },
  'rename-file': {
    change(d) {
      d.remove(d.settings)
      d.add(d.settings, 'apps/moved')
    },
  },
  'move-between-kustomizations': {
    prepare: (d) => d.addInfrastructure(),
    change(d) {
      d.remove(d.settings)
      d.add(d.settings, 'infra')
    },
  },
  'immutable-selector': { change: (d) => changeSelector(d.web) },
  'immutable-job': {
    prepare: (d) => setSpec(d, { wait: false }) && d.add(job('seed', d.namespace)),
    change: (_, seed) => Object.assign(seed.spec.template.spec.containers[0], { image: 'seed:2' }),
  },
  'invalid-value': { change: (d) => Object.assign(d.web.spec, { replicas: d.random.pick([-1, 'two']) }) },
  'unknown-field': { change: (d) => Object.assign(d.web.spec, { replica: 2 }) },
  'removed-api': { change: (d) => Object.assign(d.web, { apiVersion: 'extensions/v1beta1' }) },
  'without-namespace': { change: (d) => d.add(object('v1', 'ConfigMap', 'extra', undefined)) },
  'misspelled-namespace': { change: (d) => d.add(d.configMap('extra', {}, `${d.id}-shpo`)) },
  'duplicate-object': { change: (d) => d.add(d.configMap('settings'), 'apps/copy') },
  'broken-yaml': { change: (d) => Object.assign(d.tree, { 'apps/broken.yaml': 'kind: [ConfigMap\n' }) },
  'stray-values-file': { change: (d) => Object.assign(d.tree, { 'apps/values.yaml': { replicas: 2 } }) },
  'custom-resource': { change: (d) => [d.definition('size'), d.widget({ size: d.random.pick([1, 'big']) })].map((one) => d.add(one)) },
  'encrypted-without-decryption': { change: addEncryptedSecret },
  'missing-resource': { change: (d) => Object.assign(d, { kustomization: { resources: ['deployment-web.yaml', 'absent.yaml'] } }) },
  generator: {
    prepare: (d) =>
      Object.assign(d, { kustomization: { namespace: d.namespace, configMapGenerator: [{ name: 'env', literals: ['a=1'] }] } }),
    change: (d) => d.kustomization.configMapGenerator[0].literals.push('b=2'),
  },
  'helm-charts-field': {
    change(d) {
      d.kustomization = { namespace: d.namespace, helmCharts: [{ name: 'tiny', releaseName: 'tiny' }] }
      d.kustomization.helmGlobals = { chartHome: '../charts' }
      d.tree['charts/tiny/Chart.yaml'] = { apiVersion: 'v2', name: 'tiny', version: '1.0.0' }
      d.tree['charts/tiny/templates/tiny.yaml'] = d.configMap('tiny')
    },
  },
}

const policyChanges: Record<string, Change> = {
  'prune-off': { prepare: (d) => setSpec(d, { prune: false }), change: (d) => d.remove(d.settings) },
  'prune-disabled': {
    prepare: (d) => d.mark(d.settings, 'prune', d.random.pick(['disabled', 'Disabled'])),
    change: (d) => d.remove(d.settings),
  },
  'prune-despite-other-tools': {
    prepare(d) {
      d.settings.metadata.annotations = d.random.pick([
        { 'helm.sh/resource-policy': 'keep' },
        { 'argocd.argoproj.io/sync-options': 'Prune=false' },
      ])
    },
    change: (d) => d.remove(d.settings),
  },
  'hook-annotation': {
    prepare: (d) => Object.assign(d.web.metadata, { annotations: { 'helm.sh/hook': 'pre-install' } }),
    change: (d) => changeSelector(d.web),
  },
  force: { prepare: (d) => setSpec(d, { force: true }), change: (d) => changeSelector(d.web) },
  'force-invalid': { prepare: (d) => setSpec(d, { force: true }), change: (d) => Object.assign(d.web.spec, { replicas: -1 }) },
  'force-mark': {
    change(d) {
      d.mark(d.web, 'force', d.random.pick(['enabled', 'Enabled', 'true']))
      changeSelector(d.web)
    },
  },
  'if-not-present': { prepare: (d) => d.mark(d.web, 'ssa', 'IfNotPresent'), change: (d) => changeSelector(d.web) },
  'ssa-merge': { prepare: (d) => d.mark(d.web, 'ssa', d.random.pick(['Merge', 'Override'])), change: (d) => changeSelector(d.web) },
  'skipped-new-object': { change: (d) => d.mark(d.add(d.configMap('extra')), ...skipMark(d)) },
  'skipped-old-object': {
    change(d) {
      d.mark(d.web, ...skipMark(d))
      changeSelector(d.web)
    },
  },
}

const skipMark = ({ random }: Draft) =>
  random.pick<[string, string]>([
    ['ssa', 'Ignore'],
    ['reconcile', 'disabled'],
  ])

const specChanges: Record<string, Change> = {
  'target-namespace': { prepare: (d) => d.addNamespace('other'), change: (d, targetNamespace) => setSpec(d, { targetNamespace }) },
  'target-namespace-misspelled': { change: (d) => setSpec(d, { targetNamespace: `${d.id}-shpo` }) },
  'name-affix': { change: (d) => setSpec(d, d.random.pick([{ namePrefix: 'blue-' }, { nameSuffix: '-blue' }, { namePrefix: 'Blue_' }])) },
  patch: {
    change: (d) => setSpec(d, { patches: [patch('Deployment', { op: 'replace', path: '/spec/replicas', value: d.random.pick([2, -2]) })] }),
  },
  'patch-missing-path': { change: (d) => setSpec(d, { patches: [patch('Deployment', { op: 'remove', path: '/spec/paused' })] }) },
  'patch-deletes': {
    change: (d) => setSpec(d, { patches: [{ patch: JSON.stringify({ ...d.configMap('settings'), $patch: 'delete' }) }] }),
  },
  images: { change: (d) => setSpec(d, { images: [{ name: 'web', newName: 'registry.example/web', newTag: '2' }] }) },
  component: { prepare: addComponent, change: (d) => setSpec(d, { components: ['../extra'] }) },
  'component-missing': { change: (d) => setSpec(d, { components: ['../absent'], ignoreMissingComponents: d.random.chance(0.5) }) },
  'common-metadata': { change: (d) => setSpec(d, { commonMetadata: { labels: { tier: d.random.pick(['front', 'not a label']) } } }) },
  'common-metadata-keeps': {
    prepare: (d) => setSpec(d, { commonMetadata: { annotations: { 'kustomize.toolkit.fluxcd.io/prune': 'disabled' } } }),
    change: (d) => d.remove(d.settings),
  },
  'build-metadata': { change: (d) => setSpec(d, { buildMetadata: ['originAnnotations'] }) },
  'path-missing': { change: (d) => setSpec(d, { path: './app' }) },
  'path-changed': { prepare: (d) => d.add(d.configMap('extra'), 'next'), change: (d) => setSpec(d, { path: './next' }) },
  'new-kustomization': { change: (d) => d.add(deployment('api', d.namespace), 'api') && d.addKustomization('api') },
  'removed-kustomization': {
    prepare: (d) => d.add(d.configMap('extra'), 'more') && d.addKustomization('more'),
    change: (d, more) => d.remove(more),
  },
  'without-effect': { change: (d) => setSpec(d, { interval: '2h', retryInterval: '1h', deletionPolicy: 'Orphan', suspend: false }) },
  'bad-duration': { change: (d) => setSpec(d, { [d.random.pick(['interval', 'timeout'])]: d.random.pick(['1d', '5', 10]) }) },
  'bad-value': {
    change: (d) => setSpec(d, d.random.pick([{ prune: 'yes' }, { deletionPolicy: 'Keep' }, { wait: 'true' }, { patches: {} }])),
  },
  'required-field': { change: (d) => setSpec(d, { [d.random.pick(['prune', 'interval', 'sourceRef'])]: undefined }) },
  'misspelled-field': { change: (d) => setSpec(d, { targetNamespce: d.namespace }), isUnsupported: true },
  'depends-on': { change: (d) => setSpec(d, { dependsOn: [{ name: d.addInfrastructure().metadata.name }] }) },
  'depends-on-missing': { prepare: (d) => d.addInfrastructure(), change: (d) => setSpec(d, { dependsOn: [{ name: `${d.id}-infar` }] }) },
  'depends-on-removed': {
    prepare(d) {
      const infra = d.addInfrastructure()
      setSpec(d, { dependsOn: [{ name: infra.metadata.name }] })
      return infra
    },
    change: (d, infra) => d.remove(infra),
  },
  'depends-on-itself': {
    change(d) {
      d.addInfrastructure().spec.dependsOn = [{ name: d.apps.metadata.name }]
      setSpec(d, { dependsOn: [{ name: `${d.id}-infra` }] })
    },
  },
  'wait-in-vain': { prepare: (d) => setSpec(d, { wait: true }), change: (d) => needMissingKey(d.web, 'settings') },
  'wait-for-claim': {
    prepare: (d) => setSpec(d, { wait: true }),
    change(d) {
      const metadata = { name: `${d.id}-late` }
      d.add({
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata,
        provisioner: 'disks.example.com',
        volumeBindingMode: 'WaitForFirstConsumer',
      })
      const spec = { storageClassName: metadata.name, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
      d.add(object('v1', 'PersistentVolumeClaim', 'unused', d.namespace, { spec }))
    },
  },
  'health-check': { change: (d) => setSpec(d, { healthChecks: [checkOf(d, 'web')] }) },
  'health-check-missing': { change: (d) => setSpec(d, { healthChecks: [checkOf(d, 'wbe')] }) },
  'health-check-stale': {
    prepare: (d) => setSpec(d, { wait: false, healthChecks: [checkOf(d, 'web')] }),
    change: (d) => Object.assign(d.web.metadata, { name: 'front' }),
  },
  'ignore-rule': {
    change: (d) => setSpec(d, { ignore: [{ paths: ['/spec/replicas'], target: { kind: 'Deployment' } }] }),
    isUnsupported: true,
  },
  suspend: { change: (d) => setSpec(d, { suspend: true }), isUnsupported: true },
  'service-account': { change: (d) => setSpec(d, { serviceAccountName: 'deployer' }), isUnsupported: true },
  'ready-expression': {
    change: (d) => setSpec(d, { dependsOn: [{ name: d.addInfrastructure().metadata.name, readyExpr: "dep.spec.path == 'other'" }] }),
    isUnsupported: true,
  },
}

export const kustomizationChanges = { ...objectChanges, ...policyChanges, ...specChanges }
