/** An object that a controller creates has its owner's template, and the identity that its kind of owner promises. */
import type { ApiObject, KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import type { ControllerRevision, StatefulSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { CronJob, Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { Pod, PodTemplateSpec } from '../../../../../kubernetes/api/types/core-v1.js'
import { valueAt } from '../../../../../kubernetes/why/links/sites.js'
import type { History, Life } from './history.js'
import { wrongRetry, wrongStart } from './jobs.js'
import { indexOf, jobFinalizer } from './pods.js'
import { differences, nameOf, unless } from './rule.js'
import { containersOf } from './scripts.js'

/** Whether `whole` has all that `part` has. Defaults, admission and controllers add fields and items. */
function includes(whole: unknown, part: unknown): boolean {
  if (typeof part !== 'object' || part === null) return part === null || part === undefined || whole === part
  if (Array.isArray(part)) return part.every((item) => Array.isArray(whole) && whole.some((other) => includes(other, item)))
  return Object.entries(part).every(([field, value]) => includes(valueAt(whole, [field]), value))
}

export const templateOf = (revision: ApiObject): unknown => ({
  ...(valueAt(revision, ['data', 'spec', 'template']) as object),
  $patch: undefined,
})

/** A StatefulSet replaces volumes and the host's names, an indexed Job the hostname, and a DaemonSet the required node affinity. */
function followsTemplate(pod: Pod, template: unknown, kind: string): boolean {
  const { metadata, spec } = (template ?? {}) as PodTemplateSpec
  const { podAffinity, podAntiAffinity } = spec?.affinity ?? {}
  const replaced = {
    StatefulSet: { volumes: [], hostname: undefined, subdomain: undefined },
    DaemonSet: { affinity: { podAffinity, podAntiAffinity } },
    Job: indexOf(pod) === undefined ? {} : { hostname: undefined },
  }[kind]
  return spec !== undefined && includes(pod, { metadata, spec: { ...spec, ...replaced } })
}

function* member(pod: Pod, { metadata, spec }: StatefulSet, cluster: History): Iterable<string> {
  const { name, labels = {}, namespace } = pod.metadata
  const claims = cluster.lives('PersistentVolumeClaim').filter(({ first }) => first.metadata.namespace === namespace)
  yield* differences({
    'its name': [name, `${metadata.name}-${labels['apps.kubernetes.io/pod-index']}`],
    'its name label': [labels['statefulset.kubernetes.io/pod-name'], name],
    'its hostname': [pod.spec?.hostname, name],
    'its subdomain': [pod.spec?.subdomain, spec?.serviceName || undefined],
  })
  for (const volume of (spec?.volumeClaimTemplates ?? []).map(nameOf)) {
    const claimName = `${volume}-${name}`
    const isMounted = includes(pod.spec?.volumes, [{ name: volume, persistentVolumeClaim: { claimName } }])
    if (!isMounted || !claims.some(({ first }) => nameOf(first) === claimName)) yield `was created without its claim ${claimName}`
  }
}

function* worker(pod: Pod, job: Job, cluster: History): Iterable<string> {
  const { finalizers, labels } = pod.metadata
  const index = indexOf(pod)
  const hasVariable = containersOf(pod).every(({ env }) => includes(env, [{ name: 'JOB_COMPLETION_INDEX' }]))
  const isNamed = nameOf(pod).startsWith(`${nameOf(job)}-${index}-`) && pod.spec?.hostname === `${nameOf(job)}-${index}`
  const isLabelled = labels?.['batch.kubernetes.io/job-completion-index'] === index
  yield* unless({
    'is not tracked by its Job': finalizers?.includes(jobFinalizer),
    'does not show its index': job.spec?.completionMode === 'Indexed' ? hasVariable && isNamed && isLabelled : index === undefined,
  })
  yield* wrongRetry(pod, job, cluster)
}

function* pod(created: Pod, owner: Life, cluster: History): Iterable<string> {
  const { kind } = owner.last
  const hash = created.metadata.labels?.['controller-revision-hash']
  const isItsRevision = ({ first }: Life<ApiObject>): boolean => [hash, `${nameOf(owner.last)}-${hash}`].includes(nameOf(first))
  const revisions = cluster.lives<ControllerRevision>('apps/ControllerRevision').filter(isItsRevision)
  // A pod can come from the adopted revision of another owner.
  const templates = ['StatefulSet', 'DaemonSet'].includes(kind)
    ? revisions.map(({ first }) => templateOf(first))
    : owner.versions.map((version) => valueAt(version, ['spec', 'template']))
  const isUnknown = kind === 'DaemonSet' && hash !== undefined && revisions.length === 0
  if (!isUnknown && !templates.some((template) => followsTemplate(created, template, kind)))
    yield `differs from the template of its ${kind}`
  if (kind === 'StatefulSet') yield* member(created, owner.last as StatefulSet, cluster)
  if (kind === 'Job') yield* worker(created, owner.last as Job, cluster)
  const tolerations = ['not-ready', 'unreachable', 'disk-pressure', 'memory-pressure', 'pid-pressure', 'unschedulable']
  if (
    kind === 'DaemonSet' &&
    !includes(
      created.spec?.tolerations,
      tolerations.map((key) => ({ key: `node.kubernetes.io/${key}` })),
    )
  )
    yield 'lacks a toleration of daemon pods'
}

/** Checks a new object. Only controllers create objects that have a controller. */
export function* wrongOrigin(created: KubeObject, cluster: History): Iterable<string> {
  const reference = controllerOf(created)
  const owner = cluster.lifeByUid<KubeObject>(reference?.uid)
  if (!owner || !['Pod', 'ReplicaSet', 'ControllerRevision', 'Job'].includes(created.kind)) return
  const matchesSome = (whole: unknown, ...path: string[]): boolean => owner.versions.some((one) => includes(whole, valueAt(one, path)))
  yield* unless({
    'is not named after its owner': nameOf(created).startsWith(`${nameOf(owner.last)}-`),
    'does not block the deletion of its owner': reference?.blockOwnerDeletion,
  })
  if (created.kind === 'Pod') return yield* pod(created as Pod, owner, cluster)
  if (created.kind === 'Job') {
    if (!matchesSome(created, 'spec', 'jobTemplate')) yield 'differs from the template of its CronJob'
    return yield* wrongStart(created as Job, owner as unknown as Life<CronJob>, cluster)
  }
  const template = created.kind === 'ReplicaSet' ? valueAt(created, ['spec', 'template']) : templateOf(created)
  if (!matchesSome(template, 'spec', 'template')) yield 'differs from the template of its owner'
  if (!matchesSome(created.metadata.labels, 'spec', 'template', 'metadata', 'labels')) yield 'lacks a label of its template'
}
