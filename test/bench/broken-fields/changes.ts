/**
 * Draws seeded changes, each to one field of an application. It picks a leaf value of the manifests at random, and then one of the mutation
 * operators that apply to that leaf.
 */
import { createRandom, type Random } from '../../../src/base/random.js'
import type { Application, Manifest } from './applications.js'

type Path = readonly (string | number)[]
interface Leaf {
  /** The object's position in the application. */
  readonly index: number
  readonly path: Path
  readonly from: unknown
}

export interface Change extends Leaf {
  readonly id: string
  readonly operator: string
  /** Absent for a removal. */
  readonly to?: unknown
}

/** The values of Kubernetes' enumerations. A value that is in several lists is told apart by its field's name. */
const enumerations: readonly (readonly [field: RegExp, ...values: string[]])[] = [
  [/^type$/, 'ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName'],
  [/^type$/, 'RollingUpdate', 'Recreate', 'OnDelete'],
  [/^type$/, 'Utilization', 'AverageValue', 'Value'],
  [/^type$/, 'Pods', 'Percent'],
  [/^type$/, 'RuntimeDefault', 'Unconfined', 'Localhost'],
  [/^protocol$/, 'TCP', 'UDP', 'SCTP'],
  [/^scheme$/, 'HTTP', 'HTTPS'],
  [/^imagePullPolicy$/, 'Always', 'IfNotPresent', 'Never'],
  [/^restartPolicy$/, 'Always', 'OnFailure', 'Never'],
  [/^dnsPolicy$/, 'ClusterFirst', 'ClusterFirstWithHostNet', 'Default', 'None'],
  [/^pathType$/, 'Prefix', 'Exact', 'ImplementationSpecific'],
  [/^policyTypes$/, 'Ingress', 'Egress'],
  [/^accessModes$/, 'ReadWriteOnce', 'ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOncePod'],
  [/TrafficPolicy$/, 'Cluster', 'Local'],
  [/^sessionAffinity$/, 'None', 'ClientIP'],
  [/^operator$/, 'In', 'NotIn', 'Exists', 'DoesNotExist'],
  [/^whenUnsatisfiable$/, 'DoNotSchedule', 'ScheduleAnyway'],
  [/^podManagementPolicy$/, 'OrderedReady', 'Parallel'],
  [/^selectPolicy$/, 'Max', 'Min', 'Disabled'],
  [/^kind$/, 'Deployment', 'StatefulSet', 'DaemonSet'],
  [/^kind$/, 'Role', 'ClusterRole'],
  [/./, 'true', 'false'],
]

/** A change that asks for more pods than this is drawn again, because each pod is a real container. */
const mostReplicas = 30

export const keyOf = (path: Path): string => String(path.findLast((part) => typeof part === 'string'))

/** An empty map or list, such as `podSelector: {}`, is a leaf too. */
function leavesOf(value: unknown, index: number, path: Path = []): Leaf[] {
  const entries = typeof value === 'object' && value !== null ? Object.entries(value) : []
  if (entries.length === 0) return [{ index, path, from: value }]
  return entries.flatMap(([key, child]) => leavesOf(child, index, [...path, Array.isArray(value) ? Number(key) : key]))
}

/** Drops, doubles, replaces or swaps a letter. */
function typo({ from }: Leaf, random: Random): unknown {
  const letters = typeof from === 'string' ? [...from.matchAll(/[a-z]/gi)] : []
  if (letters.length === 0) return undefined
  const [text, at] = [from as string, random.pick(letters).index]
  const [head, letter, tail] = [text.slice(0, at), text[at], text.slice(at + 1)]
  const other = random.pick([...'abcdefghijklmnopqrstuvwxyz'])
  const swapped = /^[a-z]/i.test(tail) ? [head + tail[0] + letter + tail.slice(1)] : []
  return random.pick([head + tail, head + letter + letter + tail, head + other + tail, ...swapped].filter((one) => one !== text))
}

/** Takes another value of the same type from the application. Half of the time it comes from a field with the same name. */
function otherValue({ from, path }: Leaf, random: Random, leaves: readonly Leaf[]): unknown {
  if (typeof from !== 'string' && typeof from !== 'number') return undefined
  const others = leaves.filter((leaf) => typeof leaf.from === typeof from && leaf.from !== from)
  const alike = others.filter((leaf) => keyOf(leaf.path) === keyOf(path))
  const values = [...new Set((alike.length > 0 && random.chance(0.5) ? alike : others).map((leaf) => leaf.from))]
  return values.length > 0 ? random.pick(values) : undefined
}

/** Changes a number, or one of the numbers in a text. */
function number({ from }: Leaf, random: Random): unknown {
  const changed = (n: number) => random.pick([n + 1, n - 1, n * 10, Math.floor(n / 10)].filter((one) => one !== n && one >= 0))
  if (typeof from === 'number') return changed(from)
  const runs = typeof from === 'string' ? [...from.matchAll(/\d{1,9}/g)] : []
  if (runs.length === 0) return undefined
  const run = random.pick(runs)
  return run.input.slice(0, run.index) + changed(Number(run[0])) + run.input.slice(run.index + run[0].length)
}

function flip({ from, path }: Leaf, random: Random): unknown {
  if (typeof from === 'boolean') return !from
  const [, ...values] = enumerations.find(([field, ...all]) => field.test(keyOf(path)) && all.includes(from as string)) ?? []
  return values.length > 0 ? random.pick(values.filter((value) => value !== from)) : undefined
}

/** The first `count` changes of the seed. No change occurs twice, and a larger count keeps the earlier ones. */
export function drawChanges({ name, objects }: Application, seed: string, count: number): Change[] {
  const random = createRandom(`${seed}/${name}`)
  const leaves = objects.flatMap((object, index) => leavesOf(object, index))
  const drawn = new Map<string, Change>()
  for (let draws = 0; drawn.size < count; draws++) {
    if (draws > 100 * count) throw new Error(`${name} has too few fields for ${count} different changes`)
    const leaf = random.pick(leaves)
    const edits = Object.entries({ typo, otherValue, number, flip })
      .map(([operator, edit]) => ({ operator, to: edit(leaf, random, leaves) }))
      .filter(({ to }) => to !== undefined)
    const edit: { operator: string; to?: unknown } = random.pick([...edits, { operator: 'removal' }])
    if (['replicas', 'minReplicas'].includes(keyOf(leaf.path)) && Number(edit.to) > mostReplicas) continue
    const key = JSON.stringify([leaf.index, leaf.path, edit.to])
    if (!drawn.has(key)) drawn.set(key, { id: `${name}-${drawn.size + 1}`, ...leaf, ...edit })
  }
  return [...drawn.values()]
}

export function withChange(objects: readonly Manifest[], { index, path, to }: Change): Manifest[] {
  const copy = structuredClone(objects) as Manifest[]
  const parent = path.slice(0, -1).reduce((value, part) => value[part], copy[index] as Manifest)
  const last = path.at(-1) as string | number
  if (to !== undefined) parent[last] = to
  else if (Array.isArray(parent)) parent.splice(last as number, 1)
  else delete parent[last]
  return copy
}

export function describeChange(objects: readonly Manifest[], { id, index, path, from, to }: Change): string {
  const { kind, metadata } = objects[index] as Manifest
  const field = path.map((part) => (typeof part === 'number' ? `[${part}]` : `.${part}`)).join('')
  const show = (value: unknown) => JSON.stringify(value).slice(0, 100)
  return `${id}: ${kind} ${metadata.name} ${field.slice(1)} ${show(from)} ${to === undefined ? 'removed' : `-> ${show(to)}`}`
}
