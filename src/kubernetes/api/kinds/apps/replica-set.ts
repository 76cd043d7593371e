/** ReplicaSet: pkg/registry/apps/replicaset/strategy.go and SetDefaults_ReplicaSet. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { replicaSetRow } from '../../printers/workloads.js'
import type { ReplicaSet } from '../../types/apps-v1.js'
import { validateReplicaSet, validateReplicaSetStatusUpdate, validateReplicaSetUpdate } from '../../validation/apps/replica-set.js'
import { defaultPodTemplate } from '../core/pod-spec.js'
import { podNameWarnings, templateWarnings } from '../core/pod-warnings.js'

export const replicaSetStrategy: Strategy<ReplicaSet> = {
  validate: validateReplicaSet,
  validateUpdate: validateReplicaSetUpdate,
  validateStatusUpdate: validateReplicaSetStatusUpdate,
  applyDefaults: ({ spec }) => {
    if (!spec) return
    spec.replicas ??= 1
    defaultPodTemplate(spec.template)
  },
  warnings: (object, old) => [...podNameWarnings(object, 'Pod names and hostnames'), ...templateWarnings(object, old)],
  hasGeneration: true,
  ...tablePrinter('ReplicaSet', replicaSetRow),
}
