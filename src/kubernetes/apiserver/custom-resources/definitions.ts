/**
 * The CRD controllers: register each CRD's kinds while its names are accepted, maintain its status and run its finalizer. Registration
 * happens in the watch cache's event handler, so a client that sees a CRD as Established finds its kinds served.
 *
 * src/kubernetes/api/custom builds the kinds, and instances.ts deletes the objects of a deleted CRD.
 */

import { defined } from '../../../base/assert.js'
import { asTimer, type Timer } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { ruleValidator } from '../../api/cel/rules.js'
import { exactJson } from '../../api/codec/exact-json.js'
import { customKinds } from '../../api/custom/kinds.js'
import { definitionStatus, hasCondition } from '../../api/custom/status.js'
import type { Kind } from '../../api/kind.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import { compareVersions } from '../../api/registry.js'
import type { CustomResourceDefinition, CustomResourceDefinitionStatus } from '../../api/types/apiextensions-v1.js'
import { noCompanions } from '../resource/commit.js'
import { sameData } from '../resource/equal.js'
import { internalCall } from '../resource/internal-call.js'
import { keyOf } from '../resource/keys.js'
import type { RequestScope } from '../resource/request-scope.js'
import { trackWrite } from '../resource/tracking.js'
import { storedText } from '../resource/wire-form.js'
import { deleteInstances } from './instances.js'
import { definitions, followOutlines } from './outlines.js'

const cleanup = 'customresourcecleanup.apiextensions.k8s.io'
const retryMs = 500
/** Watches on an outdated CRD end after this delay, so that requests in flight can finish. */
const watchesEndAfterMs = 1_000
const encoder = new TextEncoder()

const read = (object: KubeObject): CustomResourceDefinition => object as CustomResourceDefinition & KubeObject

/** Registers the existing CRDs and spawns the controller. Call it after the watch cache has synced. */
export function serveDefinitions(scope: RequestScope): void {
  const { context, lookup } = scope
  const served = new RegisteredKinds(scope)
  const outlines = followOutlines(lookup)
  const inGroup = (group: string): CustomResourceDefinition[] => outlines().filter(({ spec }) => spec.group === group)
  /** The work queue of CRD names. */
  const queue = new Set<string>()
  let wake = (): void => {}
  const enqueue = (name: string): void => {
    queue.add(name)
    wake()
  }
  context.signal.addEventListener('abort', () => wake(), { once: true })
  for (const object of lookup.list(definitions)) {
    served.take(object)
    enqueue(object.metadata.name)
  }
  lookup.subscribe(definitions, ({ type, object }) => {
    if (type === 'DELETED') served.drop(object.metadata.name)
    else served.take(object)
    enqueue(object.metadata.name)
    // Another CRD in the group may be waiting for a name that this one released.
    for (const other of inGroup(read(object).spec.group)) if (!hasCondition(other, 'NamesAccepted')) enqueue(other.metadata.name ?? '')
  })

  const retries = new Map<string, Timer>()
  const isHeld = (): boolean => context.resets.state.phase === 'held'
  context.resets.onPhase(() => {
    for (const name of retries.keys()) queue.add(name)
    wake()
  }, context.signal)
  const describe = (name: string): string => `reconciling CustomResourceDefinition ${name}`
  context.activity.declare(() => [...queue].map((name) => ({ kind: 'work', what: describe(name) })), context.signal)

  context.spawn('custom-resource-definitions', async () => {
    while (!context.signal.aborted) {
      const [name] = queue
      if (name === undefined || isHeld()) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
        continue
      }
      queue.delete(name)
      retries.get(name)?.cancel()
      retries.delete(name)
      const isDone = reconcile(scope, name, served.kindsOf(name), inGroup).catch((error: unknown) => {
        if (!(error instanceof CodedError || error instanceof ApiError)) throw error
        if (!isHeld()) context.log.warn('Cannot reconcile a CustomResourceDefinition', { name, message: messageOf(error) })
        return false
      })
      context.activity.during({ kind: 'work', what: describe(name) }, isDone, context.signal)
      if (!(await isDone))
        retries.set(
          name,
          context.clock.after(retryMs, () => enqueue(name), asTimer(describe(name))),
        )
    }
  })
}

/** Tracks the registered kinds of each CRD. */
class RegisteredKinds {
  readonly #scope: RequestScope
  readonly #kinds = new Map<string, readonly Kind[]>()
  readonly #forms = new Map<string, string>()
  /** Each CRD's last published definition, and the Kind objects that open watches may be using. */
  readonly #shown = new Map<string, { readonly form: string; readonly kinds: Kind[] }>()

  constructor(scope: RequestScope) {
    this.#scope = scope
  }

  kindsOf(name: string): readonly Kind[] {
    return this.#kinds.get(name) ?? []
  }

  take(object: KubeObject): void {
    const { registry, watchCache } = this.#scope
    const definition = read(object)
    const { name } = object.metadata
    // Most updates change only conditions and need no new registration.
    const shown = exactJson([object.metadata.uid, definition.spec, definition.status?.acceptedNames])
    const form = `${isServed(definition)} ${hasCondition(definition, 'Terminating')} ${shown}`
    if (this.#forms.get(name) === form) return
    this.#remove(name)
    this.#show(name, shown)
    this.#forms.set(name, form)
    if (!isServed(definition)) return
    const all = customKinds(definition, {
      schemas: registry.schemas,
      rulesOf: (schema) => ruleValidator(schema, registry.kubernetesVersion),
    })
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
    // The cached objects were decoded with the old schema.
    watchCache.resource(first.kind).renew()
  }

  drop(name: string): void {
    this.#remove(name)
    this.#show(name, undefined)
  }

  /** If the definition changed, ends the watches that use the old one, so that clients relist (crdHandler.tearDown). */
  #show(name: string, form: string | undefined): void {
    const before = this.#shown.get(name)
    if (before?.form === form) return
    if (form === undefined) this.#shown.delete(name)
    else this.#shown.set(name, { form, kinds: [] })
    const { context, watchCache } = this.#scope
    const watched = before?.kinds.map((kind) => ({ kind, resourceCache: watchCache.resource(kind) })) ?? []
    if (watched.length === 0) return
    context.clock.after(watchesEndAfterMs, () => {
      for (const { kind, resourceCache } of watched) resourceCache.retire(kind)
    })
  }

  #remove(name: string): void {
    for (const kind of this.kindsOf(name)) {
      this.#scope.registry.remove(kind)
      this.#scope.registry.customVersions.delete(kind.storage)
    }
    this.#kinds.delete(name)
    this.#forms.delete(name)
  }
}

const isServed = (definition: CustomResourceDefinition): boolean =>
  hasCondition(definition, 'NamesAccepted') || hasCondition(definition, 'Established')

/** Validation requires a structural schema unless the CRD preserves unknown fields, or its previous schema was not structural. */
const isValidatedAsStructural = ({ spec, status }: CustomResourceDefinition): boolean =>
  !spec.preserveUnknownFields && !status?.conditions?.some(({ type }) => type === 'NonStructuralSchema')

/** Reconciles one CRD. Returns false if it must be retried. */
async function reconcile(
  scope: RequestScope,
  name: string,
  kinds: readonly Kind[],
  inGroup: (group: string) => readonly CustomResourceDefinition[],
): Promise<boolean> {
  const object = scope.lookup.get(definitions, '', name)
  if (!object) return true
  const definition = read(object)
  if (object.metadata.deletionTimestamp) {
    if (!object.metadata.finalizers?.includes(cleanup)) return true
    return finalize(scope, object, kinds)
  }
  const sameGroup = inGroup(definition.spec.group)
  const status = definitionStatus(definition, sameGroup, formatTime(scope.context.clock.now()), isValidatedAsStructural(definition))
  return write(scope, object, { status })
}

/** Deletes the CRD's objects, then removes its cleanup finalizer. Returns false while objects remain. */
async function finalize(scope: RequestScope, object: KubeObject, kinds: readonly Kind[]): Promise<boolean> {
  const [kind] = kinds
  if (kind && !(await deleteInstances(scope, kind))) return false
  return write(scope, object, { finalizers: object.metadata.finalizers?.filter((name) => name !== cleanup) ?? [] })
}

interface Change {
  readonly status?: CustomResourceDefinitionStatus
  readonly finalizers?: readonly string[]
}

/** Writes a CRD's status or finalizers. Returns false on a conflict that the cache has not seen yet. */
async function write(scope: RequestScope, old: KubeObject, { status, finalizers }: Change): Promise<boolean> {
  const { registry, watchCache, context, committer } = scope
  const kind = defined(
    registry.findKind({ group: definitions.group, version: 'v1', kind: 'CustomResourceDefinition' }),
    'the kind is built in',
  )
  const resourceCache = watchCache.resource(kind)
  const key = keyOf(kind, '', old.metadata.name)
  const next: KubeObject = { ...old, metadata: { ...old.metadata } }
  if (status) next.status = status
  if (finalizers) next.metadata.finalizers = [...finalizers]
  if (sameData(next, old)) return true
  const object = trackWrite({ registry, kind, subresource: 'status', manager: 'kube-apiserver', now: context.clock.now() }, next, old)
  const call = internalCall(context, { type: 'resource', verb: 'update', kind, namespace: '', name: old.metadata.name, rest: '' })
  const { type } = await committer.commit({
    change: { call, kind, old, object },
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
