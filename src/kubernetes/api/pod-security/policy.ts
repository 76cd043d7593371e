/**
 * Evaluates the Pod Security Standards (kubernetes.io/docs/concepts/security/pod-security-standards) for a level and Kubernetes version,
 * and reads a namespace's policy from its labels.
 */
import { type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'
import { type FieldError, field, invalid } from '../validation/field-path.js'
import { baselineChecks } from './baseline.js'
import type { Check, Subject, Violation } from './check.js'
import { restrictedChecks } from './restricted.js'

export type Level = 'privileged' | 'baseline' | 'restricted'

/** A level at a version, such as `baseline:v1.30` or `restricted:latest`. */
export interface Standard {
  readonly level: Level
  /** The Kubernetes minor version. */
  readonly version: number | 'latest'
}

export type Mode = 'enforce' | 'audit' | 'warn'
export type Policy = Readonly<Record<Mode, Standard>>

/** The admission plugin's PodSecurityConfiguration (pod-security.admission.config.k8s.io/v1). */
export interface PodSecurityConfiguration {
  /** The policy for modes that a namespace has no label for. Default: privileged. */
  readonly defaults?: Policy
  readonly exemptions?: {
    readonly namespaces?: readonly string[]
    readonly usernames?: readonly string[]
    readonly runtimeClasses?: readonly string[]
  }
}

/** The default policy, which allows everything. */
export const privilegedPolicy: Policy = {
  enforce: { level: 'privileged', version: 'latest' },
  audit: { level: 'privileged', version: 'latest' },
  warn: { level: 'privileged', version: 'latest' },
}

const levels: readonly Level[] = ['privileged', 'baseline', 'restricted']
const byId = (a: Check, b: Check): number => (a.id < b.id ? -1 : 1)
const checks = [[...baselineChecks].sort(byId), [...restrictedChecks].sort(byId)].flat()

export const standardText = ({ level, version }: Standard): string => `${level}:${version === 'latest' ? version : `v1.${version}`}`

/** Returns a Pod's violations of the standard: baseline checks first, each level in ID order. A release knows no later standard. */
export function violations({ level, version }: Standard, subject: Subject, release?: KubernetesVersion): Violation[] {
  if (level === 'privileged') return []
  const minor = Math.min(version === 'latest' ? Number.POSITIVE_INFINITY : version, minorOf(release))
  const applying = checks.flatMap((check) => {
    const checkPod = check.versions.findLast(({ since }) => since <= minor)?.checkPod
    return checkPod && (level === 'restricted' || check.level === 'baseline') ? [{ check, checkPod }] : []
  })
  const overridden = new Set(applying.map(({ check }) => check.overrides))
  return applying.flatMap(({ check, checkPod }) => (overridden.has(check.id) ? [] : (checkPod(subject) ?? [])))
}

/** Formats violations as `host namespaces (hostPID=true), privileged (...)`. */
export function violationsText(found: readonly Violation[]): string {
  return found.map(({ reason, detail }) => (detail === '' ? reason : `${reason} (${detail})`)).join(', ')
}

/** Returns a positive number if `a` is stricter than `b`, a negative one if it is less strict, and otherwise 0. */
export const compareLevels = (a: Level, b: Level): number => levels.indexOf(a) - levels.indexOf(b)

const labelOf = (mode: Mode): string => `pod-security.kubernetes.io/${mode}`

/**
 * Parses a namespace's labels into a policy and label errors. An invalid level counts as restricted for enforce, and as privileged for
 * audit and warn.
 */
export function policyOfLabels(
  labels: Readonly<Record<string, string>> | undefined,
  defaults: Policy = privilegedPolicy,
): { readonly policy: Policy; readonly errors: readonly FieldError[] } {
  if (!labels) return { policy: defaults, errors: [] }
  const errors: FieldError[] = []
  const policy: Record<Mode, Standard> = { ...defaults }
  for (const mode of ['enforce', 'audit', 'warn'] as const) {
    const level = labels[labelOf(mode)]
    const version = labels[`${labelOf(mode)}-version`]
    if (level !== undefined) policy[mode] = { ...policy[mode], level: parseLevel(level, mode, errors) }
    if (version !== undefined) policy[mode] = { ...policy[mode], version: parseVersion(version, mode, errors) }
  }
  const enforced = labels[labelOf('enforce')]
  const warnFollowsEnforce = levels.includes(enforced as Level) && labels[labelOf('warn')] === undefined
  if (warnFollowsEnforce && compareLevels(policy.enforce.level, policy.warn.level) > 0)
    policy.warn = {
      level: policy.enforce.level,
      version: labels[`${labelOf('warn')}-version`] === undefined ? policy.enforce.version : policy.warn.version,
    }
  return { policy, errors }
}

const at = (label: string) => field('metadata', 'labels').key(label)

function parseLevel(text: string, mode: Mode, errors: FieldError[]): Level {
  if (levels.includes(text as Level)) return text as Level
  errors.push(invalid(at(labelOf(mode)), text, `must be one of ${levels.join(', ')}`))
  return mode === 'enforce' ? 'restricted' : 'privileged'
}

function parseVersion(text: string, mode: Mode, errors: FieldError[]): number | 'latest' {
  const minor = /^v1\.(0|[1-9]\d*)$/.exec(text)?.[1]
  if (text !== 'latest' && minor === undefined) errors.push(invalid(at(`${labelOf(mode)}-version`), text, 'must be "latest" or "v1.x"'))
  return minor === undefined ? 'latest' : Number(minor)
}
