/** Endpoints: pkg/registry/core/endpoint/strategy.go and SetDefaults_Endpoints. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { endpointsRow } from '../../printers/networking.js'
import type { Endpoints } from '../../types/core-v1.js'
import { validateEndpoints, validateEndpointsUpdate } from '../../validation/core/endpoints.js'
import { field } from '../../validation/field-path.js'
import { warningsForIp } from '../../validation/ip.js'

export const endpointsStrategy: Strategy<Endpoints> = {
  applyDefaults,
  validate: validateEndpoints,
  validateUpdate: validateEndpointsUpdate,
  allowCreateOnUpdate: true,
  warnings,
  ...tablePrinter('Endpoints', endpointsRow),
}

/** Warns about non-standard IP addresses. Objects written by the endpoints controller are known to be correct and are skipped. */
function warnings(object: Endpoints): string[] {
  if (object.metadata.labels?.['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller') return []
  return (object.subsets ?? []).flatMap((subset, i) =>
    (['addresses', 'notReadyAddresses'] as const).flatMap((part) =>
      (subset[part] ?? []).flatMap(({ ip }, j) => warningsForIp(field('subsets').index(i).child(part).index(j).child('ip'), ip)),
    ),
  )
}

function applyDefaults(object: Endpoints): void {
  for (const { ports } of object.subsets ?? []) for (const port of ports ?? []) port.protocol ||= 'TCP'
}
