/** Parses the references of a plan to namespaces, named objects and pods. */

import { show } from '../verdicts/report/parts.js'
import { type PlanReader, refusePlan } from './plan-reader.js'

/** A pod by its name, or any running pod with these labels. */
export interface PodRef {
  /** The pod's namespace. */
  readonly namespace: string
  /** The pod's name. */
  readonly name?: string
  /** Labels that the pod must have, instead of a name. */
  readonly labels?: Readonly<Record<string, string>>
  /** The container's name. Default: the one that kubectl exec would use. */
  readonly container?: string
}

const label = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/
const subdomain = /^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$/

function checked(path: string, text: unknown, pattern: RegExp): string {
  return typeof text === 'string' && pattern.test(text)
    ? text
    : refusePlan(path, `contains ${show(text)}, which is not a valid Kubernetes name`)
}

export const parseNamespace = (text: unknown, path = 'the namespace'): string => checked(path, text, label)

/** Reads `NAME` or `NAMESPACE/NAME`. */
export function parseName(reader: PlanReader, field: string): { namespace: string; name: string } {
  const [, namespace = 'default', name = ''] = /^(?:([^/]*)\/)?(.*)$/s.exec(reader.text(field)) ?? []
  return { namespace: checked(reader.at(field), namespace, label), name: checked(reader.at(field), name, subdomain) }
}

export function parsePodRef(parent: PlanReader, field: string): PodRef {
  if (typeof parent.take(field) === 'string') return parseName(parent, field)
  const reader = parent.object(field)
  const pod: PodRef = {
    namespace: checked(reader.at('namespace'), reader.text('namespace', 'default'), label),
    ...reader.optional<Omit<PodRef, 'namespace'>>({
      name: (name) => checked(reader.at(name), reader.text(name), subdomain),
      labels: (name) => reader.stringMap(name),
      container: (name) => reader.text(name),
    }),
  }
  if (pod.name ? pod.labels : Object.keys(pod.labels ?? {}).length === 0) refusePlan(reader.path, 'must set either "name" or "labels"')
  return pod
}
