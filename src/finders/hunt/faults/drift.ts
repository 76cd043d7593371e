/** Another client deletes or edits an object that the operator created. The operator must put it back. */

import { CodedError, messageOf } from '../../../base/errors.js'
import { matchesGlob } from '../../../base/glob.js'
import { isCustom } from '../../../faults/verdicts/custom-resources.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { nameOf } from '../lifetimes.js'
import { type Recording, survivorsOf } from '../recording.js'
import { stableId } from '../requests.js'
import type { DriftPoint } from '../types.js'
import { editablePaths, editPatch } from './drift-edits.js'
import { careOf } from './drift-unowned.js'
import { type Candidate, type Fault, type Injector, isAtLeast, isText, type Learned, type RunControl } from './fault.js'

export const drift: Fault<DriftPoint> = {
  fields: { change: isAtLeast(1), object: isText, field: (value = '') => isText(value) },
  effect: 'objects edited or deleted',
  points,
  inject,
}

const alwaysAllowed = ['Job', 'PersistentVolumeClaim']
const isOwned = ({ metadata }: KubeObject): boolean => Boolean(metadata.ownerReferences?.length)

/** By 'Kind namespace/name', the objects that the operator has created and that exist at the end of a change. */
function createdAfter(run: Recording, change: number, references: readonly Recording[]): Map<string, KubeObject> {
  const created = new Set(run.writes.filter(({ event }) => event.type === 'ADDED').map(({ event }) => event.object.metadata.uid))
  const existing = survivorsOf(run.events.slice(0, run.changes[change]?.offset)).filter(
    ({ object: { metadata } }) => created.has(metadata.uid) && !metadata.deletionTimestamp,
  )
  const hasStableName = (key: string): boolean => references.every(({ writes }) => writes.some(({ event }) => event.key === key))
  const idOf = (object: KubeObject, key: string): string =>
    object.metadata.generateName || hasStableName(key)
      ? `${object.kind} ${stableId(object)}`
      : describeObject({ kind: object.kind, metadata: { ...object.metadata, name: '*' } })
  // Of several objects with one id, the last is kept. That should be an owned one.
  existing.sort((a, b) => Number(isOwned(a.object)) - Number(isOwned(b.object)))
  return new Map(existing.map(({ object, key }) => [idOf(object, key), object]))
}

/** `rule` is Kind, Kind/NAME, or either with `:field.path`. A rule with a path does not allow deletion. */
function allows(rule: string, { kind, metadata }: KubeObject, field: string | undefined): boolean {
  const [target = '', path] = rule.split(/:(.*)/)
  const [kindGlob = '', nameGlob = '*'] = target.split('/')
  const isField = path === undefined || (field !== undefined && (matchesGlob(path, field) || matchesGlob(`${path}.*`, field)))
  return matchesGlob(kindGlob, kind) && matchesGlob(nameGlob, metadata.name) && isField
}

/** Each object drifts once, after the first change that leaves it in place. */
function points({ runs, testbed: { settings, read, hidden }, varying, note }: Learned): Candidate<DriftPoint>[] {
  const used = new Set<string>()
  const isAllowed = (object: KubeObject, field: string | undefined): boolean => {
    const rules = settings.allowDrift.filter((rule) => allows(rule, object, field))
    for (const rule of rules) used.add(rule)
    const care = isOwned(object) ? 'contents' : careOf(object, runs[0])
    const isExempt =
      (alwaysAllowed.includes(object.kind) && !isCustom(object)) || care === 'none' || (care === 'existence' && Boolean(field))
    return rules.length > 0 || hidden.hides('unrepairable-drift', nameOf(object), isExempt)
  }
  const seen = new Set<string>()
  const found = runs[0].changes.flatMap((_, i) => {
    const change = i + 1
    const [first = new Map<string, KubeObject>(), ...others] = runs.map((run) => createdAfter(run, change, runs))
    const fresh = [...first].filter(([id]) => others.every((created) => created.has(id)) && seen.size < seen.add(id).size)
    return fresh.flatMap(([id, object]) => {
      // A generated value, such as a password, cannot be restored.
      const isFixed = (path: string): boolean =>
        read(object)?.has(path) === true && ![id, id.replace(/[^ /]*\*$/, '*')].some((one) => varying.has(`${one}: ${path}`))
      return [undefined, ...editablePaths(object, isFixed)]
        .filter((field) => !isAllowed(object, field))
        .map(
          (field): Candidate<DriftPoint> => ({
            description: `${field ? `Edit ${field} of` : 'Delete'} ${id} (after change ${change})`,
            point: { fault: 'drift', change, object: id, ...(field && { field }) },
          }),
        )
    })
  })
  if (seen.size === 0) note('No drift points: the operator created no object that lasts.')
  for (const rule of settings.allowDrift) if (!used.has(rule)) note(`--allow-drift ${rule} matches no drift point.`)
  return found
}

function inject({ change, object: id, field }: DriftPoint, run: RunControl): Injector {
  const { client } = run.testbed.cluster
  let isDone = false
  let changed = 0
  return {
    measure: () => changed,
    async atRest() {
      const object = isDone || run.changes.length !== change ? undefined : createdAfter(run, change, run.references).get(id)
      const patch = object && field ? editPatch(object, field) : undefined
      if (!object || (field && !patch)) return false
      isDone = true
      run.excuse(object)
      run.detour('rollback')
      run.acted(`Another client ${field ? `changed ${field} of` : 'deleted'} ${describeObject(object)}`)
      const options = { signal: run.signal, timeoutMs: run.testbed.settings.timeoutMs }
      const offset = run.events.length
      try {
        await (patch ? client.patch(object, patch, options) : client.delete(object, { ...options, propagationPolicy: 'Background' }))
      } catch (error) {
        if (![400, 403, 422].includes(Number(Object(error).details?.code)))
          throw new CodedError('InjectionFailed', `Cannot change ${describeObject(object)}: ${messageOf(error)}`)
        run.acted(`The API server prevents this drift: ${messageOf(error)}`)
      }
      // Admission can undo an edit, and then nothing is stored.
      await run.testbed.observer.catchUp()
      changed = Number(run.events.slice(offset).some((event) => event.object.metadata.uid === object.metadata.uid))
      return true
    },
  }
}
