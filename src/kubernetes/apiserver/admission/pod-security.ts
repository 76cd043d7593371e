/**
 * PodSecurity: rejects Pods that violate their namespace's `enforce` level. Pods and Pod templates that violate its `warn` or `audit` level
 * get a warning or an audit annotation (plugin/pkg/admission/security/podsecurity). The checks are in api/pod-security/policy.ts.
 */

import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import type { KubeObject, ObjectMeta } from '../../api/meta/object.js'
import { controllerOf } from '../../api/meta/owner-references.js'
import { podTemplateIn } from '../../api/meta/pod-template.js'
import type { Subject } from '../../api/pod-security/check.js'
import {
  compareLevels,
  type Mode,
  type PodSecurityConfiguration,
  type Policy,
  policyOfLabels,
  privilegedPolicy,
  type Standard,
  standardText,
  violations,
  violationsText,
} from '../../api/pod-security/policy.js'
import type { Container, Pod, PodSpec } from '../../api/types/core-v1.js'
import { invalidObject } from '../../api/validation/field-path.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const namespaces = { group: '', resource: 'namespaces' }
const pods = { group: '', resource: 'pods' }
/** The maximum number of existing Pods to check when a namespace's level changes. */
const podsMax = 3000

/** Exempt namespaces, users and runtime classes are not checked. */
export function createPodSecurity({ defaults = privilegedPolicy, exemptions = {} }: PodSecurityConfiguration = {}): AdmissionPlugin {
  const { namespaces: exemptNamespaces = [], usernames = [], runtimeClasses = [] } = exemptions
  const isExemptPod = ({ runtimeClassName }: PodSpec): boolean =>
    runtimeClassName !== undefined && runtimeClasses.includes(runtimeClassName)

  function exemptionOf({ namespace, user }: Attributes, spec: PodSpec): string | undefined {
    if (exemptNamespaces.includes(namespace)) return 'namespace'
    if (usernames.includes(user.name)) return 'user'
    return isExemptPod(spec) ? 'runtimeClass' : undefined
  }

  async function policyOf({ namespace }: Attributes, context: AdmissionContext): Promise<Policy> {
    if (!context.lookup.get(namespaces, '', namespace)) await context.lookup.refresh()
    return policyOfLabels(context.lookup.get(namespaces, '', namespace)?.metadata.labels, defaults).policy
  }

  /** `enforced` is true for a Pod. A template is never rejected. */
  async function evaluate(attributes: Attributes, context: AdmissionContext, subject: Subject, enforced: boolean): Promise<void> {
    const annotate = (key: string, value: string): void => attributes.annotate?.(`pod-security.kubernetes.io/${key}`, value)
    const exemption = exemptionOf(attributes, subject.spec)
    if (exemption) return annotate('exempt', exemption)
    const policy = await policyOf(attributes, context)
    const violationsIn = (mode: Mode): string => violationsText(violations(policy[mode], subject, context.gates.kubernetesVersion))
    if (enforced) annotate('enforce-policy', standardText(policy.enforce))
    const audited = attributes.annotate ? violationsIn('audit') : ''
    if (audited !== '') annotate('audit-violations', `would violate PodSecurity "${standardText(policy.audit)}": ${audited}`)
    const refused = enforced ? violationsIn('enforce') : ''
    if (refused !== '') throw forbiddenBy(attributes, `violates PodSecurity "${standardText(policy.enforce)}": ${refused}`)
    const warned = violationsIn('warn')
    if (warned !== '') attributes.warn(`would violate PodSecurity "${standardText(policy.warn)}": ${warned}`)
  }

  function validateNamespace(attributes: Attributes, context: AdmissionContext): void {
    const { kind, object, old, warn } = attributes
    const name = object?.metadata.name ?? ''
    const { policy, errors } = policyOfLabels(object?.metadata.labels, defaults)
    const before = old && policyOfLabels(old.metadata.labels, defaults)
    if (errors.length > 0 && JSON.stringify(errors) !== JSON.stringify(before?.errors)) throw invalidObject(kind, name, errors)
    if (before && !mayBeStricter(policy.enforce, before.policy.enforce)) return
    if (exemptNamespaces.includes(name)) {
      const levels = labelledText(object, policy)
      if (levels !== '') warn(`namespace ${JSON.stringify(name)} is exempt from Pod Security, and the policy (${levels}) will be ignored`)
    } else if (before) {
      const existing = context.lookup.list(pods, name).filter((pod) => !isExemptPod((pod as Pod).spec ?? { containers: [] }))
      for (const text of violationsOfPods(name, policy.enforce, existing as readonly (Pod & KubeObject)[], context.gates.kubernetesVersion))
        warn(text)
    }
  }

  return {
    name: 'PodSecurity',
    validate(attributes, context) {
      const { operation, kind, subresource, object, old } = attributes
      if ((operation !== 'CREATE' && operation !== 'UPDATE') || !object) return undefined
      const resource = `${kind.group}/${kind.plural}`
      if (resource === '/namespaces') return subresource === '' ? validateNamespace(attributes, context) : undefined
      if (resource === '/pods') {
        if (ignoredSubresources.has(subresource) || (old && !isSignificant(object, old))) return undefined
        return evaluate(attributes, context, subjectOf(object), true)
      }
      const template = subresource === '' ? podTemplateIn(kind)?.(object) : undefined
      return template ? evaluate(attributes, context, subjectOf(template), false) : undefined
    },
  }
}

/** Subresources that cannot change any checked field. */
const ignoredSubresources: ReadonlySet<string> = new Set(['exec', 'attach', 'binding', 'eviction', 'log', 'portforward', 'proxy', 'status'])

function subjectOf({ metadata, spec }: { metadata?: unknown; spec?: unknown }): Subject {
  return { metadata: (metadata as ObjectMeta | undefined) ?? {}, spec: (spec as PodSpec | undefined) ?? { containers: [] } }
}

/** Whether a Pod update adds containers or changes images. */
function isSignificant(object: KubeObject, before: KubeObject): boolean {
  const now = subjectOf(object).spec
  const old = subjectOf(before).spec
  const differ = (is: readonly Container[] = [], was: readonly Container[] = []): boolean =>
    is.length !== was.length || is.some(({ image }, i) => image !== was[i]?.image)
  const { ephemeralContainers: added = [] } = now
  const oldImages = new Map(old.ephemeralContainers?.map(({ name, image }) => [name, image]))
  return (
    differ(now.containers, old.containers) ||
    differ(now.initContainers, old.initContainers) ||
    added.some(({ name, image }) => oldImages.get(name) !== image)
  )
}

/** Whether the new standard may reject Pods that the old one allowed. */
function mayBeStricter(now: Standard, before: Standard): boolean {
  if (now.level === 'privileged' || (now.level === before.level && now.version === before.version)) return false
  return now.version !== before.version || compareLevels(now.level, before.level) > 0
}

/** Formats the non-privileged levels that a namespace's labels set: `enforce=baseline:latest, warn=...`. */
function labelledText(object: KubeObject | undefined, policy: Policy): string {
  const labels = object?.metadata.labels ?? {}
  const isLabelled = (mode: Mode): boolean =>
    policy[mode].level !== 'privileged' &&
    (`pod-security.kubernetes.io/${mode}` in labels || `pod-security.kubernetes.io/${mode}-version` in labels)
  return (['enforce', 'audit', 'warn'] as const)
    .filter(isLabelled)
    .map((mode) => `${mode}=${standardText(policy[mode])}`)
    .join(', ')
}

/** Returns warnings about existing Pods: one per distinct set of violations, naming the first Pod that has it. */
function violationsOfPods(
  namespace: string,
  standard: Standard,
  all: readonly (Pod & KubeObject)[],
  release?: KubernetesVersion,
): string[] {
  const checked = oneOfEachController(all).slice(0, podsMax)
  const found = new Map<string, string[]>()
  for (const pod of checked) {
    const reasons = violations(standard, subjectOf(pod), release).map(({ reason }) => reason)
    if (reasons.length === 0) continue
    const text = reasons.join(', ')
    found.set(text, [...(found.get(text) ?? []), pod.metadata.name ?? ''])
  }
  const each = [...found].map(([text, names]) => {
    const [first] = names.sort()
    const others = names.length - 1
    return `${first}${others === 0 ? '' : ` (and ${others} other pod${others === 1 ? '' : 's'})`}: ${text}`
  })
  return [
    ...(checked.length < all.length
      ? [`new PodSecurity enforce level only checked against the first ${checked.length} of ${all.length} existing pods`]
      : []),
    ...(found.size > 0
      ? [`existing pods in namespace ${JSON.stringify(namespace)} violate the new PodSecurity enforce level "${standardText(standard)}"`]
      : []),
    ...each.sort(),
  ]
}

/** Moves one Pod of each controller to the front, because its siblings are likely identical. */
function oneOfEachController(all: readonly (Pod & KubeObject)[]): (Pod & KubeObject)[] {
  const seen = new Set<string>()
  const first: (Pod & KubeObject)[] = []
  const others: (Pod & KubeObject)[] = []
  for (const pod of all) {
    const uid = controllerOf(pod)?.uid
    if (uid !== undefined && seen.has(uid)) others.push(pod)
    else first.push(pod)
    if (uid !== undefined) seen.add(uid)
  }
  return [...first, ...others]
}
