/** IPAddress: pkg/registry/networking/ipaddress/strategy.go. Its name is the address. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { ipAddressRow } from '../../printers/networking.js'
import type { IPAddress } from '../../types/networking-v1.js'
import { validateIpAddress, validateIpAddressUpdate } from '../../validation/networking/addresses.js'

export const ipAddressStrategy: Strategy<IPAddress> = {
  validate: validateIpAddress,
  validateUpdate: validateIpAddressUpdate,
  // validateIpAddress() checks the name.
  nameRule: () => [],
  revalidatesMetadata: 'both',
  ...tablePrinter('IPAddress', ipAddressRow),
}
