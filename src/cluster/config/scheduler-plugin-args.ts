/** Validates `profiles[].pluginConfig`. The result has the shape of PluginArgs in src/kubernetes/scheduler/framework/plugin-args.ts. */
import { getOwn } from '../../base/records.js'
import { anyObject, convert, list, pipe, type Schema, select, string, trueOrFalse } from '../../base/schema.js'
import { type Fields, struct } from '../../kubernetes/flags/document.js'
import { between, checkedStruct, duration, requiresName, supported, uniqueList, unsupported } from './scheduler-fields.js'

const resources = (weightMax: number) =>
  uniqueList(checkedStruct({ name: string, weight: between(0, weightMax) }, requiresName), ({ name }) => name)

const shapePoint = convert(struct({ utilization: between(0, 100), score: between(0, 10) }), (point) => ({
  utilization: 0,
  score: 0,
  ...point,
}))

const orderError = ({ shape = [] }: { readonly shape?: readonly { readonly utilization: number }[] | undefined }): string | false =>
  shape.some(({ utilization }, i) => utilization <= (shape[i - 1]?.utilization ?? -1)) && 'utilization values must increase'

const scoringStrategy = checkedStruct(
  {
    type: supported('LeastAllocated', 'MostAllocated', 'RequestedToCapacityRatio'),
    resources: resources(100),
    requestedToCapacityRatio: checkedStruct({ shape: list(shapePoint) }, ({ shape = [] }) =>
      shape.length === 0 ? 'shape needs at least one point' : orderError({ shape }),
    ),
  },
  ({ type, requestedToCapacityRatio }) =>
    (type === 'RequestedToCapacityRatio') !== Boolean(requestedToCapacityRatio) &&
    'requestedToCapacityRatio must be set exactly when type is RequestedToCapacityRatio',
)

const requirements = (key: Schema<string>) =>
  list(
    checkedStruct(
      { key, operator: supported('In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt'), values: list(string) },
      ({ key, operator, values = [] }) => {
        if (!key || !operator) return 'key and operator are required'
        if (operator === 'Gt' || operator === 'Lt') return !/^-?\d+$/.test(values.join()) && `${operator} takes one integer value`
        if (operator === 'In' || operator === 'NotIn') return values.length === 0 && `${operator} needs values`
        return values.length > 0 && `${operator} takes no values`
      },
    ),
  )
const term = struct({ matchExpressions: requirements(string), matchFields: requirements(supported('metadata.name')) })
const nodeAffinity = struct({
  requiredDuringSchedulingIgnoredDuringExecution: struct({ nodeSelectorTerms: list(term) }),
  preferredDuringSchedulingIgnoredDuringExecution: list(
    checkedStruct(
      { weight: between(1, 100), preference: term },
      ({ weight, preference }) => !(weight && preference) && 'weight and preference are required',
    ),
  ),
})

const spreadConstraint = checkedStruct(
  {
    maxSkew: between(1),
    topologyKey: string,
    whenUnsatisfiable: supported('DoNotSchedule', 'ScheduleAnyway'),
    minDomains: between(1),
    nodeAffinityPolicy: supported('Honor', 'Ignore'),
    nodeTaintsPolicy: supported('Honor', 'Ignore'),
    labelSelector: unsupported("the selector is derived from each pod's Services and controller"),
  },
  (one) => !(one.maxSkew && one.topologyKey && one.whenUnsatisfiable) && 'maxSkew, topologyKey and whenUnsatisfiable are required',
)

const schemas: Readonly<Record<string, Schema<Fields>>> = {
  DefaultPreemption: checkedStruct(
    { minCandidateNodesPercentage: between(0, 100), minCandidateNodesAbsolute: between(0) },
    (args) => args.minCandidateNodesPercentage === 0 && args.minCandidateNodesAbsolute === 0 && 'the two minimums cannot both be 0',
  ),
  DynamicResources: struct({ filterTimeout: duration(0), bindingTimeout: duration(1000) }),
  InterPodAffinity: struct({ hardPodAffinityWeight: between(0, 100), ignorePreferredTermsOfExistingPods: trueOrFalse }),
  NodeAffinity: struct({ addedAffinity: nodeAffinity }),
  NodeResourcesBalancedAllocation: struct({ resources: resources(1) }),
  NodeResourcesFit: checkedStruct(
    { ignoredResources: list(string), ignoredResourceGroups: list(string), scoringStrategy },
    ({ ignoredResourceGroups }) => ignoredResourceGroups?.some((group) => group.includes('/')) && "a resource group cannot contain '/'",
  ),
  PodTopologySpread: checkedStruct(
    {
      defaultingType: supported('System', 'List'),
      defaultConstraints: uniqueList(spreadConstraint, (one) => `${one.topologyKey}, ${one.whenUnsatisfiable}`),
    },
    ({ defaultingType, defaultConstraints = [] }) =>
      defaultConstraints.length > 0 && defaultingType !== 'List' && 'defaultConstraints requires defaultingType: List',
  ),
  VolumeBinding: checkedStruct({ bindTimeoutSeconds: between(0), shape: list(shapePoint) }, orderError),
}

/** A plugin's `args` may have an apiVersion and a kind, which are checked and dropped. */
const withoutTypeMeta = (plugin: string): Schema<Fields> =>
  convert(anyObject, ({ apiVersion, kind, ...args }, fail) => {
    const check = (field: string, value: unknown, expected: string) =>
      (value ?? expected) === expected || fail(`unsupported value ${JSON.stringify(value)}; expected ${expected}`, field)
    check('apiVersion', apiVersion, 'kubescheduler.config.k8s.io/v1')
    check('kind', kind, `${plugin}Args`)
    return args
  })

const entry = select('an object', (value) => {
  const plugin = String(Object(value).name)
  const schema = getOwn(schemas, plugin)
  const args = schema ? pipe(withoutTypeMeta(plugin), schema) : anyObject
  return checkedStruct({ name: supported(...Object.keys(schemas)), args }, requiresName)
})

/** Converts to the arguments by plugin name. */
export const pluginConfig: Schema<Record<string, Fields>> = convert(
  uniqueList(entry, ({ name }) => name),
  (entries) => Object.fromEntries(entries.map(({ name, args = {} }) => [name, args])),
)
