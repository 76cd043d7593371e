/** Builders of small objects that depend on each other, and of Helm hooks. */
import { object, workload } from './objects.js'

export const secret = (name, key = 'key') => object('v1', 'Secret', name, { stringData: { [key]: 'value' } })
/** Options for workload() or job() that make the container read the key "key" of the Secret `name`. */
export const using = (name) => ({ container: { env: [{ name: 'KEY', valueFrom: { secretKeyRef: { name, key: 'key' } } }] } })
export const job = (name, options = {}) => workload(name, { kind: 'Job', ...options })
export const claim = (name, storage = '1Gi', spec = {}) =>
  object('v1', 'PersistentVolumeClaim', name, { spec: { accessModes: ['ReadWriteMany'], resources: { requests: { storage } }, ...spec } })

/** A Role that allows creating `resource`, and its binding to a ServiceAccount. */
export const mayCreate = (resource, account = 'default', group = '') => [
  object('rbac.authorization.k8s.io/v1', 'Role', 'maker', { rules: [{ apiGroups: [group], resources: [resource], verbs: ['create'] }] }),
  object('rbac.authorization.k8s.io/v1', 'RoleBinding', 'maker', {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'maker' },
    subjects: [{ kind: 'ServiceAccount', name: account }],
  }),
]

export const annotated = (one, annotations) => ({ ...one, metadata: { ...one.metadata, annotations } })
export const hook = (one, events, { weight = 0, policy = undefined } = {}) =>
  annotated(one, { 'helm.sh/hook': events, 'helm.sh/hook-weight': `${weight}`, 'helm.sh/hook-delete-policy': policy })
