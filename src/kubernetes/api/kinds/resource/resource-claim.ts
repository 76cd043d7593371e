/** ResourceClaim: pkg/registry/resource/resourceclaim/strategy.go. */
import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { resourceClaimRow } from '../../printers/devices.js'
import type { ResourceClaim } from '../../types/resource-v1.js'
import type { ResourceClaim as BetaClaim } from '../../types/resource-v1beta1.js'
import { authorizeClaimWrite } from '../../validation/resource/claim-access.js'
import { validateResourceClaimStatusUpdate } from '../../validation/resource/claim-status.js'
import { validateResourceClaim, validateResourceClaimUpdate } from '../../validation/resource/resource-claim.js'
import { keepAllButStatus } from '../carry-over.js'
import { defaultBetaClaimRequests, defaultClaimRequests, defaultTolerations } from './device-request.js'
import { v1beta1Conversions, v1beta1Strategy } from './v1beta1.js'

export const resourceClaimStrategy: Strategy<ResourceClaim> = {
  applyDefaults: (object) => {
    defaultClaimRequests(object.spec)
    defaultResults(object)
  },
  prepareForStatusUpdate: (object, old) => {
    keepAllButStatus(object, old)
    dropDeallocated(object, old)
  },
  authorizeWrite: authorizeClaimWrite,
  validate: validateResourceClaim,
  validateUpdate: validateResourceClaimUpdate,
  validateStatusUpdate: validateResourceClaimStatusUpdate,
  resetFields: ({ kubernetesVersion }) => (minorOf(kubernetesVersion) < 35 ? {} : { status: ['metadata', 'spec'] }),
  ...tablePrinter('ResourceClaim', resourceClaimRow),
}

export const resourceClaimV1beta1Strategy: Strategy<BetaClaim> = {
  ...v1beta1Strategy(resourceClaimStrategy, v1beta1Conversions.ResourceClaim),
  applyDefaults: (object) => {
    defaultBetaClaimRequests(object.spec)
    defaultResults(object)
  },
}

function defaultResults({ status }: ResourceClaim): void {
  for (const { tolerations } of status?.allocation?.devices?.results ?? []) defaultTolerations(tolerations)
}

interface DeviceId {
  readonly driver: string
  readonly pool: string
  readonly device: string
  readonly shareID?: string | undefined
}

/** Removes the status.devices entries of devices that this update deallocates. */
function dropDeallocated({ status }: ResourceClaim, { status: before }: ResourceClaim): void {
  if (!status?.devices) return
  const idOf = ({ driver, pool, device, shareID = '' }: DeviceId): string => `${driver}/${pool}/${device}/${shareID}`
  const held = new Set((status.allocation?.devices?.results ?? []).map(idOf))
  const gone = new Set((before?.allocation?.devices?.results ?? []).map(idOf).filter((id) => !held.has(id)))
  const devices = status.devices.filter((device) => !gone.has(idOf(device)))
  if (devices.length > 0) status.devices = devices
  else delete status.devices
}
