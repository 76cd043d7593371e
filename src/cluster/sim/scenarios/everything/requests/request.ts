/** A generated request to the API as data. All kinds have the same few fields, so the same rules apply to them. */

import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import * as api from '../../../../../kubernetes/client/resources.js'
import { valueAt } from '../../../../../kubernetes/why/links/sites.js'

export type Subject = 'ConfigMap' | 'Job' | 'Namespace' | 'Pod' | 'Service' | 'Widget'
type Patch = 'merge' | 'strategic' | 'json' | 'apply' | 'status'
export type Verb = 'get' | 'create' | 'update' | Patch | 'delete' | 'deletecollection' | 'bind' | 'evict'
export type FlawName =
  | `invalid ${'name' | 'version' | 'selector'}`
  | `other ${'name' | 'namespace' | 'target'}`
  | `no ${'name' | 'node'}`
  | ('cut body' | 'unknown format' | 'early version' | 'two policies' | 'unsafe eviction')

export interface Fields {
  /** A label. */
  readonly app?: string | undefined
  /** The payload, whose place depends on the kind and its version. */
  readonly value?: string | undefined
  readonly finalizers?: readonly string[] | undefined
  /** A field of the status. */
  readonly phase?: string | undefined
}

interface Preconditions {
  readonly uid?: string | undefined
  readonly resourceVersion?: string | undefined
}

export interface Request extends Preconditions {
  readonly verb: Verb
  readonly subject: Subject
  readonly version: string
  readonly name: string
  /** What a write sets. For a deletecollection, `app` is the selector. */
  readonly fields: Fields
  /** The spec of a built-in kind, or what a patch merges into it. */
  readonly spec?: object | undefined
  readonly dryRun?: boolean
  /** The label that a JSON patch tests for. */
  readonly tests?: string | undefined
  readonly manager?: string
  readonly force?: boolean
  readonly gracePeriodSeconds?: number | undefined
  /** The propagationPolicy, or orphanDependents. */
  readonly policy?: 'Orphan' | 'Background' | 'Foreground' | boolean | undefined
  readonly node?: string
  /** Whether a status leaves a running pod unready. */
  readonly isUnready?: boolean
  /** Default: JSON. 'url' moves the options into the query, and sends a binding to the resource `bindings`. */
  readonly form?: 'yaml' | 'protobuf' | 'url' | undefined
  readonly flaw?: FlawName
  /** The holder and the start of the term of a Lease, on which the write is conditional. */
  readonly term?: { readonly holderIdentity: string; readonly acquireTime: string }
  /** Whether an apply has a key twice. */
  readonly repeatsKey?: boolean
  readonly fieldValidation?: 'Ignore' | 'Warn' | 'Strict' | undefined
  /** Whether it names a namespace that does not exist. */
  readonly isAstray?: boolean
}

/** What is the same for all requests of one client, which has a namespace and a custom resource to itself. */
export interface Setting {
  readonly index: number
  readonly namespace: string
  readonly hasAdmission: boolean
  readonly hasConversion: boolean
  readonly isDualStack: boolean
}

/** The name of a client's Lease, and of its holder. */
export const leader = 'leader'
export const acquireTimes = ['2025-01-01T00:00:00.000000Z', '2025-01-02T00:00:00.000000Z'] as const

export const widgetVersions: readonly string[] = ['v1', 'v2', 'v3']
/** That of a built-in resource, from which only the group tells it apart. */
const plural = 'jobs'
/** Each group whose name starts with this has a conversion webhook, and its payload has another name in each version. */
const convertedPrefix = 'converted-'

export function resourceOf({ index, hasConversion }: Setting, subject: Subject, version = 'v1'): api.ResourceType {
  const group = `${hasConversion ? convertedPrefix : 'plain-'}${index}.example.com`
  const widgets = api.resourceType(`${group}/${version}`, plural, `Widget${index}`)
  return { ConfigMap: api.configMaps, Job: api.jobs, Namespace: api.namespaces, Pod: api.pods, Service: api.services, Widget: widgets }[
    subject
  ]
}

/** A client's own namespaces are named after the one that holds its other objects. */
export const nameOf = ({ namespace }: Setting, { subject, name }: Request): string =>
  subject === 'Namespace' ? `${namespace}-${name}` : name

/** Returns the resource of a generated custom object, in one of its versions. */
export function widgetsOf({ apiVersion, kind }: KubeObject, version: string): api.ResourceType | undefined {
  return /^Widget\d/.test(kind) ? api.resourceType(apiVersion.replace(/v\d$/, version), plural, kind) : undefined
}

export const payloadOf = (apiVersion: string): string => (apiVersion.startsWith(convertedPrefix) ? `in${apiVersion.slice(-2)}` : 'value')

export function pathsOf({ apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>): Record<keyof Fields, readonly string[]> {
  const builtIn = kind === 'ConfigMap' ? ['data', 'value'] : ['metadata', 'annotations', 'value']
  const value = kind.startsWith('Widget') ? ['spec', payloadOf(apiVersion)] : builtIn
  return { app: ['metadata', 'labels', 'app'], value, finalizers: ['metadata', 'finalizers'], phase: ['status', 'phase'] }
}

export function fieldsOf(object: KubeObject): Fields {
  const entries = Object.entries(pathsOf(object)).map(([name, path]) => [name, valueAt(object, path)])
  return { ...Object.fromEntries(entries), finalizers: [...(object.metadata?.finalizers ?? [])].sort() }
}
