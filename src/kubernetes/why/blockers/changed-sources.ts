/** The ConfigMaps and Secrets that have changed since a container read them. Only a volume without a subPath gets updates. */

import { parseTime } from '../../api/meta/time.js'
import type { Deployment } from '../../api/types/apps-v1.js'
import type { Container, KeyToPath, Pod } from '../../api/types/core-v1.js'
import { formatPath } from '../changes.js'
import type { ObjectName } from '../explanation.js'
import { historyKey, type WriteRecord } from '../history.js'
import type { ResolvedLink } from '../links/link.js'
import { objectText } from '../links/resolve.js'
import { valueAt } from '../links/sites.js'
import { sourceLinks } from '../links/table/configuration.js'
import { containerAt, volumeAt } from '../links/table/pod-parts.js'
import { linksFrom } from '../links/walk.js'
import { isCut } from '../writes.js'
import { core, type Finding, type Inquiry, isActive, listed, named, type Rule, selectedPods } from './inquiry.js'

/** The maximum number of pods to examine. The oldest pods are taken, because they are the likeliest to have old values. */
const podsMax = 20

/** Data that a container read from a ConfigMap or Secret when it started, and that is not updated afterwards. */
interface Copy {
  readonly container: string
  /** The key that the container read, or undefined if it read all keys. */
  readonly key: string | undefined
  readonly through: string
}

/** Notes each ConfigMap or Secret that changed after a container read it. The target is a pod, or any workload with a label selector. */
export const changedSourcesRule: Rule<Pod | Deployment> = async (inquiry, target, object) => {
  const all = object.kind === 'Pod' ? [target as Pod] : await selectedPods(inquiry, object.namespace, (target as Deployment).spec?.selector)
  const pods = all.filter(isActive).sort((a, b) => (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? ''))
  const found = new Map<string, Finding>()
  for (const pod of pods.slice(0, podsMax))
    for (const link of await linksFrom(inquiry, core('Pod'), pod, sourceLinks)) {
      if (link.link.by !== 'name' || link.state !== 'ok') continue
      for (const copy of copiesOf(pod, link)) {
        inquiry.checked('whether a ConfigMap or Secret has changed since a container read it')
        const finding = found.has(historyKey(link.wanted)) ? undefined : await outdated(inquiry, pod, link, copy, object)
        if (finding) found.set(historyKey(link.wanted), finding)
      }
    }
  return [...found.values()]
}

function copiesOf(pod: Pod, { path }: ResolvedLink): Copy[] {
  const reference = valueAt(pod, path.slice(0, -1)) as { readonly key?: string; readonly items?: readonly KeyToPath[] }
  const own = containerAt({ object: pod, path }) as Container | undefined
  if (own) return [{ container: own.name, key: reference.key, through: reference.key ? 'env' : 'envFrom' }]
  const volume = valueAt(volumeAt({ object: pod, path }), ['name'])
  return [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])].flatMap(({ name: container, volumeMounts = [] }) =>
    volumeMounts.flatMap(({ name, subPath }) => {
      if (name !== volume || !subPath) return []
      const items = reference.items?.filter((item) => `${item.path}/`.startsWith(`${subPath}/`))
      return (items?.map(({ key }) => key) ?? [subPath]).map((key) => ({ container, key, through: 'a subPath mount' }))
    }),
  )
}

async function outdated(inquiry: Inquiry, pod: Pod, link: ResolvedLink, copy: Copy, object: ObjectName): Promise<Finding | undefined> {
  const paths = ['data', 'binaryData'].map((field) => formatPath(copy.key === undefined ? [field] : [field, copy.key]))
  const source = await inquiry.get(link.wanted)
  const write =
    typeof source === 'object' && (await inquiry.writes(link.wanted))?.lastChange(Number(source.metadata.resourceVersion), paths)
  if (!write || isCut(write) || !(await startedBefore(inquiry, pod, copy.container, write))) return undefined
  const changed = write.changes
    .map(({ path }) => path)
    .filter((path) => (copy.key === undefined ? /^(data|binaryData)\b/.test(path) : paths.includes(path)))
  const change = write.previous === 0 ? 'was created' : `had ${listed(changed)} changed`
  const container = `container ${copy.container}${object.kind === 'Pod' ? '' : ` of Pod ${pod.metadata.name}`}`
  const message = `uses old values of ${objectText(link.wanted, object.namespace)}: ${container} reads it through ${copy.through} only when it starts`
  const blockers = [{ object: link.wanted, reason: 'SourceChanged', message: `${change} since then`, setIn: changed[0] ?? 'data' }]
  return { object, reason: 'SourceChanged', message, note: true, blockers }
}

/**
 * Whether the running container started before `write`. A start time is truncated to seconds, so for a write within the same second, the
 * revision of the status update that reported the start is compared with the revision of `write`.
 */
async function startedBefore(inquiry: Inquiry, pod: Pod, container: string, write: WriteRecord): Promise<boolean> {
  for (const list of ['initContainerStatuses', 'containerStatuses'] as const)
    for (const [i, { name, state }] of (pod.status?.[list] ?? []).entries()) {
      const startedMs = name === container ? parseTime(state?.running?.startedAt ?? '') : undefined
      if (startedMs === undefined || write.timeMs < startedMs) continue
      if (write.timeMs >= startedMs + 1000) return true
      const writes = await inquiry.writes(named(core('Pod'), pod))
      const report = writes?.lastChange(Number(pod.metadata.resourceVersion), [`status.${list}[${i}].state`])
      return report !== undefined && !isCut(report) && report.revision < write.revision
    }
  return false
}
