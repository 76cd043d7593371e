/** Drops the fields of feature gates that are off. An update keeps a feature that the old object already used. */
import { minorOf } from '../../../base/kubernetes-version.js'
import type { Kind } from '../kind.js'
import type { KubeObject } from '../meta/object.js'
import { podTemplateIn } from '../meta/pod-template.js'
import type { Registry } from '../registry.js'
import type { Pod, PodSpec } from '../types/core-v1.js'
import { isApiGateOn } from './apis.js'
import { type GatedFields, podSpecFields, resourceFields } from './fields.js'
import { type GateName, type Gates, isGateOn } from './history.js'

export function dropGatedFields(registry: Registry, kind: Kind, object: KubeObject, old?: KubeObject): void {
  const serves = (name: string): boolean => {
    const [group = '', version = ''] = name.split('/')
    return registry.serves({ group, version })
  }
  const minor = minorOf(registry.kubernetesVersion)
  const isDropped = ({ gate, since = 0, until = minor }: Pick<GatedFields, 'gate' | 'since' | 'until'>): boolean =>
    minor >= since && minor <= until && !isApiGateOn(gate, registry.gates, serves)
  const spec = podSpecIn(kind, object)
  if (spec) for (const fields of podSpecFields) if (isDropped(fields)) dropUnlessKept(fields, spec, old && podSpecIn(kind, old))
  for (const fields of resourceFields[`${kind.group}/${kind.plural}`] ?? []) if (isDropped(fields)) dropUnlessKept(fields, object, old)
}

/**
 * Returns a function that removes from a pod the fields of those of `names` that are off, whatever the pod used before, or undefined if
 * all are on. It lets a component ignore fields that an API server with other gates has stored.
 */
export function podFieldRemover(gates: Gates, names: readonly GateName[]): ((pod: Pod) => void) | undefined {
  const off = names.filter((name) => !isGateOn(name, gates))
  if (off.length === 0) return undefined
  return (pod) => {
    for (const fields of podSpecFields) if (pod.spec && off.includes(fields.gate)) dropUnlessKept(fields, pod.spec, undefined)
    for (const fields of resourceFields['/pods'] ?? []) if (off.includes(fields.gate)) dropUnlessKept(fields, pod, undefined)
  }
}

function podSpecIn(kind: Kind, object: KubeObject): PodSpec | undefined {
  return kind.group === '' && kind.plural === 'pods' ? (object as Pod).spec : podTemplateIn(kind)?.(object)?.spec
}

function dropUnlessKept<Root>({ paths, keptBy = paths, drop }: GatedFields<Root>, root: Root, old: Root | undefined): void {
  const found = find(root, paths)
  if (found.length === 0) return
  if (old && (typeof keptBy === 'function' ? keptBy(old) : find(old, keptBy).length > 0)) return
  if (drop) drop(root)
  else for (const { parent, name } of found) delete parent[name]
}

interface FieldLocation {
  readonly parent: Record<string, unknown>
  readonly name: string
}

function find(root: unknown, paths: readonly string[]): FieldLocation[] {
  const found: FieldLocation[] = []
  for (const path of paths) collect(root, path.split('.'), found)
  return found
}

function collect(value: unknown, [step = '', ...rest]: readonly string[], found: FieldLocation[]): void {
  if (typeof value !== 'object' || value === null) return
  const parent = value as Record<string, unknown>
  if (step.endsWith('?')) return collect(parent[step.slice(0, -1)] ?? parent, rest, found)
  for (const name of step === '*' ? Object.keys(parent) : step.split('|')) {
    if (rest.length > 0) collect(parent[name], rest, found)
    else if (parent[name] !== undefined) found.push({ parent, name })
  }
}
