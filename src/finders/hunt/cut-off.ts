/**
 * In a hunt, pods are often simulated, so the operator's connections to its application fail, and a reconcile can end before it writes a
 * status. This decides which custom resources are cut off in that way, and so may have an outdated status.
 */

import { isRecord } from '../../base/records.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import { isCustom } from '../../faults/verdicts/custom-resources.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import { isSame } from '../../faults/verdicts/invariants/kubernetes/same.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { StoredEvent } from './observer.js'

/**
 * Evidence of a failed connection: a line of the operator's output or a DNS name that it looked up, with the store's revision at the time.
 */
export interface Dated {
  readonly text: string
  readonly revision: number
}

export interface Unanswered {
  /** The ids of the custom resources whose status may be old. */
  readonly cutOff: readonly string[]
}

interface Target {
  readonly object: Unstructured
  readonly port: string | undefined
}

/** The pods and Services whose address or DNS name is in the text. */
function targetsIn(text: string, objects: readonly Unstructured[]): Target[] {
  const servers = objects.filter(({ apiVersion, kind }) => apiVersion === 'v1' && (kind === 'Pod' || kind === 'Service'))
  return [...text.matchAll(/(lookup )?([\w.-]+)(?::(\d+))?/g)].flatMap(([, lookup, host = '', port]) => {
    const [name, ...domain] = host.split('.')
    const isNamed = ({ kind, metadata, spec }: Unstructured): boolean =>
      kind === 'Pod'
        ? name === spec?.hostname && domain[0] === spec?.subdomain
        : name === metadata.name && (domain.length > 0 ? domain[0] === metadata.namespace : Boolean(port ?? lookup))
    return servers.filter((one) => ipOf(one) === host || isNamed(one)).map((object) => ({ object, port }))
  })
}

const ipOf = ({ kind, spec, status }: Unstructured): string | undefined => (kind === 'Pod' ? status?.podIP : spec?.clusterIP)

/** Whether a stand-in (a local server for a simulated pod) now listens where this connection failed. `addresses` are theirs, as IP:PORT. */
export function isAnswered({ text }: Dated, objects: readonly KubeObject[], addresses: readonly string[]): boolean {
  const all = objects as readonly Unstructured[]
  return targetsIn(text, all).some(({ object, port }) => {
    const isMember = ({ kind, metadata: { namespace, labels } }: Unstructured): boolean =>
      kind === 'Pod' &&
      namespace === object.metadata.namespace &&
      Object.entries(object.spec.selector ?? {}).every(([key, value]) => labels?.[key] === value)
    const ips = (ipOf(object) === 'None' ? all.filter(isMember) : [object]).map(ipOf)
    return ips.some((ip) => addresses.some((address) => (port ? address === `${ip}:${port}` : address.startsWith(`${ip}:`))))
  })
}

const heldUp =
  /(?<!\bno )\b(errors?|fail(ed|ing|ure)|refused|unreachable|unable|cannot|no such host|pending|waiting|initiali[sz]ing|creating|starting|not ready)\b/i

/** Whether a status reports an error or a wait. If the operator writes such a status after a failed connection, it is still blocked. */
function isHeldUp(value: unknown, key = ''): boolean {
  if (typeof value === 'string')
    return /(message|reason|error|phase|state|status)s?$/i.test(key) && heldUp.test(value.replace(/(?<=[a-z])(?=[A-Z])/g, ' '))
  if (Array.isArray(value)) return value.some((item) => isHeldUp(item, key))
  if (!isRecord(value)) return false
  return (value['type'] === 'Ready' && value['status'] !== 'True') || Object.entries(value).some(([name, item]) => isHeldUp(item, name))
}

/**
 * Returns the ids of the custom resources for which a connection has failed since the operator last wrote a status without an error or a
 * wait. A failure counts for a resource unless its target belongs to another resource of the same kind.
 */
export function cutOffResources(failures: readonly Dated[], objects: readonly KubeObject[], events: readonly StoredEvent[]): string[] {
  const byUid = new Map(objects.map((one) => [one.metadata.uid, one]))
  const concerns = failures.map(({ text, revision }) => {
    const owners = new Set(targetsIn(text, objects as readonly Unstructured[]).map(({ object }) => byUid.get(object.metadata.uid)))
    for (const one of owners) for (const { uid } of one?.metadata.ownerReferences ?? []) owners.add(byUid.get(uid))
    return { revision, owners: [...owners] }
  })
  function isCutOff(resource: KubeObject): boolean {
    const written = events.findLast(
      ({ type, object, previous }) =>
        object.metadata.uid === resource.metadata.uid &&
        (type === 'ADDED' || !(isSame(object['status'], previous?.['status']) || isHeldUp(object['status']))),
    )
    const since = Number(written?.object.metadata.resourceVersion ?? 0)
    return concerns.some(
      ({ revision, owners }) => revision >= since && (owners.includes(resource) || !owners.some((one) => one?.kind === resource.kind)),
    )
  }
  return objects.filter(isCustom).filter(isCutOff).map(describeObject)
}
