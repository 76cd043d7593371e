/** ServiceCIDR: pkg/registry/networking/servicecidr/strategy.go. Before 1.36, a write of the main resource may include the status. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { serviceCidrRow } from '../../printers/networking.js'
import type { ServiceCIDR } from '../../types/networking-v1.js'
import { validateServiceCidr, validateServiceCidrUpdate } from '../../validation/networking/addresses.js'
import { clearStatus, keepAllButStatus, keepStatus } from '../carry-over.js'

const wipesStatus = (gates: Gates): boolean => isGateOn('ServiceCIDRStatusFieldWiping', gates)

export const serviceCidrStrategy: Strategy<ServiceCIDR> = {
  validate: validateServiceCidr,
  validateUpdate: validateServiceCidrUpdate,
  prepareForCreate: (object, gates) => {
    if (wipesStatus(gates)) clearStatus(object)
  },
  prepareForUpdate: (object, old, gates) => {
    if (wipesStatus(gates)) keepStatus(object, old)
  },
  resetFields: (gates) => ({
    main: wipesStatus(gates) ? ['status'] : [],
    status: minorOf(gates.kubernetesVersion) < 36 ? [] : ['metadata', 'spec'],
  }),
  prepareForStatusUpdate: keepAllButStatus,
  ...tablePrinter('ServiceCIDR', serviceCidrRow),
}
