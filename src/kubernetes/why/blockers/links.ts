/** Reports an object's broken links, and adds the field and the nearest candidate to the symptoms that other rules have found. */

import { conditionIs } from '../../api/meta/conditions.js'
import type { ApiObject } from '../../api/meta/object.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import { historyKey } from '../history.js'
import type { Link, ResolvedLink } from '../links/link.js'
import { valueAt } from '../links/sites.js'
import { containerAt } from '../links/table/pod-parts.js'
import { consequenceOf, describeLink, isReportable, linksFrom } from '../links/walk.js'
import { statusesOf } from './containers.js'
import { type Finding, flatten, followName, type Inquiry, isReady, missing } from './inquiry.js'

const reasonOf = ({ reason, link }: ResolvedLink): string => reason ?? link.reason ?? 'BrokenLink'

/** Whether the link names an object, and that object is missing. */
const lacksObject = ({ link, nearest = [] }: ResolvedLink): boolean =>
  (link.by === 'name' || link.by === 'uid') && !nearest.some(({ differs }) => differs === 'uid')

/** A finding about the link's target: it is missing, or lacks the key or port. Undefined for other links, such as selectors. */
function lackOf(link: ResolvedLink): Finding | undefined {
  const { wanted: object, value } = link
  if (lacksObject(link)) return { ...missing(object), cites: link }
  if (link.link.by !== 'key' && link.link.by !== 'port') return undefined
  const reason = link.link.by === 'key' ? 'MissingKey' : 'UnknownPort'
  return { object, reason, message: `has no ${link.link.by} ${value}`, stuck: true, cites: link }
}

/** Returns a finding about the object that has the broken link. If `stuck` is false, the finding is only a note. */
export function brokenLink(link: ResolvedLink, stuck: boolean = link.effect === 'blocks'): Finding {
  const finding = { object: link.source, reason: reasonOf(link), ...(stuck ? { stuck } : { note: true as const }) }
  const lack = lackOf(link)
  const setIn = link.fault ? {} : { setIn: link.field }
  const verb = link.effect === 'blocks' ? 'has' : 'may have'
  if (!lack) return { ...finding, message: `${verb} a broken reference: ${describeLink(link)}`, describes: link, ...setIn }
  return { ...finding, message: `has a broken reference${consequenceOf(link)}`, blockers: [stuck ? lack : { ...lack, stuck, awaits: [] }] }
}

/** For a broken link, reports what is missing. For a working link by name, returns the blockers of the link's target. */
export async function followLink(inquiry: Inquiry, link: ResolvedLink): Promise<Finding[]> {
  if (link.state === 'broken') return [lackOf(link) ?? brokenLink(link)]
  return link.state === 'ok' && link.link.by === 'name' ? followName(inquiry, link.wanted) : []
}

/** Whether the object is a Service, an Ingress or of the Gateway API. requests.ts reports their links, as part of a request's path. */
const routesRequests = ({ group, kind }: ObjectName): boolean =>
  group === 'gateway.networking.k8s.io' || ['/Service', 'networking.k8s.io/Ingress'].includes(`${group}/${kind}`)

/**
 * Adds the object's broken links to `found`, which holds the findings of the other rules. `isAsked` is true for the object that the user
 * asked about. For any other object, links are only attached to the existing findings. The exception is a pod that is already blocked: it
 * gets new findings too, because its links can hold up the object that the user asked about.
 */
export async function withLinks(
  inquiry: Inquiry,
  target: ApiObject,
  object: ObjectName,
  found: readonly Finding[],
  isAsked: boolean,
): Promise<Finding[]> {
  if (!isAsked && found.every(({ isRoutine }) => isRoutine)) return [...found]
  const links = await linksFrom(inquiry, object, target)
  if (isAsked) for (const text of summaryOf(links)) inquiry.checked(text)
  const broken = links.filter(({ state, link }) => state === 'broken' && (!routesRequests(object) || link.from === 'any'))
  const cited = withoutRepeats(found.map((one) => cite(one, broken)))
  const pod = object.group === '' && object.kind === 'Pod' ? (target as Pod) : undefined
  if (!isAsked && !pod) return cited
  const known = flatten(cited).flatMap(({ cites, describes }) => cites ?? describes ?? [])
  const added: Finding[] = []
  for (const link of broken.filter(isReportable).sort((a, b) => Number(b.effect === 'blocks') - Number(a.effect === 'blocks'))) {
    if (added.length === brokenLinksMax) break
    if (known.some((one) => isSameFault(one, link)) || (pod && isDecoy(pod, link))) continue
    known.push(link)
    added.push(brokenLink(link, link.effect === 'blocks' && (pod ? holdsUp(pod, link) : !isInTemplate(link))))
  }
  return [...cited, ...merged(added)]
}

/** A broken link in a template is only a note: the pods or claims made from it report the failure. */
const isInTemplate = ({ link, path, source }: ResolvedLink): boolean =>
  link.from === 'pods' || path.includes('volumeClaimTemplates') || source.kind.endsWith('Template')

/** Whether the pod has passed the step that needs the link. */
function hasPassed(pod: Pod, { link, path }: ResolvedLink): boolean {
  const steps: Record<NonNullable<Link['neededFor']>, () => boolean> = {
    admission: () => true,
    scheduling: () => Boolean(pod.spec?.nodeName),
    volumes: () => conditionIs(pod.status?.conditions, 'PodReadyToStartContainers', 'True') || statusesOf(pod).some(hasStarted),
    container: () => statusesOf(pod).some((one) => hasStarted(one) && one.name === valueAt(containerAt({ object: pod, path }), ['name'])),
  }
  return link.neededFor !== undefined && steps[link.neededFor]()
}

const hasStarted = ({ state }: ReturnType<typeof statusesOf>[number]): boolean => Boolean(state?.running ?? state?.terminated)
const holdsUp = (pod: Pod, link: ResolvedLink): boolean => !isReady(pod) && !isPodTerminal(pod) && !hasPassed(pod, link)

/** Whether the pod is unready, but already past the step that needs the link. Reporting the link would then suggest a wrong cause. */
const isDecoy = (pod: Pod, link: ResolvedLink): boolean => link.effect === 'blocks' && !isReady(pod) && hasPassed(pod, link)

/** Whether one correction would repair both links, as with a pod's link and the same link in the pod's template. */
function isSameFault(a: ResolvedLink, b: ResolvedLink): boolean {
  if (a.value !== b.value) return false
  if (lackOf(a) && lackOf(b)) return historyKey(a.wanted) === historyKey(b.wanted)
  return a.link === b.link && a.source.namespace === b.source.namespace
}

/** Attaches the matching broken link to a finding and its blockers. A workload's link replaces its pod's, as users edit the workload. */
function cite(finding: Finding, broken: readonly ResolvedLink[]): Finding {
  const { cites, describes, object, reason } = finding
  const earlier = cites ?? describes
  const isAbout = (link: ResolvedLink): boolean =>
    reason === 'NotFound'
      ? lacksObject(link) && historyKey(link.wanted) === historyKey(object)
      : !lackOf(link) && reason === reasonOf(link) && historyKey(link.source) === historyKey(object)
  const matching = broken.filter((one) => (earlier ? isSameFault(one, earlier) : isAbout(one)))
  const link = matching.find(({ effect }) => effect === 'blocks') ?? matching[0]
  if (link && describes)
    return historyKey(link.source) === historyKey(describes.source) ? finding : { ...finding, ...brokenLink(link, finding.stuck ?? false) }
  const blockers = finding.blockers?.map((one) => cite(one, broken))
  return { ...finding, ...(link && { cites: link }), ...(blockers && { blockers }) }
}

/** Leaves out a note about a workload's link if that link is already described below one of its pods. */
function withoutRepeats(findings: readonly Finding[]): Finding[] {
  const nested = flatten(findings.flatMap(({ blockers = [] }) => blockers)).flatMap(({ describes }) => describes ?? [])
  const isNested = (link: ResolvedLink): boolean =>
    nested.some((one) => one.field === link.field && one.value === link.value && historyKey(one.source) === historyKey(link.source))
  return findings.filter(({ note, describes }) => !(note && describes && isNested(describes)))
}

/** Merges findings that have the same reason, message and `stuck` flag into one finding with all their blockers. */
function merged(findings: readonly Finding[]): Finding[] {
  const byText = new Map<string, Finding>()
  for (const one of findings) {
    const key = JSON.stringify([one.reason, one.message, one.stuck])
    byText.set(key, { ...one, blockers: [...(byText.get(key)?.blockers ?? []), ...(one.blockers ?? [])] })
  }
  return [...byText.values()]
}

/** Lists the checked links, as in 'its references to ConfigMap a, Secret b'. It is empty if no link to another object was resolved. */
function summaryOf(links: readonly ResolvedLink[]): string[] {
  const resolved = links.filter(({ state, link }) => state !== 'unknown' && link.by !== 'part')
  const names = [...new Set(resolved.map(({ wanted: { kind, name } }) => (name ? `${kind} ${name}` : `${kind}s by label`)))]
  const more = names.length > namesMax ? ` and ${names.length - namesMax} more` : ''
  return names.length > 0 ? [`its references to ${names.slice(0, namesMax).join(', ')}${more}`] : []
}

const namesMax = 10
/** Far more than an explanation lists. */
const brokenLinksMax = 1000
