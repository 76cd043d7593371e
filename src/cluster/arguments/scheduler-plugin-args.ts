/** Validates `profiles[].pluginConfig`. The result has the shape of PluginArgs in src/scheduler/framework/plugin-args.ts. */
import { asBoolean, asFields, asText, type Fields } from './document.js'
import { duration, integer, list, object, oneOf, type Reader, requiresName, unsupported } from './scheduler-fields.js'

const resources = (weightMax: number) => list(object({ name: asText, weight: integer(0, weightMax) }, requiresName), ({ name }) => name)

const shapePoint: Reader<{ utilization: number; score: number }> = (value, place) => ({
  utilization: 0,
  score: 0,
  ...object({ utilization: integer(0, 100), score: integer(0, 10) })(value, place),
})

const scoringStrategy = object(
  {
    type: oneOf('LeastAllocated', 'MostAllocated', 'RequestedToCapacityRatio'),
    resources: resources(100),
    requestedToCapacityRatio: object({ shape: list(shapePoint) }, ({ shape = [] }) => {
      if (shape.length === 0) return 'shape needs at least one point'
      return shape.some(({ utilization }, i) => utilization <= (shape[i - 1]?.utilization ?? -1)) && 'utilization values must increase'
    }),
  },
  ({ type, requestedToCapacityRatio }) =>
    (type === 'RequestedToCapacityRatio') !== Boolean(requestedToCapacityRatio) &&
    'requestedToCapacityRatio must be set exactly when type is RequestedToCapacityRatio',
)

const requirements = (readKey: Reader<string>) =>
  list(
    object(
      { key: readKey, operator: oneOf('In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt'), values: list(asText) },
      ({ key, operator, values = [] }) => {
        if (!key || !operator) return 'key and operator are required'
        if (operator === 'Gt' || operator === 'Lt') return !/^-?\d+$/.test(values.join()) && `${operator} takes one integer value`
        if (operator === 'In' || operator === 'NotIn') return values.length === 0 && `${operator} needs values`
        return values.length > 0 && `${operator} takes no values`
      },
    ),
  )
const term = object({ matchExpressions: requirements(asText), matchFields: requirements(oneOf('metadata.name')) })
const nodeAffinity = object({
  requiredDuringSchedulingIgnoredDuringExecution: object({ nodeSelectorTerms: list(term) }),
  preferredDuringSchedulingIgnoredDuringExecution: list(
    object(
      { weight: integer(1, 100), preference: term },
      ({ weight, preference }) => !(weight && preference) && 'weight and preference are required',
    ),
  ),
})

const spreadConstraint = object(
  {
    maxSkew: integer(1),
    topologyKey: asText,
    whenUnsatisfiable: oneOf('DoNotSchedule', 'ScheduleAnyway'),
    minDomains: integer(1),
    nodeAffinityPolicy: oneOf('Honor', 'Ignore'),
    nodeTaintsPolicy: oneOf('Honor', 'Ignore'),
    labelSelector: unsupported("the selector is derived from each pod's Services and controller"),
  },
  (one) => !(one.maxSkew && one.topologyKey && one.whenUnsatisfiable) && 'maxSkew, topologyKey and whenUnsatisfiable are required',
)

const schemas: Readonly<Record<string, Reader<Fields>>> = {
  DefaultPreemption: object(
    { minCandidateNodesPercentage: integer(0, 100), minCandidateNodesAbsolute: integer(0) },
    (args) => args.minCandidateNodesPercentage === 0 && args.minCandidateNodesAbsolute === 0 && 'the two minimums cannot both be 0',
  ),
  DynamicResources: object({ filterTimeout: duration(0), bindingTimeout: duration(1000) }),
  InterPodAffinity: object({ hardPodAffinityWeight: integer(0, 100), ignorePreferredTermsOfExistingPods: asBoolean }),
  NodeAffinity: object({ addedAffinity: nodeAffinity }),
  NodeResourcesBalancedAllocation: object({ resources: resources(1) }),
  NodeResourcesFit: object(
    { ignoredResources: list(asText), ignoredResourceGroups: list(asText), scoringStrategy },
    ({ ignoredResourceGroups }) => ignoredResourceGroups?.some((group) => group.includes('/')) && "a resource group cannot contain '/'",
  ),
  PodTopologySpread: object(
    {
      defaultingType: oneOf('System', 'List'),
      defaultConstraints: list(spreadConstraint, (one) => `${one.topologyKey}, ${one.whenUnsatisfiable}`),
    },
    ({ defaultingType, defaultConstraints = [] }) =>
      defaultConstraints.length > 0 && defaultingType !== 'List' && 'defaultConstraints requires defaultingType: List',
  ),
  VolumeBinding: object({ bindTimeoutSeconds: integer(0), shape: unsupported('the StorageCapacityScoring feature gate is off') }),
}

const entry: Reader<[string, Fields]> = (value, place) => {
  const { name = '', args = {} } = object({ name: oneOf(...Object.keys(schemas)), args: asFields }, requiresName)(value, place)
  const { apiVersion = null, kind = null, ...fields } = args
  object({ apiVersion: oneOf('kubescheduler.config.k8s.io/v1'), kind: oneOf(`${name}Args`) })({ apiVersion, kind }, place.field('args'))
  return [name, schemas[name]?.(fields, place.field('args')) ?? {}]
}

/** Arguments by plugin name. */
export const readPluginConfig: Reader<Record<string, Fields>> = (value, place) =>
  Object.fromEntries(list(entry, ([name]) => name)(value, place))
