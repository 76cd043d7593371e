/** Explains the objects that are wrong at the end of a run. It must be asked before the next run resets the cluster. */

import { explainSuspects, latestWrite, type Suspect } from '../../faults/causes.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import type { Violation } from '../../faults/verdicts/invariants/violation.js'
import type { Explanation, ObjectName } from '../../kubernetes/why/explanation.js'
import type { ObjectHistory } from '../../kubernetes/why/history.js'
import { apiCallOptions, apiServersOf } from './api-servers.js'
import type { StoredEvent } from './observer.js'
import { explainInRun } from './own-writes.js'
import type { Testbed } from './testbed.js'
import type { Difference } from './types.js'

/** The result is keyed by a Difference's object or a violated invariant. Only objects that the run's `events` changed are explained. */
export async function explainRun(
  { system, clock, observer }: Testbed,
  events: readonly StoredEvent[],
  wrong: { readonly differences: readonly Difference[]; readonly violations: readonly Violation[] },
): Promise<Map<string, Explanation>> {
  if (wrong.differences.length + wrong.violations.length === 0) return new Map()
  const written = events.map(({ object }) => describeObject(object))
  // `*` ends a generated name, and the object that was written last stands for its group.
  const resolve = (id: string) => written.findLast((one) => (id.endsWith('*') ? one.startsWith(id.slice(0, -1)) : one === id))
  const suspects = [
    ...wrong.violations.map(({ invariant, objects: [id = ''], resourceVersion }) => ({
      key: invariant,
      object: resolve(id),
      questions: [resourceVersion ? { resourceVersion } : latestWrite],
    })),
    ...wrong.differences.map((difference) => ({
      key: difference.object,
      object: resolve(difference.object),
      questions: questionsOf(difference, events),
    })),
  ].filter((suspect): suspect is typeof suspect & Suspect => suspect.object !== undefined)
  // The run's events stop at its end. The observer's go on, and so match its objects.
  const run = { events: observer.events, objects: observer.objects(), recorded: (object: ObjectName) => recordedWrites(system, object) }
  const target = { transport: system.transport, components: system.components, clock }
  const found = await explainSuspects(target, suspects, (question) => explainInRun(run, question))
  const byObject = new Map(found.map((one) => [describeObject({ kind: one.object.kind, metadata: one.object }), one]))
  return new Map(suspects.flatMap(({ key, object }) => (byObject.has(object) ? [[key, byObject.get(object) as Explanation]] : [])))
}

async function recordedWrites(system: Testbed['system'], object: ObjectName): Promise<ObjectHistory[]> {
  return (await Promise.all(apiServersOf(system).map((server) => server.call('causes', object, apiCallOptions)))).flat()
}

function questionsOf({ object, type, fields: [first] }: Difference, events: readonly StoredEvent[]): Suspect['questions'] {
  const deletion = type === 'recreated' && events.findLast((event) => event.type === 'DELETED' && describeObject(event.object) === object)
  if (deletion) return [{ resourceVersion: String(deletion.object.metadata.resourceVersion) }, {}]
  if (!first || type === 'missing' || type === 'extra' || type === 'recreated') return [{}]
  // A Difference's path does not quote a key that has dots, so the field may not be found.
  return [{ field: first.path.replace(/\.(\d+)(?=\.|$)/g, '[$1]') }, latestWrite]
}
