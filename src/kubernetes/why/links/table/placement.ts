/** The links that decide where a pod runs: to nodes, their labels and taints, and to other pods. */
import { isRecord } from '../../../../base/records.js'
import { type LabelOperator, type LabelQuery, type Labels, labelsQuery } from '../../../api/meta/labels.js'
import { queryOf } from '../../../api/scheduling/pod-info.js'
import type { LabelSelector } from '../../../api/types/meta-v1.js'
import type { Link, Site } from '../link.js'
import { listAt, textsOf, typeOfKey, valueAt } from '../sites.js'

const node = typeOfKey('/Node')
const pod = typeOfKey('/Pod')
const required = 'requiredDuringSchedulingIgnoredDuringExecution'
const preferred = 'preferredDuringSchedulingIgnoredDuringExecution'

/** Reads the query of a field that is a LabelSelector. */
export const labelSelector = ({ value }: Site): LabelQuery[] => [queryOf(value as LabelSelector)]

const labelMap = ({ value }: Site): LabelQuery[] => [labelsQuery(isRecord(value) ? (value as Labels) : {})]
const labelKey = ({ value }: Site): LabelQuery[] => [[{ key: String(value), operator: 'exists', values: [] }]]

const operators = new Map<unknown, LabelOperator>([
  ['In', 'in'],
  ['NotIn', 'notin'],
  ['Exists', 'exists'],
  ['DoesNotExist', '!'],
  ['Gt', 'gt'],
  ['Lt', 'lt'],
])

/** Converts a node selector term to a query. It ignores matchFields, so a term can match more nodes here than in the scheduler. */
const termQuery = (term: unknown): LabelQuery =>
  listAt(term, 'matchExpressions').map((one) => ({
    key: String(valueAt(one, ['key'])),
    operator: operators.get(valueAt(one, ['operator'])) ?? 'in',
    values: textsOf(listAt(one, 'values')),
  }))

const nodeTerms = ({ value }: Site): LabelQuery[] => listAt(value, 'nodeSelectorTerms').map(termQuery)

/** Returns '' (all namespaces) if the term has a namespaceSelector or several namespaces. */
function namespaceOfTerm(site: Site): string | undefined {
  const names = textsOf(listAt(site.beside('namespaces')))
  return site.beside('namespaceSelector') || names.length > 1 ? '' : names[0]
}

const preference = { from: 'pods', by: 'selector', effect: 'optional', neededFor: 'scheduling' } as const
const requirement = { ...preference, effect: 'blocks', consequence: 'a new pod cannot be scheduled' } as const
const toPods = { to: pod, namespace: namespaceOfTerm, queries: labelSelector }
const preferredTerms = `affinity.{podAffinity,podAntiAffinity}.${preferred}[].podAffinityTerm`

export const placementLinks: readonly Link[] = [
  { from: 'pods', path: 'nodeName', by: 'name', to: node, effect: 'blocks', consequence: 'a new pod cannot run', neededFor: 'admission' },
  {
    ...requirement,
    path: 'nodeSelector',
    to: node,
    queries: labelMap,
    when: ({ value }) => Object.keys(value as Labels).length > 0,
    reason: 'NodeSelector',
  },
  { ...requirement, path: `affinity.nodeAffinity.${required}`, to: node, queries: nodeTerms, reason: 'NodeSelector' },
  { ...preference, path: `affinity.nodeAffinity.${preferred}[].preference`, to: node, queries: ({ value }) => [termQuery(value)] },
  { ...requirement, ...toPods, path: `affinity.podAffinity.${required}[].labelSelector`, reason: 'PodAffinity' },
  { ...requirement, path: `affinity.podAffinity.${required}[].topologyKey`, to: node, queries: labelKey, reason: 'PodAffinity' },
  { ...preference, ...toPods, path: `affinity.podAntiAffinity.${required}[].labelSelector` },
  { ...preference, path: `affinity.podAntiAffinity.${required}[].topologyKey`, to: node, queries: labelKey },
  { ...preference, ...toPods, path: `${preferredTerms}.labelSelector` },
  { ...preference, path: `${preferredTerms}.topologyKey`, to: node, queries: labelKey },
  {
    ...preference,
    path: 'topologySpreadConstraints[].labelSelector',
    to: pod,
    queries: labelSelector,
    effect: 'note',
    consequence: 'the constraint spreads nothing',
  },
  {
    ...requirement,
    path: 'topologySpreadConstraints[].topologyKey',
    to: node,
    queries: labelKey,
    effect: (site) => (site.beside('whenUnsatisfiable') === 'ScheduleAnyway' ? 'optional' : 'blocks'),
    reason: 'TopologySpread',
  },
  {
    ...preference,
    path: 'tolerations[].key',
    by: 'part',
    noun: 'taint',
    lack: 'no node has',
    // Nodes have these taints only during an outage, so their absence is normal.
    when: ({ value }) => !String(value).startsWith('node.kubernetes.io/'),
    parts: async (_, view) => (await view.list(node, '', 'hint'))?.flatMap((one) => textsOf(listAt(one, 'spec', 'taints'), 'key')),
  },
  {
    ...preference,
    path: 'schedulerName',
    by: 'part',
    noun: 'scheduler',
    lack: 'is not built in',
    parts: () => ['default-scheduler'],
    reason: 'NotScheduled',
  },
  {
    from: ['node.k8s.io/RuntimeClass'],
    path: 'scheduling.nodeSelector',
    by: 'selector',
    to: node,
    queries: labelMap,
    effect: 'note',
    consequence: 'its pods cannot be scheduled',
  },
  {
    from: ['/PersistentVolume'],
    path: 'spec.nodeAffinity.required',
    by: 'selector',
    to: node,
    queries: nodeTerms,
    effect: 'note',
    consequence: 'no pod can use the volume',
    reason: 'VolumeNodeAffinity',
  },
]
