/**
 * The registry of served kinds, indexed by kind, resource and group-version, in discovery order. Each API server owns one. Built-in kinds
 * combine the generated tables with the strategies in kinds/catalog.ts. Custom resources are added and removed at run time.
 */

import { defined } from '../../base/assert.js'
import { defaultKubernetesVersion, type KubernetesVersion } from '../../base/kubernetes-version.js'
import type { CustomVersions } from './custom/versions.js'
import { withoutGatedResources } from './gates/apis.js'
import { type Gates, gatesOf } from './gates/history.js'
import { disabledResources, disabledTables, order } from './generated/disabled.js'
import { groupVersions } from './generated/group-versions.js'
import { resources } from './generated/resources.js'
import { tables } from './generated/tables.js'
import type { Kind, Subresource } from './kind.js'
import { builtInStrategy } from './kinds/catalog.js'
import { deprecationOf } from './kinds/deprecations.js'
import type { GroupVersionKind, GroupVersionResource } from './meta/object.js'
import { promotedApis } from './meta/promoted.js'
import { withPrinterOf } from './printers/older-releases.js'
import { changesIn, withChanges } from './releases.js'
import { SchemaTable } from './schema/table.js'
import type { ObjectSchema } from './schema/types.js'

export interface GroupVersion {
  readonly group: string
  readonly version: string
}

/** A group with its versions, the preferred one first. */
export interface GroupVersions {
  readonly group: string
  readonly versions: readonly string[]
}

const keyOf = (group: string, version: string, name: string): string => `${group}/${version}/${name}`

export class Registry {
  /** The schemas of all built-in types. Kinds added at run time are not included. */
  readonly schemas: SchemaTable
  readonly kubernetesVersion: KubernetesVersion
  /** The API server's feature gates. */
  readonly gates: Gates
  /** The versions of each custom resource, keyed by Kind.storage. Includes resources whose storage version is not served. */
  readonly customVersions = new Map<string, CustomVersions>()
  readonly #byKind = new Map<string, Kind>()
  readonly #byResource = new Map<string, Kind>()
  readonly #groups = new Map<string, { versions: string[] }>()
  #ordered: readonly Kind[] | undefined

  /** Group-versions keep the order in which they first appear in `kinds`. */
  constructor(schemas: SchemaTable, kinds: Iterable<Kind> = [], gates: Gates = {}) {
    this.schemas = schemas
    this.kubernetesVersion = gates.kubernetesVersion ?? defaultKubernetesVersion
    this.gates = gatesOf(gates)
    for (const kind of kinds) this.#put(kind, undefined)
  }

  /** Looks up a kind that has its own resource. For lists, options and similar kinds, use schemaOf(). */
  findKind({ group, version, kind }: GroupVersionKind): Kind | undefined {
    return this.#byKind.get(keyOf(group, version, kind))
  }

  /** Looks up a kind by resource, such as {group: 'apps', version: 'v1', resource: 'deployments'}. */
  findResource({ group, version, resource }: GroupVersionResource): Kind | undefined {
    return this.#byResource.get(keyOf(group, version, resource))
  }

  /**
   * Returns the schema of any kind that a body may have: resources, lists, reviews, Binding, Eviction, Scale, TokenRequest and
   * DeleteOptions.
   */
  schemaOf(gvk: GroupVersionKind): ObjectSchema | undefined {
    return this.findKind(gvk)?.schema ?? this.schemas.findKind(gvk)
  }

  /** Returns all kinds in discovery order. It is the same array until a kind is added or removed. */
  kinds(): readonly Kind[] {
    this.#ordered ??= this.groupVersions().flatMap(({ group, version }) => this.kindsOf(group, version))
    return this.#ordered
  }

  /** Returns the kinds of one group-version in discovery order (by resource name). */
  kindsOf(group: string, version: string): readonly Kind[] {
    return [...this.#byResource.values()].filter((kind) => kind.group === group && kind.version === version)
  }

  /** Returns the groups in discovery order: core ('') first, then by priority. */
  groups(): readonly GroupVersions[] {
    return [...this.#groups].map(([group, { versions }]) => ({ group, versions })).filter(({ versions }) => versions.length > 0)
  }

  /** Returns all group-versions in discovery order. */
  groupVersions(): readonly GroupVersion[] {
    return this.groups().flatMap(({ group, versions }) => versions.map((version) => ({ group, version })))
  }

  /** Reports whether the group-version has any kind. */
  serves({ group, version }: GroupVersion): boolean {
    return this.#groups.get(group)?.versions.includes(version) ?? false
  }

  /** Reports whether the group has a built-in kind. */
  hasBuiltIn(group: string): boolean {
    return (this.#groups.get(group)?.versions ?? []).some((version) =>
      this.kindsOf(group, version).some(({ versions }) => versions === undefined),
    )
  }

  /** Returns a group's preferred version, or undefined for an unknown group. */
  preferredVersion(group: string): string | undefined {
    return this.#groups.get(group)?.versions[0]
  }

  /**
   * Adds or replaces a kind. `order` sorts the versions of its group, and custom resources pass compareVersions(). Without it a new version
   * goes last. A new group always goes last.
   */
  add(kind: Kind, order?: (a: string, b: string) => number): void {
    this.remove(kind)
    this.#put(kind, order)
  }

  /** Removes a kind, and its group-version if that becomes empty. */
  remove({ group, version, kind }: GroupVersionKind): void {
    const old = this.#byKind.get(keyOf(group, version, kind))
    if (!old) return
    this.#ordered = undefined
    this.#byKind.delete(keyOf(group, version, kind))
    this.#byResource.delete(keyOf(group, version, old.plural))
    if (this.kindsOf(group, version).length > 0) return
    const versions = this.#groups.get(group)?.versions
    versions?.splice(versions.indexOf(version), 1)
    if (versions?.length === 0) this.#groups.delete(group)
  }

  #put(kind: Kind, order: ((a: string, b: string) => number) | undefined): void {
    this.#ordered = undefined
    this.#byKind.set(keyOf(kind.group, kind.version, kind.kind), kind)
    this.#byResource.set(keyOf(kind.group, kind.version, kind.plural), kind)
    let known = this.#groups.get(kind.group)
    if (!known) this.#groups.set(kind.group, (known = { versions: [] }))
    if (!known.versions.includes(kind.version)) known.versions.push(kind.version)
    if (order) known.versions.sort(order)
  }
}

/** Sorts versions by priority, like apimachinery's version.CompareKubeAwareVersionStrings: v2, v1, v2beta1, v1alpha1, foo. */
export function compareVersions(a: string, b: string): number {
  const x = rankOf(a)
  const y = rankOf(b)
  for (let i = 0; i < 3; i++) if (x[i] !== y[i]) return (y[i] ?? 0) - (x[i] ?? 0)
  return a < b ? -1 : a > b ? 1 : 0
}

function rankOf(version: string): readonly number[] {
  const m = /^v([1-9]\d*)(?:(alpha|beta)([1-9]\d*))?$/.exec(version)
  if (!m) return [0, 0, 0]
  return [m[2] === undefined ? 3 : m[2] === 'beta' ? 2 : 1, Number(m[1]), Number(m[3] ?? 0)]
}

/** Group-versions to enable (such as 'resource.k8s.io/v1beta1') or disable (such as 'policy/v1') relative to the default. */
export interface ServedApis extends Gates {
  readonly apisOn?: readonly string[] | undefined
  readonly apisOff?: readonly string[] | undefined
}

/** Creates a registry of the APIs that the release serves by default, adjusted by `apisOn`, `apisOff` and the feature gates. */
export function builtinRegistry(served: ServedApis = {}): Registry {
  const { apisOn = [], apisOff = [], kubernetesVersion = defaultKubernetesVersion } = served
  const changes = changesIn(kubernetesVersion)
  const { newApis = [], newTables = [] } = changes ?? {}
  const optional = tablesFor([...apisOn, ...promotedApis(kubernetesVersion)])
  const types = [...tables, ...optional, ...newTables].map((table) => withChanges(table, changes?.types))
  const schemas = new SchemaTable(types, changes?.groupVersions ?? groupVersions)
  const lines = withChanges(apisOn.length + newApis.length === 0 ? resources : resourcesWith(apisOn, newApis), changes?.resources)
  const registry = new Registry(schemas, withoutGatedResources(builtinKinds(schemas, lines, gatesOf(served)), served), served)
  for (const name of apisOff) {
    const [group = '', version = ''] = name.split('/')
    for (const kind of registry.kindsOf(group, version)) registry.remove(kind)
  }
  return registry
}

/**
 * Returns the tables of all non-default versions in the enabled groups, because an object may be stored in a version that is not served.
 */
function tablesFor(apisOn: readonly string[]): readonly string[] {
  const groups = new Set(apisOn.map((name) => name.split('/')[0]))
  return Object.entries(disabledTables).flatMap(([name, table]) => (groups.has(name.split('/')[0]) ? [table] : []))
}

/** Returns the resource table for the default and the enabled group-versions, in discovery order. `newApis` get empty sections. */
function resourcesWith(apisOn: readonly string[], newApis: readonly string[]): string {
  const sections = new Map(
    `${resources}\n${disabledResources}`.split(/\n(?=# )/).map((section) => [section.slice(2, section.indexOf('\n')), section]),
  )
  const names = order.split(' ')
  for (const name of newApis) {
    const first = names.findIndex((other) => other.split('/')[0] === name.split('/')[0])
    names.splice(first < 0 ? names.length : first, 0, name)
    sections.set(name, `# ${name}`)
  }
  return names
    .filter((name) => !(name in disabledTables) || apisOn.includes(name))
    .map((name) => defined(sections.get(name), `the tables have the resources of ${name}`))
    .join('\n')
}

/**
 * Storage prefixes that differ from the resource name (upstream's SpecialDefaultResourcePrefixes, the aggregator and the apiextensions
 * server).
 */
const storages: Readonly<Record<string, string>> = {
  '/replicationcontrollers': 'controllers',
  '/endpoints': 'services/endpoints',
  '/services': 'services/specs',
  '/nodes': 'minions',
  'networking.k8s.io/ingresses': 'ingress',
  'apiregistration.k8s.io/apiservices': 'apiregistration.k8s.io/apiservices',
  'apiextensions.k8s.io/customresourcedefinitions': 'apiextensions.k8s.io/customresourcedefinitions',
}

/** Storage versions of kinds that have several versions, and no v1 in some release (default_storage_factory_builder.go). */
const storageVersions: Readonly<Record<string, string>> = {
  ClusterTrustBundle: 'v1beta1',
  DeviceTaintRule: 'v1alpha3',
  LeaseCandidate: 'v1beta1',
  PodCertificateRequest: 'v1beta1',
  StorageVersionMigration: 'v1beta1',
}

/**
 * Returns a kind's storage version. Both Event kinds are stored as core/v1, HorizontalPodAutoscaler as v2, and other kinds as v1 if that
 * exists. Every release stores the same versions, so that an upgrade needs no migration.
 */
function storedAsOf({ group, version, kind }: GroupVersionKind, schemas: SchemaTable): GroupVersion {
  if (group === 'events.k8s.io') return { group: '', version: 'v1' }
  if (kind === 'HorizontalPodAutoscaler') return { group, version: 'v2' }
  return { group, version: storageVersions[kind] ?? (schemas.findKind({ group, version: 'v1', kind }) ? 'v1' : version) }
}

const listed = (text: string): readonly string[] => (text === '-' ? [] : text.split(','))

function* builtinKinds(schemas: SchemaTable, lines: string, gates: Gates): Iterable<Kind> {
  let gv: GroupVersion = { group: '', version: '' }
  let current: { kind: Kind; subresources: Subresource[] } | undefined
  for (const line of lines.split('\n')) {
    if (line.startsWith('# ')) {
      if (current) yield current.kind
      current = undefined
      const [group = '', version = ''] = line.slice(2).split('/')
      gv = { group, version }
      continue
    }
    const [name = '', kind = ''] = line.split(' ')
    const slash = name.indexOf('/')
    if (slash >= 0) {
      current?.subresources.push(subresourceOf(name.slice(slash + 1), line))
      continue
    }
    if (current) yield current.kind
    const subresources: Subresource[] = []
    current = { subresources, kind: kindOf({ ...gv, kind }, line, subresources, schemas, gates) }
  }
  if (current) yield current.kind
}

function subresourceOf(name: string, line: string): Subresource {
  const [, kind = '', , , , , verbs = '', , gv = '-'] = line.split(' ')
  const [group = '', version = ''] = gv.split('/')
  return { name, kind, verbs: listed(verbs), ...(gv === '-' ? {} : { group, version }) }
}

function kindOf(gvk: GroupVersionKind, line: string, subresources: readonly Subresource[], schemas: SchemaTable, gates: Gates): Kind {
  const release = gates.kubernetesVersion ?? defaultKubernetesVersion
  const strategy = builtInStrategy(gvk)
  const [plural = '', , scope, singular = '', shortNames = '-', categories = '-', verbs = '', hash = '-'] = line.split(' ')
  const schema = schemas.findKind(gvk)
  const deprecation = deprecationOf(gvk, release)
  if (!schema) throw new Error(`Cannot register ${gvk.kind}: no table defines ${keyOf(gvk.group, gvk.version, gvk.kind)}`)
  return {
    ...gvk,
    plural,
    singular,
    listKind: `${gvk.kind}List`,
    namespaced: scope === 'n',
    shortNames: listed(shortNames),
    categories: listed(categories),
    verbs: listed(verbs),
    subresources,
    schema,
    strategy: withPrinterOf(release, gvk.kind, strategy.withGates ? { ...strategy, ...strategy.withGates(gates) } : strategy),
    storage: storages[`${gvk.group}/${plural}`] ?? plural,
    storedAs: storedAsOf(gvk, schemas),
    ...(hash === '-' ? {} : { storageVersionHash: hash }),
    ...(deprecation ? { deprecation } : {}),
  }
}
