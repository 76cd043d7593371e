/** Applies each Work to its member, reverts changes made there, reports the object's status, and deletes it with the Work. */

import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { setCondition } from '../api/meta/conditions.js'
import { formatTime } from '../api/meta/time.js'
import type { Client } from '../client/client.js'
import { createInformer, type Informer } from '../client/informer.js'
import { keyOf, pathOf } from '../client/resources.js'
import { type ControllerKit, enqueueSelf, type ReconcileResult } from '../controllers/framework/controller.js'
import { removeFinalizer } from '../controllers/framework/finalizers.js'
import { type Connect, type Connection, Connections } from './connections.js'
import { healthOf } from './interpreter.js'
import { fieldManager, keepResourcesAnnotation, managedLabel, memberOf, ownerAnnotation, workFinalizer } from './names.js'
import { clusterIdOf, ensureNamespace, ignoreNotFound, isMissing, isReady, onAnyChange, writeStatus } from './objects.js'
import { type Manifest, type Work, works } from './resources.js'
import { manifestOf, resourceOf, workNameOf } from './work-keys.js'

const retryMs = 5000

export class ExecutionController {
  readonly #kit: ControllerKit
  readonly #connections: Connections
  readonly #works: Informer<Work>
  /** The resources that are watched over each connection. */
  readonly #watched = new WeakMap<Connection, Set<string>>()
  /** The versions of each Work and its object after the last apply, so that an apply's own event does not cause another. */
  readonly #applied = new Map<string, string>()
  #hubId: string | undefined

  constructor(kit: ControllerKit, connect: Connect) {
    this.#kit = kit
    this.#works = kit.watch(works, { indexes: { member: (work) => [memberOf(work)] } })
    this.#works.addHandler(enqueueSelf(kit.queue))
    this.#connections = new Connections(kit, connect, (cluster) => {
      // Watches to a member that fell silent would never end.
      if (!isReady(cluster)) this.#connections.close(cluster.metadata.name)
      for (const work of this.#works.cache.byIndex('member', cluster.metadata.name)) kit.queue.add(keyOf(work))
    })
  }

  async reconcile(key: string): Promise<ReconcileResult | undefined> {
    const work = this.#works.cache.get(key)
    if (!work) {
      this.#applied.delete(key)
      return undefined
    }
    const cluster = this.#connections.clusters.cache.get(memberOf(work))
    const isDeleted = work.metadata.deletionTimestamp !== undefined
    const isAbandoned =
      !cluster || (cluster.metadata.deletionTimestamp && cluster.metadata.annotations?.[keepResourcesAnnotation] === 'true')
    if (isDeleted && isAbandoned) {
      await removeFinalizer(this.#kit, works, work, workFinalizer)
      return undefined
    }
    if (!cluster || !isReady(cluster)) {
      await this.#report(work, 'ClusterNotReady', 'The member is not ready')
      return undefined
    }
    this.#hubId ??= await clusterIdOf(this.#kit.client)
    const owner = `${this.#hubId}/${cluster.metadata.name}`
    let own: Manifest | undefined
    try {
      const connection = this.#connections.to(cluster)
      const { name, namespace = '' } = manifestOf(work).metadata
      const live = await connection.client.get(resourceOf(work), name, { namespace }).catch(ignoreNotFound)
      if (live?.metadata.annotations?.[ownerAnnotation] === owner) own = live
      if (!isDeleted) own = await this.#sync(connection, work, live, owner)
      else if (own) await withdraw(connection.client, work, own)
    } catch (error) {
      await this.#report(work, codeOf(error) === 'Conflict' ? 'Conflict' : 'AppliedFailed', messageOf(error).slice(0, 1024), own)
      return { requeueAfterMs: retryMs }
    }
    if (isDeleted) await removeFinalizer(this.#kit, works, work, workFinalizer)
    else await this.#report(work, 'AppliedSuccessful', 'The manifest is applied', own)
    return undefined
  }

  async #sync(connection: Connection, work: Work, live: Manifest | undefined, owner: string): Promise<Manifest> {
    const versionOf = ({ metadata }: Manifest): string => `${work.metadata.uid} ${work.metadata.generation} ${metadata.resourceVersion}`
    if (live) checkOwner(work, live, owner)
    const isCurrent = live && this.#applied.get(keyOf(work)) === versionOf(live)
    const object = isCurrent ? live : await apply(connection.client, work, live, owner)
    this.#applied.set(keyOf(work), versionOf(object))
    this.#watch(connection, work)
    return object
  }

  #watch(connection: Connection, work: Work): void {
    const { context, queue } = this.#kit
    const resource = resourceOf(work)
    const watched = this.#watched.get(connection) ?? new Set()
    if (watched.has(pathOf(resource))) return
    this.#watched.set(connection, watched.add(pathOf(resource)))
    const select = { labelSelector: `${managedLabel}=true`, metadataOnly: true }
    const informer = createInformer(context, connection.client, resource, { select, signal: connection.signal, isRemote: true })
    const { apiVersion, kind } = manifestOf(work)
    informer.addHandler(
      onAnyChange(({ metadata }) => queue.add(`${work.metadata.namespace}/${workNameOf({ apiVersion, kind, metadata })}`)),
    )
    context.spawn(`watch ${resource.resource} of ${memberOf(work)}`, () => informer.run())
    // An object that was deleted before the first list causes no event.
    void informer.synced().then(() => {
      for (const one of this.#works.cache.byIndex('member', memberOf(work))) if (manifestOf(one).kind === kind) queue.add(keyOf(one))
    })
  }

  #report(work: Work, reason: string, message: string, object?: Manifest): Promise<void> {
    const status = reason === 'AppliedSuccessful' ? 'True' : 'False'
    const applied = { type: 'Applied', status, reason, message, observedGeneration: work.metadata.generation ?? 0 }
    return writeStatus(this.#kit.client, works, work, {
      conditions: setCondition(work.status?.conditions, applied, formatTime(this.#kit.now())),
      manifestStatuses: object ? [{ status: object.status, health: healthOf(object) }] : [],
    })
  }
}

/** Another hub's object is never taken, since two hubs would overwrite each other without end. */
function checkOwner(work: Work, live: Manifest, owner: string): void {
  const current = live.metadata.annotations?.[ownerAnnotation]
  if (current === owner || (!current && work.spec.conflictResolution === 'Overwrite')) return
  const advice = current
    ? `It was propagated by another hub or under another member name; remove its annotation ${ownerAnnotation} to release it.`
    : 'Set conflictResolution: Overwrite to take it over.'
  throw new CodedError('Conflict', `${live.kind} ${keyOf(live)} already exists in the member. ${advice}`)
}

async function apply(client: Client, work: Work, live: Manifest | undefined, owner: string): Promise<Manifest> {
  const manifest = manifestOf(work)
  const { namespace = '', labels, annotations } = manifest.metadata
  if (!live) await ensureNamespace(client, namespace)
  // Either one fails the apply if the member has created its own object since the read. A creation ignores the resourceVersion.
  const precondition = live ? { uid: live.metadata.uid ?? '' } : { resourceVersion: '1' }
  const marks = { labels: { ...labels, [managedLabel]: 'true' }, annotations: { ...annotations, [ownerAnnotation]: owner } }
  const object = { ...manifest, metadata: { ...manifest.metadata, ...marks, ...precondition } }
  return client.apply(resourceOf(work), object, { fieldManager, force: true }).catch((error: unknown) => {
    throw isMissing(error) ? new Error(`The member does not serve ${manifest.kind} in ${manifest.apiVersion}: ${messageOf(error)}`) : error
  })
}

/** Deletes the member's object, or hands it over to the member. */
async function withdraw(client: Client, work: Work, { metadata: { name, namespace = '', uid = '' } }: Manifest): Promise<void> {
  const unmarked = { metadata: { uid, labels: { [managedLabel]: null }, annotations: { [ownerAnnotation]: null } } }
  const request = work.spec.preserveResourcesOnDeletion
    ? client.patch(resourceOf(work), name, 'merge', unmarked, { namespace })
    : client.delete(resourceOf(work), name, { namespace, preconditions: { uid }, propagationPolicy: 'Background' })
  await request.catch(ignoreNotFound)
}
