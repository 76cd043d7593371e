/** Validates Nodes. */

import type { Gates } from '../../gates/history.js'
import type { Node, NodeConfigSource } from '../../types/core-v1.js'
import { each, entriesOf, positive, requiredString, same, validateKubeFinalizers } from '../checks.js'
import {
  duplicate,
  errorsOf,
  type FieldError,
  type FieldPath,
  field,
  forbiddenField,
  internalError,
  invalid,
  required,
} from '../field-path.js'
import { parseCidr, validateLegacyCidr } from '../ip.js'
import { byteLength, isConfigMapKey, isDns1123Label, isDns1123Subdomain } from '../names.js'
import { validateObjectMeta } from '../object-meta.js'
import { hasStrictIps } from '../strict-ips.js'
import { validateResourceQuantity } from './resources.js'
import { validateTaints } from './scheduling.js'

const podCidrsPath = field('spec', 'podCIDRs')

export function validateNode(object: Node, gates: Gates): FieldError[] {
  const { metadata, spec, status } = object
  const cidrs = spec?.podCIDRs ?? []
  const swap = status?.nodeInfo?.swap?.capacity
  return [
    ...validateKubeFinalizers(metadata),
    ...validateTaints(spec?.taints, field('metadata', 'taints')),
    ...validateResources(object),
    ...(swap === undefined ? [] : positive(swap, field('metadata', 'nodeSwapStatus', 'capacity'))),
    ...validateDeclaredFeatures(status?.declaredFeatures ?? []),
    ...each(cidrs, podCidrsPath, (cidr, at) => validateLegacyCidr(at, cidr, undefined, hasStrictIps(gates))),
    ...validateFamilies(cidrs),
  ]
}

/** Feature names must be sorted and unique. An ordering error is reported on the later entry. */
function validateDeclaredFeatures(names: readonly string[]): FieldError[] {
  const path = field('status', 'declaredFeatures')
  return errorsOf(names, (name, i) => {
    const next = names[i + 1]
    const errors = featureName(name).map((message) =>
      invalid(path.index(i), name, `invalid feature name ${JSON.stringify(name)}: ${message}`),
    )
    if (next === undefined || name < next) return errors
    return [
      ...errors,
      name === next ? duplicate(path.index(i + 1), next) : invalid(path.index(i + 1), next, 'list must be sorted alphabetically'),
    ]
  })
}

function featureName(name: string): string[] {
  if (byteLength(name) > 253) return ['must be no more than 253 characters']
  if (/^([A-Z][a-zA-Z0-9]*)(\/[a-zA-Z][a-zA-Z0-9]*)*$/.test(name)) return []
  return [
    "must start with an UpperCamelCase segment, with subsequent segments separated by '/' (e.g., MyFeature or MyFeature/mySubFeature), and contain only alphanumeric characters and slashes",
  ]
}

function validateFamilies(cidrs: readonly string[]): FieldError[] {
  if (cidrs.length < 2) return []
  const found = cidrs.map((cidr) => parseCidr(cidr)?.base.family)
  const errors: FieldError[] = []
  const wrong = cidrs.find((_, i) => found[i] === undefined)
  if (wrong !== undefined) {
    const text = `invalid PodCIDRs. failed to check with dual stack with error:invalid CIDR[${found.indexOf(undefined)}]: <nil> (invalid CIDR address: ${wrong})`
    errors.push(internalError(podCidrsPath, text))
  }
  if (wrong !== undefined || cidrs.length > 2 || new Set(found).size < 2)
    errors.push(invalid(podCidrsPath, cidrs, 'may specify no more than one CIDR for each IP family'))
  return errors
}

function validateResources({ status }: Node): FieldError[] {
  return (['capacity', 'allocatable'] as const).flatMap((part) =>
    errorsOf(entriesOf(status?.[part]), ([name, value]) => validateResourceQuantity(name, value, field('status', part, name))),
  )
}

/** Upstream's strategy runs the create validation and then the update validation. */
export const validateNodeUpdate = (object: Node, old: Node, _warn: unknown, gates: Gates): FieldError[] => [
  ...validateObjectMeta(object.metadata, { namespaced: false }),
  ...validateNode(object, gates),
  ...validateNodeStatusUpdate(object, old),
]

export function validateNodeStatusUpdate(node: Node, old: Node): FieldError[] {
  const seen = new Set<string>()
  const addresses = each(node.status?.addresses, field('status', 'addresses'), ({ type, address }, at) => {
    const key = JSON.stringify([type, address])
    if (seen.has(key)) return [duplicate(at, { Type: type, Address: address })]
    seen.add(key)
    return []
  })
  return [
    ...validateKubeFinalizers(node.metadata),
    ...validateResources(node),
    ...validateDeclaredFeatures(node.status?.declaredFeatures ?? []),
    ...addresses,
    ...validatePodCidrsUpdate(node.spec?.podCIDRs ?? [], old.spec?.podCIDRs ?? []),
    ...(old.spec?.providerID && old.spec.providerID !== node.spec?.providerID
      ? [forbiddenField(field('spec', 'providerID'), 'node updates may not change providerID except from "" to valid')]
      : []),
    ...(node.spec?.configSource ? validateConfigSource(node.spec.configSource, field('spec', 'configSource'), 'spec') : []),
    ...(['assigned', 'active', 'lastKnownGood'] as const).flatMap((name) => {
      const source = node.status?.config?.[name]
      return source ? validateConfigSource(source, field('status', 'config', name), 'status') : []
    }),
    ...validateTaints(node.spec?.taints, field('metadata', 'taints')),
    ...(same(node.spec?.externalID ?? '', old.spec?.externalID ?? '')
      ? []
      : [forbiddenField(field('spec', 'externalID'), 'may not be updated')]),
  ]
}

function validatePodCidrsUpdate(current: readonly string[], previous: readonly string[]): FieldError[] {
  const error = forbiddenField(podCidrsPath, 'node updates may not change podCIDR except from "" to valid')
  if (previous.length === 0) return []
  return current.length === previous.length ? previous.filter((cidr, i) => cidr !== current[i]).map(() => error) : [error]
}

function validateConfigSource({ configMap }: NodeConfigSource, path: FieldPath, where: 'spec' | 'status'): FieldError[] {
  if (!configMap) return [invalid(path, { ConfigMap: null }, 'exactly one reference subfield must be non-nil')]
  const { uid, resourceVersion, namespace, name, kubeletConfigKey } = configMap
  const at = path.child('configMap')
  const versions = Object.entries({ uid, resourceVersion }).flatMap(([key, value]) => {
    if (where === 'status') return value ? [] : [required(at.child(key))]
    return value ? [forbiddenField(at.child(key), `${key} must not be set in spec`)] : []
  })
  return [
    ...versions,
    ...requiredString(namespace, at.child('namespace'), isDns1123Label),
    ...requiredString(name, at.child('name'), isDns1123Subdomain),
    ...requiredString(kubeletConfigKey, at.child('kubeletConfigKey'), isConfigMapKey),
  ]
}
