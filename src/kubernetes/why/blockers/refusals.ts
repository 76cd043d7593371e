/** Why the API server refuses a controller's request. The causes are read from Kubernetes' standard error messages. */
import type { ApiObject } from '../../api/meta/object.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { Pod, ResourceQuota } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import type { Work } from '../work.js'
import { webhooksIn } from './extensions.js'
import { core, type Finding, type Inquiry, ifMissing, lastEvent, owned, type StoredType, withDetail } from './inquiry.js'

/**
 * Reports the last refused creation or deletion of a pod, for an owner such as a Job, which records a refusal only in an Event. Events are
 * rate limited, so the Event of a later success can be missing. A pod that is newer than the refusal therefore counts as a success.
 */
export async function lastRefusal(inquiry: Inquiry, owner: ApiObject, object: ObjectName, awaits: readonly Work[]): Promise<Finding[]> {
  const event = await lastEvent(inquiry, owner, /^(Failed|Successful)(Create|Delete)$/)
  if (event?.type !== 'Warning') return []
  const pods = await owned<Pod>(inquiry, core('Pod'), owner)
  if (pods.some(({ metadata }) => (metadata.creationTimestamp ?? '') > (event.lastTimestamp ?? ''))) return []
  return [await refused(inquiry, object, event.reason === 'FailedDelete' ? 'delete a pod' : 'create a pod', event.message, awaits)]
}

/**
 * Returns the finding that `action` was refused with `error`. `awaits` names the controller that will retry. It is kept in the finding only
 * if no current cause of the refusal is found.
 */
export async function refused(
  inquiry: Inquiry,
  object: ObjectName,
  action: string,
  error: string | undefined,
  awaits: readonly Work[],
): Promise<Finding> {
  const blockers = await causesOf(inquiry, object.namespace, error ?? '')
  if (blockers === 'outdated')
    return { object, reason: 'Refused', message: withDetail(`will try again to ${action}, now that the cause has changed`, error), awaits }
  const message = withDetail(`cannot ${action}`, error)
  // The object is not stuck if a controller is about to remove one of the causes.
  const stuck = !blockers.some((one) => one.awaits?.length)
  return { object, reason: 'Refused', message, stuck, blockers, awaits: blockers.length > 0 ? [] : awaits }
}

/** The causes of a refusal, or 'outdated' if the cause that the error names has changed since the error was recorded. */
type Causes = Finding[] | 'outdated'

/** Patterns for the errors that name a missing object, each with the type of that object. */
const absences: readonly (readonly [RegExp, StoredType])[] = [
  [/serviceaccount "([^"/]+)" not found/, { ...core('ServiceAccount'), namespaced: true }],
  [/no PriorityClass with name (\S+) was found/, { group: 'scheduling.k8s.io', kind: 'PriorityClass', namespaced: false }],
  [/RuntimeClass "([^"/]+)" not found/, { group: 'node.k8s.io', kind: 'RuntimeClass', namespaced: false }],
]

async function causesOf(inquiry: Inquiry, namespace: string, error: string): Promise<Causes> {
  const webhooks = await webhooksIn(inquiry, error)
  if (webhooks === 'outdated' || webhooks.some(({ blockers }) => blockers?.length)) return webhooks
  if (webhooks.length > 0) return unverified(inquiry, webhooks)
  const [, quota] = /(?:exceeded|failed|status unknown for) quota: ([a-z0-9.-]+)/.exec(error) ?? []
  if (quota) return quotaIn(inquiry, { ...core('ResourceQuota'), namespace, name: quota }, error)
  const [, level] = /violates PodSecurity "(\w+):/.exec(error) ?? []
  if (level) return podSecurityOf(inquiry, namespace, level)
  for (const [pattern, { namespaced, ...type }] of absences) {
    const [, name] = pattern.exec(error) ?? []
    if (!name) continue
    const object = { ...type, namespace: namespaced ? namespace : '', name }
    return typeof (await inquiry.get(object)) === 'object' ? 'outdated' : ifMissing(inquiry, object)
  }
  return unverified(inquiry)
}

/** Records that the refusal could not be confirmed. A controller can wait minutes between attempts, so its last error may be outdated. */
function unverified(inquiry: Inquiry, suspects: Finding[] = []): Causes {
  inquiry.skip('whether the request would still be refused')
  return suspects
}

/** Checks whether the namespace still enforces `level`. Without the label, the API server's default applies, which is unknown here. */
async function podSecurityOf(inquiry: Inquiry, name: string, level: string): Promise<Causes> {
  const namespace = await inquiry.get({ ...core('Namespace'), namespace: '', name })
  const enforced = typeof namespace === 'object' && namespace.metadata.labels?.['pod-security.kubernetes.io/enforce']
  if (!enforced) return unverified(inquiry)
  return enforced === level ? [] : 'outdated'
}

async function quotaIn(inquiry: Inquiry, object: ObjectName, error: string): Promise<Causes> {
  const quota = await inquiry.get<ResourceQuota>(object)
  if (typeof quota !== 'object') return quota === 'absent' ? 'outdated' : []
  const stale = await inquiry.follow(object, quota)
  if (stale.length > 0) return stale
  const requests = /requested: (\S+), used/.exec(error)?.[1]?.split(',')
  if (requests?.every((request) => hasRoom(quota, request))) return 'outdated'
  const usage = Object.entries(quota.spec?.hard ?? {}).map(([key, limit]) => `${quota.status?.used?.[key] ?? 0} of ${limit} ${key}`)
  const message = error.includes('must specify')
    ? 'requires each container to state the resources that it limits'
    : `has ${usage.join(', ')} in use`
  return [{ object, reason: 'Quota', message, setIn: 'spec.hard' }]
}

/** Whether the quota now has room for `request`, which has the form 'pods=1'. */
function hasRoom({ spec, status }: ResourceQuota, request: string): boolean {
  const [key = '', amount] = request.split('=')
  const [wanted, used, limit] = [amount, status?.used?.[key] ?? '0', spec?.hard?.[key]].map((text) => Quantity.tryParse(text))
  return !limit || Boolean(wanted && used && wanted.add(used).cmp(limit) <= 0)
}

/** Adds the refused writes below each finding, at every depth. */
export async function withRefusedWrites(inquiry: Inquiry, findings: readonly Finding[]): Promise<Finding[]> {
  const found: Finding[] = []
  for (const one of findings) {
    const blockers = [...(await refusedWrites(inquiry, one)), ...(await withRefusedWrites(inquiry, one.blockers ?? []))]
    found.push({ ...one, blockers })
  }
  return found
}

/** Reports each awaited component whose last write to the finding's object was refused and has not succeeded since. */
async function refusedWrites(inquiry: Inquiry, { object, awaits = [] }: Finding): Promise<Finding[]> {
  const found: Finding[] = []
  for (const { component } of awaits) {
    const refusal = inquiry.refusalOf?.(component, object)
    if (!refusal) continue
    const later = (await inquiry.writes(object))?.records.filter(({ timeMs }) => timeMs >= refusal.timeMs)
    if (!later || later.some(({ actor, verb }) => actor === component || verb === 'created')) continue
    const message = `could not be written by ${component} at its last attempt: ${refusal.message}`
    const blockers = await webhooksIn(inquiry, refusal.message)
    if (blockers !== 'outdated') found.push({ object, reason: 'Refused', message, stuck: true, blockers })
  }
  return found
}
