/** Changes to the objects that Argo CD deploys, with its annotations and sync options. */
import { claim, configMap, job, marked, object } from './draft.js'

const podOf = (draft) => draft.objects.web.spec.template.spec
const optionsOf = (draft) => draft.spec.syncPolicy.syncOptions
const pruning = (draft) => (draft.spec.syncPolicy.automated.prune = true)
const removeSpare = (draft) => delete draft.objects.spare
const newImage = (draft) => (podOf(draft).containers[0].image = 'web:2')
const rbac = 'rbac.authorization.k8s.io'

function newSelector({ objects: { web, service } }) {
  web.spec.selector.matchLabels.app = web.spec.template.metadata.labels.app = service.spec.selector.app = 'other'
}

function mount(draft, more = {}) {
  draft.objects.data = claim('data', more)
  draft.objects.web.spec.replicas = 1
  draft.objects.web.spec.strategy = { type: 'Recreate' }
  podOf(draft).volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  podOf(draft).containers[0].volumeMounts = [{ name: 'data', mountPath: '/data' }]
}

function definition({ id }, descriptionLength = 10) {
  const schema = { type: 'object', description: 'x'.repeat(descriptionLength), properties: { size: { type: 'integer' } } }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }]
  const spec = { group: `${id}.example.com`, scope: 'Namespaced', names: { kind: 'Widget', plural: 'widgets' }, versions }
  return object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `widgets.${id}.example.com`, { spec })
}

const binding = (role) =>
  object(`${rbac}/v1`, 'RoleBinding', 'web', {
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: role },
    subjects: [{ kind: 'ServiceAccount', name: 'default' }],
  })

export const objectChanges = {
  'new-image': { after: newImage },
  'add-object': { after: ({ objects }) => (objects.more = configMap('more')) },
  'remove-object': { after: removeSpare },
  'remove-needed-object': {
    before: pruning,
    after(draft) {
      delete draft.objects.settings
      newImage(draft)
    },
  },
  'rename-object': { after: ({ objects }) => (objects.spare.metadata.name = 'renamed') },
  'invalid-value': {
    after: ({ objects }, random) => (random.below(2) ? (objects.service.spec.ports[0].port = 70_000) : (objects.web.spec.replicas = -1)),
  },
  'unknown-field': { after: ({ objects }) => (objects.web.spec.replica = 3) },
  'removed-api': { after: ({ objects }) => (objects.web.apiVersion = 'extensions/v1beta1') },
  'invalid-role': {
    after: ({ objects }) => (objects.role = object(`${rbac}/v1`, 'Role', 'web', { rules: [{ apiGroups: [''], resources: ['pods'] }] })),
  },
  'immutable-selector': { after: newSelector },
  'forced-selector': {
    after(draft, random) {
      marked(draft.objects.web, { 'sync-options': random.pick(['Force=true', 'Force=true,Replace=true', 'Replace=true']) })
      newSelector(draft)
    },
  },
  'forced-by-application': {
    after(draft) {
      optionsOf(draft).push('Force=true', 'Replace=true')
      newSelector(draft)
    },
  },
  'changed-job': { before: ({ objects }) => (objects.task = job('task')), after: ({ objects }) => (objects.task = job('task', 'task:2')) },
  'recreate-strategy': { after: ({ objects }) => (objects.web.spec.strategy = { type: 'Recreate' }) },
  'repeated-variable': { after: (draft) => (podOf(draft).containers[0].env = ['1', '2'].map((value) => ({ name: 'MODE', value }))) },
  'other-probe': {
    before: (draft) => (podOf(draft).containers[0].livenessProbe = { httpGet: { port: 80 } }),
    after: (draft) => (podOf(draft).containers[0].livenessProbe = { tcpSocket: { port: 80 } }),
  },
  'other-volume': {
    before: (draft) => (podOf(draft).volumes = [{ name: 'scratch' }]),
    after: (draft) => (podOf(draft).volumes = [{ name: 'scratch', configMap: { name: 'settings' } }]),
  },
  'other-port': { after: ({ objects }) => (objects.service.spec.ports[0].port = 8080) },
  'other-role': {
    before: ({ objects }) => (objects.binding = binding('view')),
    after: ({ objects }) => (objects.binding = binding('edit')),
  },
  'large-definition': { after: (draft) => (draft.objects.definition = definition(draft, 300_000)) },
  'custom-resource': {
    after(draft, random) {
      draft.objects.definition = definition(draft)
      draft.objects.widget = object(`${draft.id}.example.com/v1`, 'Widget', 'one', { size: random.pick([1, 'large']) })
    },
  },
  'generate-name': {
    for: ['directory', 'helm', 'chart'],
    after(draft, random) {
      draft.objects.task = marked({ ...job(''), metadata: { generateName: 'task-', annotations: {} } }, random.pick([{}, { hook: 'Sync' }]))
      newImage(draft)
    },
  },
  'server-side-annotation': {
    after({ objects }, random) {
      marked(objects.web, { 'sync-options': `ServerSideApply=${random.pick([true, false])}` })
      objects.web.spec.strategy = { type: 'Recreate' }
    },
  },
  'replace-claim': {
    before: (draft) => mount(draft),
    after(draft) {
      optionsOf(draft).push('Replace=true')
      newImage(draft)
    },
  },
  'replace-all': {
    after(draft) {
      optionsOf(draft).push('Replace=true')
      newImage(draft)
    },
  },
  'kept-object': {
    before: ({ objects }, random) =>
      marked(objects.spare, { 'sync-options': random.pick(['Prune=false', 'Delete=false', 'Prune=false,Validate=false']) }),
    after: removeSpare,
  },
  'kept-by-other-tool': {
    before: ({ objects }, random) =>
      Object.assign(
        objects.spare.metadata.annotations,
        random.pick([{ 'helm.sh/resource-policy': 'keep' }, { 'kustomize.toolkit.fluxcd.io/prune': 'disabled' }]),
      ),
    after: removeSpare,
  },
  'kept-by-application': {
    isUnsupported: true,
    after(draft) {
      optionsOf(draft).push('Prune=false')
      removeSpare(draft)
    },
  },
  'confirmed-prune': { isUnsupported: true, after: ({ objects }) => marked(objects.spare, { 'sync-options': 'Prune=confirm' }) },
  'misspelled-option': {
    isUnsupported: true,
    after: (draft, random) => optionsOf(draft).push(random.pick(['prune=false', 'ServerSideAply=true'])),
  },
  'misspelled-hook': { isUnsupported: true, after: ({ objects }) => (objects.task = marked(job('task'), { hook: 'Presync' })) },
  'harmless-option': {
    after(draft, random) {
      optionsOf(draft).push(
        random.pick(['Validate=false', 'ApplyOutOfSyncOnly=true', 'PrunePropagationPolicy=background', 'SkipDryRunOnMissingResource=true']),
      )
      removeSpare(draft)
    },
  },
  'skipped-object': { after: ({ objects }) => (objects.more = marked(configMap('more'), { hook: 'Skip' })) },
  'changed-hook': {
    before: ({ objects }, random) =>
      (objects.task = marked(job('task'), {
        hook: 'PreSync',
        'hook-delete-policy': random.pick(['HookFailed', 'HookSucceeded', 'BeforeHookCreation']),
      })),
    after(draft) {
      draft.objects.task.spec.template.spec.containers[0].image = 'task:2'
      newImage(draft)
    },
  },
  'hook-needs-later-object': {
    after(draft, random) {
      const task = job('task')
      Object.assign(
        task.metadata.annotations,
        random.pick([{ 'helm.sh/hook': 'pre-install' }, { 'helm.sh/hook': 'post-upgrade' }, { 'argocd.argoproj.io/hook': 'PreSync' }]),
      )
      task.spec.template.spec.containers[0].envFrom = [{ configMapRef: { name: 'more' } }]
      Object.assign(draft.objects, { task, more: configMap('more') })
    },
  },
  'wave-of-needed-object': {
    after(draft, random) {
      draft.objects.more = marked(configMap('more'), { 'sync-wave': random.pick([-1, 1, '1.5']) })
      podOf(draft).containers[0].envFrom.push({ configMapRef: { name: 'more' } })
    },
  },
  'wave-of-claim': {
    after(draft, random) {
      const fields = { provisioner: 'kubernetes.io/host-path', volumeBindingMode: random.pick(['WaitForFirstConsumer', 'Immediate']) }
      draft.objects.class = marked(object('storage.k8s.io/v1', 'StorageClass', draft.id, fields), { 'sync-wave': -2 })
      mount(draft, { storageClassName: draft.id })
      marked(draft.objects.data, { 'sync-wave': random.pick([-1, -1, 0]) })
    },
  },
  'wave-of-pruned-claim': {
    before(draft) {
      pruning(draft)
      mount(draft)
    },
    after(draft, random) {
      delete draft.objects.data
      delete podOf(draft).volumes
      delete podOf(draft).containers[0].volumeMounts
      marked(draft.objects.web, { 'sync-wave': random.pick([0, 1]) })
    },
  },
  'claim-left-to-others': {
    before(draft) {
      pruning(draft)
      mount(draft)
      draft.objects.data.metadata.annotations['helm.sh/resource-policy'] = 'keep'
    },
    after(draft) {
      delete draft.objects.data
      newImage(draft)
    },
  },
  'wave-of-suspended-job': {
    after({ objects }) {
      objects.task = marked(job('task'), { 'sync-wave': -3 })
      objects.task.spec.suspend = true
    },
  },
}
