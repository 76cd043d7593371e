/**
 * Finds what an object is waiting for, as `troupe why` does. It reads the playground's copy of the objects, so it cannot affect the run.
 */

import { defined } from '../../base/assert.js'
import { withComponents } from '../../faults/explain.js'
import { type ApiObject, parseApiVersion } from '../../kubernetes/api/meta/object.js'
import { findBlockers } from '../../kubernetes/why/blockers/find.js'
import type { ClusterView, Type } from '../../kubernetes/why/blockers/inquiry.js'
import type { ObjectName } from '../../kubernetes/why/explanation.js'
import { type BlockerLine, blockerLines } from '../../kubernetes/why/format.js'
import { ObjectWrites } from '../../kubernetes/why/writes.js'
import type { ObjectRef } from './actions.js'
import type { Session } from './session.js'

export const objectNameOf = ({ apiVersion, kind, namespace = '', name }: ObjectRef): ObjectName => ({
  group: parseApiVersion(apiVersion)?.group ?? '',
  kind,
  namespace,
  name,
})

export async function waitsOf(session: Session, ref: ObjectRef): Promise<BlockerLine[]> {
  const { objects, sim } = session.run
  const tracked = objects.get(ref)
  if (!tracked || tracked.isDeleted) return []
  const object = objectNameOf(ref)
  const notChecked = new Set<string>()
  const blockers = await findBlockers(viewOf(session, notChecked), { object }, tracked.object)
  const states = defined(sim.faultTarget.components, 'a simulated cluster knows its components').states()
  return blockerLines(withComponents({ object, question: 'existence', steps: [], blockers, notChecked: [...notChecked] }, states))
}

function viewOf({ run: { objects, sim } }: Session, notChecked: Set<string>): ClusterView {
  const all = objects.existing().map(({ ref, object }) => ({ ...objectNameOf(ref), object: object as ApiObject }))
  const list = <T extends ApiObject>({ group, kind }: Type, namespace: string): T[] =>
    all.flatMap((one) => (one.group === group && one.kind === kind && (!namespace || one.namespace === namespace) ? (one.object as T) : []))
  return {
    nowMs: sim.context.clock.now(),
    get: async <T extends ApiObject>(object: ObjectName) =>
      list<T>(object, object.namespace).find(({ metadata }) => metadata.name === object.name) ?? 'absent',
    list: async (type, namespace) => list(type, namespace),
    writes: async (object) => new ObjectWrites(object, [sim.causes.of(object)]),
    types: () => [
      ...new Map(all.map(({ group, kind, namespace }) => [`${group}/${kind}`, { group, kind, namespaced: namespace !== '' }])).values(),
    ],
    skip: (why) => void notChecked.add(why),
    // The playground injects no API faults.
    hitsOn: () => [],
  }
}
