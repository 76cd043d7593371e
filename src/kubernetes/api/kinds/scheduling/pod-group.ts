/** PodGroup: pkg/registry/scheduling/podgroup. */
import type { Strategy } from '../../kind.js'
import { tablePrinterWithColumns } from '../../printers/cells.js'
import { podGroupRow } from '../../printers/scheduling.js'
import type { PodGroup } from '../../types/scheduling-v1alpha2.js'
import { validatePodGroup, validatePodGroupStatus, validatePodGroupUpdate } from '../../validation/scheduling/pod-group.js'
import { keepAllButStatus, keepStatus } from '../carry-over.js'
import { dropDisabledFields, isGateEnabled, mayKeepField } from './workload.js'

const applyDefaults = ({ spec }: PodGroup): void => {
  if (spec) spec.disruptionMode ??= 'Pod'
}

export const podGroupStrategy: Strategy<PodGroup> = {
  applyDefaults,
  prepareForCreate: (object, context) => {
    delete object.status
    dropDisabledFields(object.spec, undefined, context)
    // Upstream defaults disruptionMode again on read, even if its feature gate is off.
    applyDefaults(object)
  },
  prepareForUpdate: (object, old, context) => {
    keepStatus(object, old)
    dropDisabledFields(object.spec, old.spec, context)
  },
  prepareForStatusUpdate: (object, old, context) => {
    keepAllButStatus(object, old)
    if (!mayKeepField('resourceClaims', old.spec, context)) delete object.status?.resourceClaimStatuses
  },
  validate: validatePodGroup,
  validateUpdate: (object, old, _warn, context) => validatePodGroupUpdate(object, old, (name) => isGateEnabled(name, context)),
  validateStatusUpdate: validatePodGroupStatus,
  resetFields: { main: ['status'], status: ['metadata', 'spec'] },
  ...tablePrinterWithColumns(
    [
      ['Policy', 'string'],
      ['Workload', 'string'],
      ['Status', 'string'],
      ['Age', 'string'],
    ],
    podGroupRow,
  ),
}
