/** ResourcePoolStatusRequest: pkg/registry/resource/resourcepoolstatusrequest/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinterWithColumns } from '../../printers/cells.js'
import { poolStatusRequestRow } from '../../printers/devices.js'
import type { ResourcePoolStatusRequest } from '../../types/resource-v1alpha3.js'
import {
  validateResourcePoolStatusRequest,
  validateResourcePoolStatusRequestStatusUpdate,
  validateResourcePoolStatusRequestUpdate,
} from '../../validation/resource/pool-status-request.js'

/** The default for the maximum number of pools to report. */
const defaultLimit = 100

export const resourcePoolStatusRequestStrategy: Strategy<ResourcePoolStatusRequest> = {
  applyDefaults: ({ spec }) => {
    if (spec) spec.limit ??= defaultLimit
  },
  prepareForCreate: (object) => {
    delete object.status
  },
  validate: validateResourcePoolStatusRequest,
  validateUpdate: validateResourcePoolStatusRequestUpdate,
  validateStatusUpdate: validateResourcePoolStatusRequestStatusUpdate,
  allowUnconditionalUpdate: false,
  resetFields: { main: ['status'], status: ['metadata', 'spec'] },
  ...tablePrinterWithColumns(
    [
      ['Driver', 'string'],
      ['Total', 'string'],
      ['Available', 'string'],
      ['Allocated', 'string'],
      ['Unavailable', 'string'],
      ['Errors', 'string'],
      ['Pools', 'integer'],
      ['Status', 'string'],
      ['Completed', 'string'],
    ],
    poolStatusRequestRow,
  ),
}
