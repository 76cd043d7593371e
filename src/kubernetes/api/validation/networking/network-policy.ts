/** Validates NetworkPolicies. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import { validateLabelSelector } from '../../meta/labels.js'
import type { IPBlock, NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec } from '../../types/networking-v1.js'
import { each, oneOf, portNumber, validateFullMetadata, validateKubeFinalizers, validateString } from '../checks.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../field-path.js'
import { cidrContains, parseCidr, validateLegacyCidr } from '../ip.js'
import { isPortName } from '../names.js'
import { hasStrictIps } from '../strict-ips.js'

const specOf = (object: NetworkPolicy): Partial<NetworkPolicySpec> => object.spec ?? {}

export const validateNetworkPolicy = (object: NetworkPolicy, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), field('spec'), new Set(), gates),
]

/** CIDRs from the old object remain valid anywhere in the new one. */
export function validateNetworkPolicyUpdate(object: NetworkPolicy, old: NetworkPolicy, _warn: unknown, gates: Gates): FieldError[] {
  const { ingress = [], egress = [] } = specOf(old)
  const peers = [...ingress.flatMap(({ from }) => from ?? []), ...egress.flatMap(({ to }) => to ?? [])]
  const known = new Set(peers.flatMap(({ ipBlock }) => (ipBlock ? [ipBlock.cidr, ...(ipBlock.except ?? [])] : [])))
  const meta = minorOf(gates.kubernetesVersion) < 36 ? validateFullMetadata(object.metadata, { namespaced: true }) : []
  return [...meta, ...validateKubeFinalizers(object.metadata), ...validateSpec(specOf(object), field('spec'), known, gates)]
}

function validateSpec(
  { podSelector, ingress, egress, policyTypes: types = [] }: Partial<NetworkPolicySpec>,
  path: FieldPath,
  known: ReadonlySet<string>,
  gates: Gates,
): FieldError[] {
  const rule = (
    ports: readonly NetworkPolicyPort[] | undefined,
    peers: readonly NetworkPolicyPeer[] | undefined,
    at: FieldPath,
    side: string,
  ): FieldError[] => [
    ...each(ports, at.child('ports'), validatePort),
    ...each(peers, at.child(side), (item, itemPath) => validatePeer(item, itemPath, known, gates)),
  ]
  const at = path.child('policyTypes')
  return [
    ...validateLabelSelector(podSelector, path.child('podSelector')),
    ...each(ingress, path.child('ingress'), ({ ports, from }, itemPath) => rule(ports, from, itemPath, 'from')),
    ...each(egress, path.child('egress'), ({ ports, to }, itemPath) => rule(ports, to, itemPath, 'to')),
    ...(types.length > 2
      ? [invalid(at, types, 'may not specify more than two policyTypes')]
      : each(types, at, (type, itemPath) => oneOf(type, itemPath, ['Ingress', 'Egress']))),
  ]
}

function validatePort({ protocol, port: given, endPort }: NetworkPolicyPort, path: FieldPath): FieldError[] {
  const errors = protocol === undefined ? [] : oneOf(protocol, path.child('protocol'), ['TCP', 'UDP', 'SCTP'])
  const at = path.child('port')
  const end = path.child('endPort')
  if (given === undefined)
    return endPort === undefined ? errors : [...errors, invalid(end, endPort, 'may not be specified when `port` is not specified')]
  if (typeof given === 'string')
    return [
      ...errors,
      ...(endPort === undefined ? [] : [invalid(end, endPort, 'may not be specified when `port` is non-numeric')]),
      ...validateString(given, at, isPortName),
    ]
  errors.push(...portNumber(given, at))
  if (endPort === undefined) return errors
  return [
    ...errors,
    // Upstream reports `port` as the invalid value.
    ...(endPort < given ? [invalid(end, given, 'must be greater than or equal to `port`')] : []),
    ...portNumber(endPort, end),
  ]
}

function validatePeer(
  { podSelector, namespaceSelector, ipBlock: block }: NetworkPolicyPeer,
  path: FieldPath,
  known: ReadonlySet<string>,
  gates: Gates,
): FieldError[] {
  const errors = [
    ...validateLabelSelector(podSelector, path.child('podSelector')),
    ...validateLabelSelector(namespaceSelector, path.child('namespaceSelector')),
    ...(block ? validateIpBlock(block, path.child('ipBlock'), known, gates) : []),
  ]
  if (!podSelector && !namespaceSelector && !block) return [...errors, required(path, 'must specify a peer')]
  return block && (podSelector || namespaceSelector)
    ? [...errors, forbiddenField(path, 'may not specify both ipBlock and another peer')]
    : errors
}

function validateIpBlock({ cidr = '', except }: IPBlock, path: FieldPath, known: ReadonlySet<string>, gates: Gates): FieldError[] {
  const at = path.child('cidr')
  if (cidr === '') return [required(at)]
  const errors = validateLegacyCidr(at, cidr, known, hasStrictIps(gates))
  const network = parseCidr(cidr)
  if (!network) return errors
  const exceptions = each(except, path.child('except'), (text, itemPath) => {
    const part = parseCidr(text)
    const fieldErrors = validateLegacyCidr(itemPath, text, known, hasStrictIps(gates))
    if (!part || (cidrContains(network, part.base) && network.prefixBits < part.prefixBits)) return fieldErrors
    return [...fieldErrors, invalid(itemPath, text, 'must be a strict subset of `cidr`')]
  })
  return [...errors, ...exceptions]
}
