/** NetworkPolicy: pkg/registry/networking/networkpolicy/strategy.go and SetDefaults_NetworkPolicy. */

import type { Strategy } from '../../kind.js'
import { tablePrinterWithColumns } from '../../printers/cells.js'
import { networkPolicyRow } from '../../printers/networking.js'
import type { NetworkPolicy, NetworkPolicyPeer } from '../../types/networking-v1.js'
import { type FieldPath, field } from '../../validation/field-path.js'
import { warningsForCidr } from '../../validation/ip.js'
import { validateNetworkPolicy, validateNetworkPolicyUpdate } from '../../validation/networking/network-policy.js'
import { countExactChange } from '../carry-over.js'

export const networkPolicyStrategy: Strategy<NetworkPolicy> = {
  applyDefaults,
  validate: validateNetworkPolicy,
  validateUpdate: validateNetworkPolicyUpdate,
  warnings,
  hasGeneration: true,
  prepareForUpdate: (object, old) => countExactChange(object, old, 'spec'),
  ...tablePrinterWithColumns(
    [
      ['Pod-Selector', 'string'],
      ['Age', 'string'],
    ],
    networkPolicyRow,
  ),
}

function warnings(object: NetworkPolicy): string[] {
  const { ingress = [], egress = [] } = object.spec ?? {}
  const blocks = (peers: readonly NetworkPolicyPeer[] | undefined, path: FieldPath): string[] =>
    (peers ?? []).flatMap(({ ipBlock }, i) => {
      const at = path.index(i).child('ipBlock')
      if (!ipBlock) return []
      return [
        ...warningsForCidr(at.child('cidr'), ipBlock.cidr),
        ...(ipBlock.except ?? []).flatMap((cidr, j) => warningsForCidr(at.child('except').index(j), cidr)),
      ]
    })
  return [
    ...ingress.flatMap(({ from }, i) => blocks(from, field('spec', 'ingress').index(i).child('from'))),
    ...egress.flatMap(({ to }, i) => blocks(to, field('spec', 'egress').index(i).child('to'))),
  ]
}

/** policyTypes defaults to Ingress, plus Egress if there are egress rules. */
function applyDefaults({ spec }: NetworkPolicy): void {
  if (!spec) return
  if (!spec.policyTypes?.length) spec.policyTypes = spec.egress?.length ? ['Ingress', 'Egress'] : ['Ingress']
  for (const { ports } of [...(spec.ingress ?? []), ...(spec.egress ?? [])]) for (const port of ports ?? []) port.protocol ??= 'TCP'
}
