/** Builds cluster histories by hand, and checks them against invariants. */

import type { Bounds, Invariant } from '../../../../src/faults/verdicts/invariants/invariant.js'
import { kubernetesInvariants } from '../../../../src/faults/verdicts/invariants/kubernetes/catalog.js'
import { createMonitor } from '../../../../src/faults/verdicts/invariants/monitor.js'
import type { Observed } from '../../../../src/faults/verdicts/invariants/observed.js'
import { describeViolation } from '../../../../src/faults/verdicts/invariants/violation.js'
import type { KubeObject } from '../../../../src/kubernetes/api/meta/object.js'

export type Fields = { readonly [field: string]: unknown }
export interface Named {
  readonly name: string
  readonly namespace?: string
  readonly uid?: string
  readonly [field: string]: unknown
}

/** A scripted cluster that assigns resourceVersions, uids and generations as an API server does. */
export class Script {
  readonly events: Observed[] = []
  timeMs = 0
  #version = 100
  readonly #objects = new Map<string, KubeObject>()

  /** Creates or updates an object. Explicit metadata overrides the assigned values. */
  put(apiVersion: string, kind: string, metadata: Named, fields: Fields = {}): this {
    const id = `${kind} ${metadata.namespace ?? ''}/${metadata.name}`
    const before = this.#objects.get(id)
    const changed = before !== undefined && JSON.stringify(before['spec']) !== JSON.stringify(fields['spec'])
    const object: KubeObject = {
      apiVersion,
      kind,
      ...fields,
      metadata: {
        uid: before?.metadata.uid ?? `uid-${++this.#version}`,
        creationTimestamp: before?.metadata.creationTimestamp ?? `made at ${this.timeMs}`,
        generation: (before?.metadata.generation ?? 1) + (changed ? 1 : 0),
        ...metadata,
        resourceVersion: String(metadata['resourceVersion'] ?? ++this.#version),
      },
    }
    this.#objects.set(id, object)
    this.events.push({ type: before ? 'MODIFIED' : 'ADDED', object, timeMs: this.timeMs })
    return this
  }

  remove(kind: string, name: string, namespace = 'default'): this {
    const id = `${kind} ${kind === 'Node' || kind === 'Namespace' ? '' : namespace}/${name}`
    const before = this.#objects.get(id)
    if (!before) throw new Error(`no ${id}`)
    this.#objects.delete(id)
    const object = { ...before, metadata: { ...before.metadata, resourceVersion: String(++this.#version) } }
    this.events.push({ type: 'DELETED', object, timeMs: this.timeMs })
    return this
  }

  pass(ms: number): this {
    this.timeMs += ms
    this.events.push({ type: 'TIME', timeMs: this.timeMs })
    return this
  }

  fault(id: string, phase: 'begin' | 'end'): this {
    this.events.push({ type: 'FAULT', id, phase, timeMs: this.timeMs })
    return this
  }

  quiet(): this {
    this.events.push({ type: 'QUIET', timeMs: this.timeMs })
    return this
  }

  pod(name: string, { spec = {}, status = {}, ...metadata }: Fields & { spec?: Fields; status?: Fields } = {}): this {
    return this.put('v1', 'Pod', { namespace: 'default', name, ...metadata }, { spec: { containers: [], ...spec }, status })
  }
}

export const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }
export const running = { ...ready, containerStatuses: [{ state: { running: {} } }] }
export const ended = { phase: 'Running', containerStatuses: [{ state: { terminated: {} } }] }
export const terminating = { deletionTimestamp: 'now' }
export const ownedBy = (kind: string, uid: string, apiVersion = 'apps/v1') => ({
  ownerReferences: [{ apiVersion, kind, name: 'owner', uid, controller: true }],
})
export const requesting = (cpu: string) => ({ containers: [{ name: 'c', resources: { requests: { cpu } } }] })

export function checkScript(
  script: Script,
  invariants: readonly Invariant[] = kubernetesInvariants,
  bounds: Partial<Bounds> = {},
): string[] {
  const monitor = createMonitor({ invariants, bounds })
  for (const event of script.events) monitor.observe(event)
  monitor.finish()
  return monitor.violations.map(describeViolation)
}
