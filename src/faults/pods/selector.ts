/** Pod selectors and modes, with Chaos Mesh's fields and meaning (pkg/selector). */

import type { Random } from '../../base/random.js'
import { labelSelectorQuery, matchesLabels } from '../../kubernetes/api/meta/labels.js'
import { isActorPod } from '../../kubernetes/api/pods/actor-pods.js'
import type { Node, Pod } from '../../kubernetes/api/types/core-v1.js'
import type { Client } from '../../kubernetes/client/client.js'
import { nodes, pods } from '../../kubernetes/client/resources.js'
import { isNotFound } from '../../kubernetes/client/status-error.js'
import { PlanReader, refusePlan } from '../plan/plan-reader.js'
import { show } from '../verdicts/report/parts.js'

type Labels = Readonly<Record<string, string>>
/** Pod names by namespace. */
export type PodNames = Readonly<Record<string, readonly string[]>>

/** A pod has the role if the command exits with 0 in it. */
export interface PodRole {
  /** The program and its arguments. */
  readonly command: readonly string[]
  /** Default: the container that kubectl exec would use. */
  readonly container?: string
  /** Text that stdout must contain. */
  readonly output?: string
  /** The command's time limit, which a parsed plan has in milliseconds. Default: 5 s. */
  readonly timeout?: number
}

/** All given fields must match, except that `pods` overrides the others, and a node may match either `nodes` or `nodeSelectors`. */
export interface PodSelector {
  /** Default: the namespace `default`. */
  readonly namespaces?: readonly string[]
  /** Pod names by namespace. */
  readonly pods?: PodNames
  /** Labels that the pod must have. */
  readonly labelSelectors?: Labels
  /** Requirements on the pod's labels, as in `matchExpressions`. */
  readonly expressionSelectors?: readonly { readonly key: string; readonly operator: string; readonly values?: string[] }[]
  /** Annotations that the pod must have. */
  readonly annotationSelectors?: Labels
  /** Values that the pod's fields must have, by path, such as `metadata.name`. */
  readonly fieldSelectors?: Labels
  /** The phases that the pod may be in, such as 'Running'. */
  readonly podPhaseSelectors?: readonly string[]
  /** The names of the nodes that the pod may be on. */
  readonly nodes?: readonly string[]
  /** Labels that the pod's node must have. */
  readonly nodeSelectors?: Labels
  /** Narrows the other fields' matches, including `pods`, at the moment of injection. Chaos Mesh does not have it. */
  readonly role?: PodRole
}

export const modes = ['one', 'all', 'fixed', 'fixed-percent', 'random-max-percent'] as const

export interface Sample {
  /** How many of the matches are affected, as in Chaos Mesh. */
  readonly mode: (typeof modes)[number]
  /** The count or percentage of the mode. */
  readonly value?: number
}

export interface PodTarget extends Sample {
  readonly selector: PodSelector
}

export function parseSample(reader: PlanReader, fallback: Sample['mode'] = 'all'): Sample {
  const mode = reader.choice('mode', modes, fallback)
  const given = reader.take('value')
  if (mode === 'one' || mode === 'all') return { mode }
  const value = Number(given)
  if (Number.isSafeInteger(value) && value >= 1 && (mode === 'fixed' || value <= 100)) return { mode, value }
  return refusePlan(
    reader.at('value'),
    `is ${show(given)}, but mode ${mode} needs an integer ${mode === 'fixed' ? 'of at least 1' : 'from 1 to 100'}`,
  )
}

export function parsePodNames(reader: PlanReader): PodNames {
  return Object.fromEntries(reader.names().map((namespace) => [namespace, reader.texts(namespace)]))
}

export function parseSelector(reader: PlanReader): PodSelector {
  const labels = (name: string) => reader.stringMap(name)
  const texts = (name: string) => (show(reader.take(name)) === '[]' ? [] : reader.texts(name))
  return reader.optional({
    namespaces: texts,
    pods: (name) => parsePodNames(reader.object(name)),
    labelSelectors: labels,
    expressionSelectors: (name) => reader.list(name).map((one, i) => parseExpression(new PlanReader(one, `${reader.at(name)}[${i}]`))),
    annotationSelectors: labels,
    fieldSelectors: labels,
    podPhaseSelectors: (name) => reader.choices(name, ['Pending', 'Running', 'Succeeded', 'Failed', 'Unknown']),
    nodes: texts,
    nodeSelectors: labels,
    role: (name) => parseRole(reader.object(name)),
  })
}

function parseRole(reader: PlanReader): PodRole {
  const text = (name: string): string => reader.text(name)
  const timeout = (name: string): number => reader.duration(name, { min: 10, max: 60_000 })
  return { command: reader.texts('command'), ...reader.optional({ container: text, output: text, timeout }) }
}

function parseExpression(reader: PlanReader) {
  const operator = reader.choice('operator', ['In', 'NotIn', 'Exists', 'DoesNotExist'])
  const expression = { key: reader.text('key'), operator, ...(operator.endsWith('In') ? { values: [...reader.texts('values')] } : {}) }
  reader.end()
  return expression
}

/** Percentages round up. */
export function sample<T>(items: readonly T[], { mode, value = 0 }: Sample, random: Random): T[] {
  if (mode === 'all') return [...items]
  const percent = mode === 'random-max-percent' ? random.below(value + 1) : value
  const count = mode === 'one' ? 1 : mode === 'fixed' ? value : Math.ceil((items.length * percent) / 100)
  return random.shuffle([...items]).slice(0, count)
}

/** Describes the first of `wanted` that is not a container of the pod. */
export function whyNoContainer({ spec }: Pod, wanted: readonly string[] = []): string | undefined {
  const names = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].map(({ name }) => name)
  const missing = wanted.find((name) => !names.includes(name))
  return missing && `the pod has no container "${missing}"; its containers: ${names.join(', ')}`
}

/** Runs no command: podsInRole() applies `role`. Leaves out the actors' pods, because a fault on one would not reach its actor. */
export async function matchingPods(client: Client, selector: PodSelector): Promise<Pod[]> {
  return (await listMatching(client, selector)).filter((pod) => !isActorPod(pod))
}

async function listMatching(client: Client, selector: PodSelector): Promise<Pod[]> {
  const named = Object.entries(selector.pods ?? {}).flatMap(([namespace, names]) =>
    [...new Set(names)].map((name) => ({ namespace, name })),
  )
  if (named.length > 0) {
    const absent = (error: unknown): Promise<Pod[]> => (isNotFound(error) ? Promise.resolve([]) : Promise.reject(error))
    return (await Promise.all(named.map(({ namespace, name }) => client.get<Pod>(pods, name, { namespace }).catch(absent)))).flat()
  }
  const { labelSelectors, expressionSelectors = [], annotationSelectors = {}, fieldSelectors = {}, podPhaseSelectors } = selector
  const namespaces = selector.namespaces?.length ? [...new Set(selector.namespaces)] : ['default']
  const fieldSelector = Object.entries(fieldSelectors)
    .map(([field, value]) => `${field}=${value.replace(/[\\,=]/g, '\\$&')}`)
    .join(',')
  const lists = await Promise.all(namespaces.map((namespace) => client.list<Pod>(pods, { namespace, fieldSelector })))
  const query = labelSelectorQuery({ matchLabels: { ...labelSelectors }, matchExpressions: [...expressionSelectors] })
  const onNodes = await matchingNodes(client, selector)
  return lists
    .flatMap(({ items }) => items)
    .filter(({ metadata }) => matchesLabels(query, metadata.labels) && includesAll(metadata.annotations, annotationSelectors))
    .filter(
      ({ spec, status }) => (onNodes?.includes(spec?.nodeName ?? '') ?? true) && (podPhaseSelectors?.includes(status?.phase ?? '') ?? true),
    )
}

/** Undefined if any node will do. */
async function matchingNodes(
  client: Client,
  { nodes: names = [], nodeSelectors = {} }: PodSelector,
): Promise<readonly string[] | undefined> {
  if (Object.keys(nodeSelectors).length === 0) return names.length > 0 ? names : undefined
  const { items } = await client.list<Node>(nodes)
  return [...names, ...items.filter(({ metadata }) => includesAll(metadata.labels, nodeSelectors)).map(({ metadata }) => metadata.name)]
}

const includesAll = (actual: Labels | undefined, wanted: Labels): boolean =>
  Object.entries(wanted).every(([key, value]) => actual?.[key] === value)
