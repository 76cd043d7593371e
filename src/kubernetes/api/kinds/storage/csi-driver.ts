/** CSIDriver: pkg/registry/storage/csidriver/strategy.go and SetDefaults_CSIDriver. */
import { isGateOn } from '../../gates/history.js'
import type { Strategy } from '../../kind.js'
import { tablePrinterWithColumns } from '../../printers/cells.js'
import { csiDriverRow } from '../../printers/storage.js'
import type { CSIDriver } from '../../types/storage-v1.js'
import { same } from '../../validation/checks.js'
import { validateCsiDriver, validateCsiDriverUpdate } from '../../validation/storage/csi.js'

const tokensInSecrets =
  'spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes'

export const csiDriverStrategy: Strategy<CSIDriver> = {
  applyDefaults,
  validate: validateCsiDriver,
  validateUpdate: validateCsiDriverUpdate,
  withGates: (gates) => (isGateOn('VolumeLimitScaling', gates) ? { applyDefaults: defaultWithScalingField } : {}),
  // A new CSIDriver has no generation, but spec changes still increment it.
  prepareForUpdate: (object, old) => {
    if (!same(object.spec, old.spec)) object.metadata.generation = (old.metadata.generation ?? 0) + 1
  },
  warnings: (object, old, gates = {}) => {
    if (!isGateOn('CSIServiceAccountTokenSecrets', gates)) return []
    const [current, previous] = [object, old].map((item) => item?.spec)
    const tokenRequestsChanged = current?.tokenRequests?.length && !(previous && same(current.tokenRequests, previous.tokenRequests))
    return tokenRequestsChanged && current.serviceAccountTokenInSecrets === undefined ? [tokensInSecrets] : []
  },
  allowUnconditionalUpdate: false,
  ...tablePrinterWithColumns(
    [
      ['AttachRequired', 'boolean'],
      ['PodInfoOnMount', 'boolean'],
      ['StorageCapacity', 'boolean'],
      ['TokenRequests', 'string'],
      ['RequiresRepublish', 'boolean'],
      ['Modes', 'string'],
      ['Age', 'string'],
    ],
    csiDriverRow,
  ),
}

function defaultWithScalingField(object: CSIDriver): void {
  applyDefaults(object)
  if (object.spec) object.spec.preventPodSchedulingIfMissing ??= false
}

function applyDefaults({ spec }: CSIDriver): void {
  if (!spec) return
  spec.attachRequired ??= true
  spec.podInfoOnMount ??= false
  spec.storageCapacity ??= false
  spec.fsGroupPolicy ??= 'ReadWriteOnceWithFSType'
  if (!spec.volumeLifecycleModes?.length) spec.volumeLifecycleModes = ['Persistent']
  spec.requiresRepublish ??= false
  spec.seLinuxMount ??= false
}
