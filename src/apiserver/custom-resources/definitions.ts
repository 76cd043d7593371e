/**
 * Follows the CustomResourceDefinitions in the watch cache: the kinds they define are in the registry while their names are
 * accepted, and their status says so. Whoever sees a definition established finds its kinds served, because both come
 * from the same event of the watch cache.
 *
 * Next: instances.ts for what becomes of the objects of a definition that is deleted; src/api/custom for the kinds.
 */

import { rulesOf } from '../../api/cel/rules.js'
import { exactJson } from '../../api/codec/exact-json.js'
import { customKinds } from '../../api/custom/kinds.js'
import { definitionStatus, hasCondition } from '../../api/custom/status.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { formatTime } from '../../api/meta/time.js'
import { compareVersions } from '../../api/registry.js'
import type { CustomResourceDefinition, CustomResourceDefinitionStatus } from '../../api/types/apiextensions-v1.js'
import { defined } from '../../base/assert.js'
import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { noCompanions } from '../resource/commit.js'
import { sameData } from '../resource/equal.js'
import { keyOf } from '../resource/keys.js'
import { trackWrite } from '../resource/tracking.js'
import { storedText } from '../resource/wire-form.js'
import type { World } from '../resource/world.js'
import { deleteInstances } from './instances.js'

const definitions = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' }
const cleanup = 'customresourcecleanup.apiextensions.k8s.io'
const retryMs = 500
/** Watches of what a definition no longer says end this much later: requests that are under way still find everything. */
const watchesEndAfterMs = 1_000
const encoder = new TextEncoder()

const read = (object: KubeObject): CustomResourceDefinition => object as unknown as CustomResourceDefinition

/** Serves what is defined now, and follows the definitions by Context.spawn. Called when the watch cache is filled. */
export function serveDefinitions(world: World): void {
  const { context, lookup } = world
  const served = new Served(world)
  /** Names of definitions that are still to be seen to. */
  const due = new Set<string>()
  let wake = (): void => {}
  const look = (name: string): void => {
    due.add(name)
    wake()
  }
  context.signal.addEventListener('abort', () => wake(), { once: true })
  for (const object of lookup.list(definitions)) {
    served.take(object)
    look(object.metadata.name)
  }
  lookup.subscribe(definitions, ({ type, object }) => {
    if (type === 'DELETED') served.drop(object.metadata.name)
    else served.take(object)
    // A name that is given back may be what another one waits for.
    const { group } = read(object).spec
    for (const other of lookup.list(definitions)) if (read(other).spec.group === group) look(other.metadata.name)
  })

  context.spawn('custom-resource-definitions', async () => {
    while (!context.signal.aborted) {
      const [name] = due
      if (name === undefined) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
        continue
      }
      due.delete(name)
      try {
        const done = await attend(world, name, served.kindsOf(name))
        if (!done) context.clock.after(retryMs, () => look(name))
      } catch (error) {
        if (!(error instanceof CodedError)) throw error
        context.log.warn('Cannot reconcile a CustomResourceDefinition', { name, message: messageOf(error) })
        due.add(name)
        await sleep(context.clock, retryMs, context.signal).catch(() => {})
      }
    }
  })
}

/** The kinds in the registry by the definition they come from. */
class Served {
  readonly #world: World
  readonly #kinds = new Map<string, readonly Kind[]>()
  readonly #forms = new Map<string, string>()
  /** What clients have seen of a definition, and the kinds by which they may be watching it. */
  readonly #shown = new Map<string, { readonly form: string; readonly kinds: Kind[] }>()

  constructor(world: World) {
    this.#world = world
  }

  kindsOf(name: string): readonly Kind[] {
    return this.#kinds.get(name) ?? []
  }

  take(object: KubeObject): void {
    const { registry, watchCache } = this.#world
    const definition = read(object)
    const { name } = object.metadata
    // Most changes are to the conditions, and change nothing here.
    const form = exactJson([
      object.metadata.uid,
      definition.spec,
      definition.status?.acceptedNames,
      isServed(definition),
      hasCondition(definition, 'Terminating'),
    ])
    if (this.#forms.get(name) === form) return
    this.#remove(name)
    this.#show(name, exactJson([object.metadata.uid, definition.spec, definition.status?.acceptedNames]))
    this.#forms.set(name, form)
    if (!isServed(definition)) return
    const all = customKinds(definition, { schemas: registry.schemas, rulesOf })
    const mine = all.filter(({ kind }) => registry.findResource({ ...kind, resource: kind.plural }) === undefined)
    for (const { kind, served } of mine) if (served) registry.add(kind, compareVersions)
    this.#kinds.set(
      name,
      mine.map(({ kind }) => kind),
    )
    this.#shown.get(name)?.kinds.push(...this.kindsOf(name))
    const [first] = mine
    if (!first?.kind.versions) return
    registry.customVersions.set(first.kind.storage, first.kind.versions)
    // What the watch cache has was read by the old schema.
    watchCache.resource(first.kind).renew()
  }

  drop(name: string): void {
    this.#remove(name)
    this.#show(name, undefined)
  }

  /** Ends the watches of whoever has seen something else, so that they list again (crdHandler.tearDown). */
  #show(name: string, form: string | undefined): void {
    const before = this.#shown.get(name)
    if (before?.form === form) return
    if (form === undefined) this.#shown.delete(name)
    else this.#shown.set(name, { form, kinds: [] })
    const { context, watchCache } = this.#world
    const watched = before?.kinds.map((kind) => ({ kind, resourceCache: watchCache.resource(kind) })) ?? []
    if (watched.length === 0) return
    context.clock.after(watchesEndAfterMs, () => {
      for (const { kind, resourceCache } of watched) resourceCache.retire(kind)
    })
  }

  #remove(name: string): void {
    for (const kind of this.kindsOf(name)) {
      this.#world.registry.remove(kind)
      this.#world.registry.customVersions.delete(kind.storage)
    }
    this.#kinds.delete(name)
    this.#forms.delete(name)
  }
}

const isServed = (definition: CustomResourceDefinition): boolean =>
  hasCondition(definition, 'NamesAccepted') || hasCondition(definition, 'Established')

/** Does what is to be done for a definition; false when there will be more to do. */
async function attend(world: World, name: string, kinds: readonly Kind[]): Promise<boolean> {
  const object = world.lookup.get(definitions, '', name)
  if (!object) return true
  const definition = read(object)
  if (object.metadata.deletionTimestamp) {
    if (!object.metadata.finalizers?.includes(cleanup)) return true
    return finish(world, object, kinds)
  }
  const others = world.lookup.list(definitions).map(read)
  const sameGroup = others.filter(({ spec }) => spec.group === definition.spec.group)
  return write(world, object, { status: definitionStatus(definition, sameGroup, formatTime(world.context.clock.now())) })
}

/** Takes the objects of a definition away and lets it go when there are none; false while some are left. */
async function finish(world: World, object: KubeObject, kinds: readonly Kind[]): Promise<boolean> {
  const [kind] = kinds
  if (kind && !(await deleteInstances(world, kind))) return false
  return write(world, object, { finalizers: object.metadata.finalizers?.filter((name) => name !== cleanup) ?? [] })
}

interface Change {
  readonly status?: CustomResourceDefinitionStatus
  readonly finalizers?: readonly string[]
}

/** Writes a definition as its controllers do; false when somebody else wrote it meanwhile: the next look decides. */
async function write(world: World, old: KubeObject, { status, finalizers }: Change): Promise<boolean> {
  const { registry, watchCache, context, committer } = world
  const kind = defined(
    registry.findKind({ group: definitions.group, version: 'v1', kind: 'CustomResourceDefinition' }),
    'the kind is built in',
  )
  const resourceCache = watchCache.resource(kind)
  const key = keyOf(kind, '', old.metadata.name)
  const next = structuredClone(old)
  if (status) next.status = status
  if (finalizers) next.metadata.finalizers = [...finalizers]
  if (sameData(next, old)) return true
  const object = trackWrite({ registry, kind, subresource: 'status', manager: 'kube-apiserver', now: context.clock.now() }, next, old)
  const { type } = await committer.commit({
    resource: definitions,
    action: 'update',
    resourceCache,
    key,
    expected: Number(old.metadata.resourceVersion),
    value: finalizers?.length === 0 ? undefined : encoder.encode(storedText(object, kind.schema)),
    ...noCompanions,
  })
  return type === 'done' || resourceCache.get(key)?.object.metadata.resourceVersion !== old.metadata.resourceVersion
}
