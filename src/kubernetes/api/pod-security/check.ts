/**
 * The type of a Pod Security check, and helpers for its messages. The checks are in baseline.ts and restricted.ts, and policy.ts runs them.
 */
import type { ObjectMeta } from '../meta/object.js'
import type { Container, PodSpec, SecurityContext } from '../types/core-v1.js'

/** The Pod or Pod template being checked. */
export interface Subject {
  readonly metadata: Readonly<Partial<ObjectMeta>>
  readonly spec: PodSpec
}

/** A failed check, with a short reason and the details. */
export interface Violation {
  readonly reason: string
  readonly detail: string
}

export type CheckPod = (subject: Subject) => Violation | undefined

export interface Check {
  /** Upstream's check ID. A level's violations are reported in ID order. */
  readonly id: string
  readonly level: 'baseline' | 'restricted'
  /** The versions of the check in ascending order. `since` is the Kubernetes minor version from which one applies. */
  readonly versions: readonly { readonly since: number; readonly checkPod: CheckPod }[]
  /** The ID of the baseline check that this one replaces. */
  readonly overrides?: string
}

/** Returns all containers in the order in which messages list them. */
export function containersOf({ initContainers = [], containers, ephemeralContainers = [] }: PodSpec): readonly Container[] {
  return [...initContainers, ...(containers ?? []), ...(ephemeralContainers as readonly Container[])]
}

/** Returns the names of the containers that pass the test. */
export function namesOf(spec: PodSpec, test: (container: Container, context: SecurityContext) => boolean): string[] {
  return containersOf(spec)
    .filter((container) => test(container, container.securityContext ?? {}))
    .map(({ name }) => name)
}

export const quoted = (items: readonly string[]): string => (items.length === 0 ? '' : `"${items.join('", "')}"`)
export const plural = (item: string, many: string, count: number): string => (count === 1 ? item : many)
/** `container "a"` or `containers "a", "b"`. */
export const containers = (names: readonly string[]): string => `${plural('container', 'containers', names.length)} ${quoted(names)}`
/** Sorts and removes duplicates. */
export const sorted = (values: Iterable<string>): string[] => [...new Set(values)].sort()

/** Names the sources of a forbidden setting, as in `pod and containers "a", "b"`. Returns '' if there are none. */
export function setters(includesPod: boolean, names: readonly string[]): string {
  return [...(includesPod ? ['pod'] : []), ...(names.length > 0 ? [containers(names)] : [])].join(' and ')
}

export const isWindows = ({ spec }: Subject): boolean => spec.os?.name === 'windows'
/** Root in the Pod's own user namespace is not root on the node. */
export const hasUserNamespace = ({ spec }: Subject): boolean => spec.hostUsers === false
/** Skips a check for exempt Pods. */
export const unless =
  (exempt: (subject: Subject) => boolean, checkPod: CheckPod): CheckPod =>
  (subject) =>
    exempt(subject) ? undefined : checkPod(subject)
