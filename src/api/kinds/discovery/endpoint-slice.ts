/** EndpointSlice: pkg/registry/discovery/endpointslice/strategy.go and SetDefaults_EndpointPort. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { endpointSliceRow } from '../../printers/networking.js'
import type { EndpointSlice } from '../../types/discovery-v1.js'
import { same } from '../../validation/checks.js'
import { validateEndpointSlice, validateEndpointSliceUpdate } from '../../validation/discovery/endpoint-slice.js'

export const endpointSliceStrategy: Strategy<EndpointSlice> = {
  validate: validateEndpointSlice,
  validateUpdate: validateEndpointSliceUpdate,
  applyDefaults: (object) => {
    for (const port of object.ports ?? []) {
      port.name ??= ''
      port.protocol ??= 'TCP'
    }
  },
  prepareForCreate: (object) => dropTopology(object),
  prepareForUpdate: (object, old) => {
    if (!same(object.endpoints, old.endpoints)) dropTopology(object)
  },
  hasGeneration: true,
  revalidatesMetadata: 'never',
  ...tablePrinter('EndpointSlice', endpointSliceRow),
}

/** Only v1beta1 clients could set deprecatedTopology. */
function dropTopology(object: EndpointSlice): void {
  for (const endpoint of object.endpoints ?? []) delete endpoint.deprecatedTopology
}
