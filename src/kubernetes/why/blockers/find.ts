/** Finds what an object waits for, and what those objects wait for in turn, from the cluster's present state. */

import { pushAll } from '../../../base/lists.js'
import { memoized } from '../../../base/memo.js'
import { exactJson } from '../../api/codec/exact-json.js'
import type { ApiObject } from '../../api/meta/object.js'
import type { Blocker, Explanation, ObjectName } from '../explanation.js'
import { alike, isNote } from '../format.js'
import { historyKey } from '../history.js'
import { objectText } from '../links/resolve.js'
import { fieldText } from '../links/sites.js'
import { withinLimit } from '../messages.js'
import type { AwaitingBlocker } from '../work.js'
import { beginsDeletion, isCut } from '../writes.js'
import { ownRules, rules, subjects } from './catalog.js'
import { fallbackRule } from './conditions.js'
import { fightsOver } from './fights.js'
import { type ClusterView, type Finding, type Inquiry, named, type Rule } from './inquiry.js'
import { leftoverRule, mistakenOwner } from './leftovers.js'
import { withLinks } from './links.js'
import { withRefusedWrites } from './refusals.js'
import { terminationRule } from './termination.js'

const examinedMax = 200
/** The blockers listed for the object in question, and below each blocker. */
const ownMax = 20
const shownMax = 5
/** Following one reference can read the whole object. So their number for one field, times the object's size, is limited. */
const siteCharactersMax = 50_000_000
const sitesAlwaysFollowed = 20

/** A question about a field is answered only with the fights over it. */
export async function findBlockers(
  view: ClusterView,
  { object, field }: Pick<Explanation, 'object' | 'field'>,
  stored: ApiObject,
): Promise<AwaitingBlocker[]> {
  let examined = 0
  const inquiryAt = (path: readonly string[]): Inquiry => ({
    ...view,
    sitesToFollow: (object, count) => sitesToFollow(view, object, count),
    checked: (what) => (path.length === 1 ? view.checked?.(what) : undefined),
    follow: async (type, next) => (await examine(named(type, next), next, path)).filter(({ isRoutine }) => !isRoutine),
  })
  async function examine(name: ObjectName, target: ApiObject, path: readonly string[]): Promise<Finding[]> {
    const key = historyKey(name)
    if (path.includes(key)) return []
    if (++examined > examinedMax) {
      view.skip(`only ${examinedMax} objects were examined`)
      return []
    }
    const inquiry = inquiryAt([...path, key])
    const isAsked = path.length === 0
    const isTerminating = target.metadata.deletionTimestamp !== undefined
    inquiry.checked(isTerminating ? 'its deletion' : (subjects[`${name.group}/${name.kind}`] ?? 'its status'))
    const found: Finding[] = []
    for (const rule of isTerminating ? [terminationRule] : rulesFor(name, isAsked))
      pushAll(found, await rule(inquiry, target as never, name))
    const linked = isTerminating ? found : await withLinks(inquiry, target, name, found, isAsked)
    return isAsked ? withRefusedWrites(inquiry, linked) : linked
  }
  const writes = await view.writes(object)
  const records = writes?.records.filter(({ timeMs }) => timeMs >= (view.resetAtMs ?? 0)) ?? []
  const fights = writes ? fightsOver({ object: writes.object, records }, stored.metadata.uid, view.nowMs, field) : []
  const found = field === undefined ? await examine(object, stored, []) : []
  const showsRoutine = view.hitsOn && found.every((one) => one.isRoutine || (isNote(one) && !isStuck(one)))
  const waits = showsRoutine ? found : found.filter(({ isRoutine }) => !isRoutine)
  if (!view.hitsOn && found.some(awaitsComponent))
    view.skip('only the command, the library and the dashboard examine components and faults')
  if (waits.length + fights.length > ownMax) view.skip(`only the first ${ownMax} blockers are listed`)
  return Promise.all([...waits, ...fights].slice(0, ownMax).map((finding) => toBlocker(view, finding)))
}

const sizeOf = memoized((object: ApiObject): number => exactJson(object).length)

function sitesToFollow(view: ClusterView, object: ApiObject, count: number): number {
  if (count <= sitesAlwaysFollowed) return count
  const most = Math.max(sitesAlwaysFollowed, Math.floor(siteCharactersMax / sizeOf(object)))
  if (count > most) view.skip(`${object.kind} ${object.metadata.name} is large, so only ${most} references of each field were followed`)
  return Math.min(count, most)
}

/** The notes about an object that is gone. */
export const explainAbsence = async (view: ClusterView, object: ObjectName): Promise<AwaitingBlocker[]> =>
  Promise.all((await mistakenOwner(view, object)).map((finding) => toBlocker(view, finding)))

function rulesFor({ group, kind }: ObjectName, isAsked: boolean): readonly Rule<never>[] {
  const shared = rules[`${group}/${kind}`]
  const own = ownRules[`${group}/${kind}`]
  if (!isAsked) return shared ?? []
  return [...(shared || own ? [...(shared ?? []), ...(own ?? [])] : [fallbackRule]), leftoverRule]
}

const awaitsComponent = ({ awaits = [], blockers = [] }: Finding): boolean => awaits.length > 0 || blockers.some(awaitsComponent)
const isStuck = ({ stuck = false, blockers = [] }: Finding): boolean => stuck || blockers.some(isStuck)

async function toBlocker(view: ClusterView, finding: Finding): Promise<AwaitingBlocker> {
  const { hitsOn } = view
  const { object, reason, note, awaits = [], isRoutine = false } = finding
  const groups = alike(finding.blockers ?? [])
  // Many pods with one cause must not hide a pod with another.
  const blockers = [...groups.flatMap((group) => group.slice(0, 1)), ...groups.flatMap((group) => group.slice(1))]
  const shown = [...blockers.filter(isStuck), ...blockers.filter((one) => !isStuck(one))].slice(0, shownMax)
  const by = await writerOf(view, finding)
  return {
    object,
    reason,
    message: withinLimit(finding.message) + citation(finding),
    stuck: isStuck(finding),
    ...(note && { note }),
    ...referenceOf(finding),
    ...(by && { by }),
    ...(hitsOn && { isRoutine, awaits: awaits.map((work) => ({ ...work, hits: hitsOn(work, object) })) }),
    blockers: await Promise.all(shown.map((one) => toBlocker(view, one))),
    ...(blockers.length > shownMax && { more: blockers.length - shownMax }),
  }
}

/** Such as ' (named in spec.serviceName of StatefulSet db; Service dbs has a similar name)'. */
function citation({ object, cites }: Finding): string {
  if (!cites) return ''
  const { field, source, nearest = [], wanted } = cites
  const place = `${wanted.name ? 'named in' : 'see'} ${field} of ${objectText(source, object.namespace || source.namespace)}`
  return ` (${[place, ...nearest.map(({ text }) => text)].join('; ')})`
}

function referenceOf(finding: Finding): Pick<Blocker, 'field' | 'referrer' | 'nearest'> {
  const link = finding.cites ?? finding.describes
  const { nearest = [] } = link ?? finding
  const [field, referrer] = link?.fault ? [fieldText(link.fault.path), link.fault.object] : [(link ?? finding).field, link?.source]
  return {
    ...(field && { field }),
    ...(referrer && historyKey(referrer) !== historyKey(finding.object) && { referrer }),
    ...(nearest.length > 0 && { nearest: nearest.map(({ object, text }) => ({ object, text })) }),
  }
}

async function writerOf(view: ClusterView, { object, setIn }: Finding): Promise<Blocker['by']> {
  const writes = setIn && (await view.writes(object))
  if (!setIn || !writes) return undefined
  const stored = await view.get(object)
  const last = writes.records.at(-1)
  const found =
    typeof stored === 'object'
      ? writes.lastChange(Number(stored.metadata.resourceVersion), [setIn])
      : writes.records.find((record) => record.uid === last?.uid && beginsDeletion(record))
  if (!found || isCut(found)) return undefined
  const { actor, user, outside, revision, timeMs } = found
  return { actor, user, outside, resourceVersion: String(revision), time: new Date(timeMs).toISOString() }
}
