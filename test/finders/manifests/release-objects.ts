/** Builders of small objects that depend on each other, and of Helm hooks. */
import { object, workload } from './objects.js'

export const secret = (name, key = 'key') => object('v1', 'Secret', name, { stringData: { [key]: 'value' } })
/** Options for workload() or job() that make the container read the key "key" of the Secret `name`. */
export const using = (name) => ({ container: { env: [{ name: 'KEY', valueFrom: { secretKeyRef: { name, key: 'key' } } }] } })
export const job = (name, options = {}) => workload(name, { kind: 'Job', ...options })
export const claim = (name, storage = '1Gi', spec = {}) =>
  object('v1', 'PersistentVolumeClaim', name, { spec: { accessModes: ['ReadWriteMany'], resources: { requests: { storage } }, ...spec } })

export const annotated = (one, annotations) => ({ ...one, metadata: { ...one.metadata, annotations } })
export const hook = (one, events, { weight = 0, policy = undefined } = {}) =>
  annotated(one, { 'helm.sh/hook': events, 'helm.sh/hook-weight': `${weight}`, 'helm.sh/hook-delete-policy': policy })
