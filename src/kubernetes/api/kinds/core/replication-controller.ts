/** ReplicationController: pkg/registry/core/replicationcontroller/strategy.go and SetDefaults_ReplicationController. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { replicationControllerRow } from '../../printers/workloads.js'
import type { ReplicationController } from '../../types/core-v1.js'
import {
  validateReplicationController,
  validateReplicationControllerStatusUpdate,
  validateReplicationControllerUpdate,
} from '../../validation/core/replication-controller.js'
import { defaultPodTemplate } from './pod-spec.js'
import { podNameWarnings, templateWarnings } from './pod-warnings.js'

export const replicationControllerStrategy: Strategy<ReplicationController> = {
  applyDefaults,
  validate: validateReplicationController,
  validateUpdate: validateReplicationControllerUpdate,
  validateStatusUpdate: validateReplicationControllerStatusUpdate,
  // On an update, upstream swaps the arguments and warns about the old template.
  warnings: (object, old) =>
    old ? templateWarnings(old, object) : [...podNameWarnings(object, 'Pod names and hostnames'), ...templateWarnings(object, undefined)],
  hasGeneration: true,
  selectableFields: { 'status.replicas': (object) => String(object.status?.replicas ?? 0) },
  ...tablePrinter('ReplicationController', replicationControllerRow),
}

/** The selector and labels default to the template's labels. */
function applyDefaults({ metadata, spec }: ReplicationController): void {
  if (!spec) return
  const labels = spec.template?.metadata?.labels
  if (labels && Object.keys(spec.selector ?? {}).length === 0) spec.selector = { ...labels }
  if (labels && Object.keys(metadata.labels ?? {}).length === 0) metadata.labels = { ...labels }
  spec.replicas ??= 1
  defaultPodTemplate(spec.template)
}
