/**
 * Types for links. A link is a field that refers to something else, such as a pod's reference to a Secret. A `Link` is a row of the tables
 * in table/ and requests/, and describes such a field. A `Resolution` is the result of following one occurrence of the field.
 */

import type { LabelQuery } from '../../api/meta/labels.js'
import type { ApiObject } from '../../api/meta/object.js'
import type { PodSpec } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'

export type Type = Pick<ObjectName, 'group' | 'kind'>
export type FieldPath = readonly (string | number)[]

/** Reads the objects that links can lead to. It returns only what the user may read, so suggestions cannot reveal other objects. */
export interface LinkView {
  get<T extends ApiObject>(object: ObjectName): Promise<T | 'absent' | 'forbidden'>
  /**
   * Returns undefined if the list is forbidden or unknown. The namespace '' means all namespaces. The purpose 'hint' marks a list that is
   * needed only to improve a suggestion.
   */
  list<T extends ApiObject>(type: Type, namespace: string, purpose?: 'hint'): Promise<readonly T[] | undefined>
  /** The kinds that exist in the cluster. If the view lacks this method, no reference is reported for naming an unknown kind. */
  types?(): readonly (Type & { readonly namespaced: boolean })[]
  /**
   * Set if the cluster may have objects that the view lacks, as when only manifests are checked. A link in requests/ then has the effect
   * `blocks` only if there is evidence of a mistake, and not merely because its target is absent.
   */
  readonly isPartial?: boolean
  /** Returns how many of a field's `count` occurrences in the object to follow. Default: all. */
  sitesToFollow?(object: ApiObject, count: number): number
}

/** One occurrence of a link's field in an object. */
export interface Site {
  readonly object: ApiObject
  readonly source: ObjectName
  readonly path: FieldPath
  readonly value: unknown
  /** The enclosing pod spec, for a link from `pods`. */
  readonly pod: PodSpec | undefined
  /** Reads a field beside this one, such as 'optional' or 'port.name'. Each leading '../' goes to the next enclosing object. */
  beside(path: string): unknown
}

/**
 * What it means that a link is broken. `blocks`: the source cannot work, or cannot start a new pod. `note`: it may be harmless.
 * `optional`: it is allowed, and worth a note only if the value looks like a typing error.
 */
export type Effect = 'blocks' | 'note' | 'optional'

/** A constant, or a value that depends on the fields around the link. */
export type PerSite<T> = T | ((site: Site) => T)

interface LinkBase {
  /** Kinds as 'apps/Deployment' or '/Service'. `pods` is a pod and every pod template, with `path` relative to the pod spec. */
  readonly from: readonly string[] | 'pods' | 'any'
  /** Such as 'spec.tls[].secretName'. `[]` is each element of a list, `*` each value of a map, and `{a,b}` each of these fields. */
  readonly path: string
  /** The field is a link only where this function returns true. An empty field is never a link. */
  readonly when?: (site: Site) => boolean
  readonly effect: PerSite<Effect>
  /** What happens if the link is broken. The text follows the word 'so' in a message, as in 'its pods cannot start'. */
  readonly consequence?: string
  /** The `reason` that `troupe why` reports for the source. Default: 'BrokenLink'. */
  readonly reason?: string
  /** For a link from `pods`: the step of the pod's start that needs the target. If unset, the pod needs the target as long as it runs. */
  readonly neededFor?: 'admission' | 'scheduling' | 'volumes' | 'container'
}

interface ToObjects extends LinkBase {
  /** The target's kind. A function reads it from the reference, and returns undefined if that is not a link. */
  readonly to: PerSite<Type | undefined>
  /** The target's namespace, or '' for none or all. Default: the source's. It is ignored for a cluster-scoped kind. */
  readonly namespace?: PerSite<string | undefined>
}

/** The field has the target's name. For `uid`, the field `uid` beside it must match too, if it is set. */
export interface NameLink extends ToObjects {
  readonly by: 'name' | 'uid'
}

export type Member = string | number

/** The field names a key or a port of the target. If the target is missing, only the link to its name is broken. */
export interface MemberLink extends ToObjects {
  readonly by: 'key' | 'port'
  /** The field with the target's name, as `Site.beside` takes it. */
  readonly of: string
  /** The target's keys or ports. Undefined if any value is valid. */
  members(target: never, site: Site): readonly Member[] | undefined
}

/** The field names something that is not an object, such as a volume, a container's port or a variable. */
export interface PartLink extends LinkBase {
  readonly by: 'part'
  /** What the parts are called, such as 'volume'. */
  readonly noun: string
  /** Describes a missing part. The text follows the word 'which' in a message. Default: 'is not declared'. */
  readonly lack?: string
  /** The parts that exist. Undefined if they cannot be known. */
  parts(site: Site, view: LinkView): readonly Member[] | undefined | Promise<readonly Member[] | undefined>
  /** The parts that the field names. Default: its value. */
  named?(site: Site): readonly Member[]
}

/** The field selects objects by their labels. Pod templates count as pods. */
interface SelectorLink extends ToObjects {
  readonly by: 'selector'
  /** The label queries in the field. The link works if any of them matches an object. */
  queries(site: Site): readonly LabelQuery[]
}

/** A link with logic of its own, such as a host name inside a text. */
interface CustomLink extends LinkBase {
  readonly by: 'custom'
  /** The kinds that it can lead to. */
  readonly to: readonly Type[]
  resolve(site: Site, view: LinkView): Promise<readonly Resolution[]>
}

export type Link = NameLink | MemberLink | PartLink | SelectorLink | CustomLink

/** An existing object that the author of a broken link may have meant. */
export interface Candidate {
  readonly object: ObjectName
  /** What differs from the link. */
  readonly differs: 'name' | 'namespace' | 'kind' | 'uid' | 'member' | 'label'
  /** A clause, such as 'ConfigMap app-config has a similar name' or 'Pod web-0 has tier=front'. */
  readonly text: string
  /** Whether the difference looks like a typing error. */
  readonly isClose: boolean
}

export interface Resolution {
  /** The name, key, port or selector, as text. */
  readonly value: string
  /** The object that the link asks for. The name is '' for a selector. */
  readonly wanted: ObjectName
  /** 'unknown' means that the view lacks the data to decide. */
  readonly state: 'ok' | 'broken' | 'unknown'
  /** The objects that it leads to. An object that lacks the key or port is listed too. */
  readonly targets: readonly ObjectName[]
  /** For a broken link, the text that follows the field's name in a message, as in 'names ConfigMap app, which does not exist'. */
  readonly problem?: string
  /** For a broken link, the candidates that it may have meant, with the best candidate first. */
  readonly nearest?: readonly Candidate[]
  /** Overrides the `effect` of the Link. */
  readonly effect?: Effect
  /** The field of the target through which the link continues, such as one port of a Service. */
  readonly via?: FieldPath
  /** Overrides the `reason` of the Link. */
  readonly reason?: string
  /** The field to correct, if it is not the link's own: a NetworkPolicy's rule, say, or a ConfigMap's key. `problem` names it too. */
  readonly fault?: { readonly object: ObjectName; readonly path: FieldPath }
}

export interface ResolvedLink extends Resolution {
  readonly link: Link
  readonly source: ObjectName
  readonly path: FieldPath
  /** `path` as text, such as 'spec.template.spec.volumes[0].secret.secretName'. */
  readonly field: string
  readonly effect: Effect
}
