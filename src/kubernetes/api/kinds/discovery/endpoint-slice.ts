/** EndpointSlice: pkg/registry/discovery/endpointslice/strategy.go and SetDefaults_EndpointPort. */

import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { endpointSliceRow } from '../../printers/networking.js'
import type { EndpointSlice } from '../../types/discovery-v1.js'
import { same } from '../../validation/checks.js'
import { validateEndpointSlice, validateEndpointSliceUpdate } from '../../validation/discovery/endpoint-slice.js'
import { field } from '../../validation/field-path.js'
import { warningsForIp } from '../../validation/ip.js'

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
    if (!same(object.metadata.labels, old.metadata.labels)) object.metadata.generation = (old.metadata.generation ?? 0) + 1
    if (!same(object.endpoints, old.endpoints)) dropTopology(object)
  },
  warnings,
  hasGeneration: true,
  countsDroppedFields: true,
  revalidatesMetadata: 'never',
  ...tablePrinter('EndpointSlice', endpointSliceRow),
}

/** Only v1beta1 clients could set deprecatedTopology. */
function dropTopology(object: EndpointSlice): void {
  for (const endpoint of object.endpoints ?? []) delete endpoint.deprecatedTopology
}

/** The addresses that these controllers write are known to be correct. */
const controllers = ['endpointslice-controller.k8s.io', 'endpointslicemirroring-controller.k8s.io']

function warnings({ metadata, addressType, endpoints = [] }: EndpointSlice, old?: EndpointSlice): string[] {
  if (addressType === 'FQDN') return old ? [] : ['spec.addressType: FQDN endpoints are deprecated']
  if (controllers.includes(metadata.labels?.['endpointslice.kubernetes.io/managed-by'] ?? '')) return []
  return endpoints.flatMap(({ addresses = [] }, i) =>
    addresses.flatMap((address, j) => warningsForIp(field('endpoints').index(i).child('addresses').index(j), address)),
  )
}
