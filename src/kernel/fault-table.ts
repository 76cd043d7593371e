/**
 * The host's record of injected faults, by actor name. A new incarnation receives its faults before it runs any code, so a restart leaves
 * no window without them.
 */
import { CodedError, codeOf } from '../base/errors.js'
import type { FaultSpec } from './faults.js'
import type { FaultHit, FaultHost } from './host.js'

/** An incarnation into which faults can be injected. */
export interface FaultTarget {
  fault(spec: FaultSpec): Promise<void>
  heal(id: string): Promise<number>
  hits(id: string): Promise<number>
}

export interface FaultTable extends FaultHost {
  /** Returns the faults that the next incarnation of this actor starts with. */
  of(name: string): readonly FaultSpec[]
  hit(hit: FaultHit): void
}

/** `target` returns the running or starting incarnation of an actor. */
export function createFaultTable(target: (name: string) => FaultTarget | undefined): FaultTable {
  const tables = new Map<string, Map<string, FaultSpec>>()
  const listeners = new Set<(hit: FaultHit) => void>()
  return {
    of: (name) => [...(tables.get(name)?.values() ?? [])],
    hit(hit) {
      for (const listener of [...listeners]) listener(hit)
    },
    async fault(name, spec) {
      if (!endsIncarnation(spec)) {
        const table = tables.get(name) ?? new Map<string, FaultSpec>()
        tables.set(name, table.set(spec.id, spec))
      }
      await target(name)?.fault(spec).catch(ignoreIfGone)
    },
    async heal(name, id) {
      tables.get(name)?.delete(id)
      return (await target(name)?.heal(id).catch(ignoreIfGone)) ?? 0
    },
    hitsOf: async (name, id) => (await target(name)?.hits(id).catch(ignoreIfGone)) ?? 0,
    onFaultHit(listener) {
      listeners.add(listener)
      return { cancel: () => void listeners.delete(listener) }
    },
  }
}

function endsIncarnation({ layer, type }: FaultSpec): boolean {
  return layer === 'actor' && (type === 'hang' || type === 'out-of-memory')
}

/** Ignores the errors of a dead or hung incarnation. Its successor gets its faults from the table. */
export function ignoreIfGone(error: unknown): undefined {
  const code = codeOf(error)
  if (code !== 'ActorDown' && code !== 'DeadlineExceeded') throw error instanceof Error ? error : new CodedError('Internal', String(error))
  return undefined
}
