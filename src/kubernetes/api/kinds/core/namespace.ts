/** Namespace: pkg/registry/core/namespace/strategy.go and SetDefaults_Namespace. */
import type { Strategy } from '../../kind.js'
import type { ApiObject } from '../../meta/object.js'
import { tablePrinter } from '../../printers/cells.js'
import { namespaceRow } from '../../printers/cluster.js'
import type { Namespace } from '../../types/core-v1.js'
import { validateNamespace, validateNamespaceStatusUpdate, validateNamespaceUpdate } from '../../validation/core/namespace.js'
import { keepStatus } from '../carry-over.js'

const nameLabel = 'kubernetes.io/metadata.name'

export const namespaceStrategy: Strategy<Namespace> = {
  validate: validateNamespace,
  validateUpdate: validateNamespaceUpdate,
  validateStatusUpdate: validateNamespaceStatusUpdate,
  applyDefaults: (object) => {
    if (object.metadata.name) labelWithName(object)
    const status = (object.status ??= {})
    status.phase ||= 'Active'
  },
  prepareForCreate: (namespace) => {
    // Repeated here because a generated name is not known during defaulting.
    labelWithName(namespace)
    namespace.status = { phase: 'Active' }
    const spec = (namespace.spec ??= {})
    // The finalizer keeps the namespace until the namespace controller has emptied it.
    if (!spec.finalizers?.includes('kubernetes')) spec.finalizers = [...(spec.finalizers ?? []), 'kubernetes']
  },
  prepareForUpdate: (namespace, before) => {
    const spec = (namespace.spec ??= {})
    if (before.spec?.finalizers) spec.finalizers = [...before.spec.finalizers]
    else delete spec.finalizers
    keepStatus(namespace, before)
  },
  nameRule: 'dns-label',
  selectableFields: { 'status.phase': (object) => object.status?.phase ?? '' },
  revalidatesMetadata: 'both',
  ...tablePrinter('Namespace', namespaceRow),
}

function labelWithName({ metadata }: ApiObject): void {
  if (metadata.name) metadata.labels = { ...metadata.labels, [nameLabel]: metadata.name }
}
