/** ServiceCIDR: pkg/registry/networking/servicecidr/strategy.go. Creates and updates of the main resource may also write the status. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { serviceCidrRow } from '../../printers/networking.js'
import type { ServiceCIDR } from '../../types/networking-v1.js'
import { validateServiceCidr, validateServiceCidrUpdate } from '../../validation/networking/addresses.js'
import { keepAllButStatus } from '../carry-over.js'

export const serviceCidrStrategy: Strategy<ServiceCIDR> = {
  validate: validateServiceCidr,
  validateUpdate: validateServiceCidrUpdate,
  prepareForCreate: () => {},
  prepareForUpdate: () => {},
  prepareForStatusUpdate: keepAllButStatus,
  ...tablePrinter('ServiceCIDR', serviceCidrRow),
}
