/** Runs the informer that controllers use, and compares its cache, its index and its notifications with the commit log. */

import { type ApiObject, configMaps, keyOf, pods, type ResourceType } from '../../../../kubernetes/client/resources.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'
import { describeView, differenceAt, drawView, type View } from './views.js'

const invariant: CommitLogInvariant = 'InformerMatchesStore'
const checkEveryMs = 250

/** Starts two informers. Returns a function that waits until they have caught up, and then stops them. */
export function startInformers(run: Run): () => Promise<unknown> {
  const random = run.sim.context.random.fork('informers')
  const whole: View = { resource: random.pick<ResourceType>([pods, configMaps]), select: {}, matches: () => true }
  const finishers = [whole, drawView(run.log, random)].map((view) => startInformer(run, view))
  return () => Promise.all(finishers.map((finish) => finish()))
}

function startInformer({ sim, log, components, fail }: Run, view: View): () => Promise<void> {
  const { context, client } = sim
  const random = context.random.fork(`informer/${describeView(view)}`)
  const stopped = new AbortController()
  // The index key is the parity of the resourceVersion, so that about half of the updates move an object to the other bucket.
  const bucketOf = ({ metadata }: ApiObject): string => String(Number(metadata.resourceVersion) % 2)
  const options = {
    select: view.select,
    signal: stopped.signal,
    isRemote: true,
    indexes: { bucket: (object: ApiObject) => [bucketOf(object)] },
  }
  const informer = components.createInformer(context, client, view.resource, options)
  const report = (message: string): void => fail({ invariant, objects: [describeView(view)], message })

  /** The objects according to the calls that the handler has received. */
  const notified = new Map<string, ApiObject>()
  const notify = (what: string, object: ApiObject, old: ApiObject | undefined): void => {
    const known = notified.get(keyOf(object))
    const fits =
      known?.metadata.uid === old?.metadata.uid && (what !== 'update' || (known === old && old?.metadata.uid === object.metadata.uid))
    if (!fits) report(`the handler's ${what} of ${keyOf(object)} does not follow from its earlier calls`)
    if (what === 'delete') notified.delete(keyOf(object))
    else notified.set(keyOf(object), object)
  }
  informer.addHandler({
    add: (object) => notify('add', object, undefined),
    update: (old, object) => notify('update', object, old),
    delete: (object) => notify('delete', object, object),
  })

  const problemAt = (revision: number): string | undefined => {
    const indexed = ['0', '1'].flatMap((bucket) => informer.cache.byIndex('bucket', bucket))
    const copies = { cache: informer.cache.list(), handler: [...notified.values()], index: indexed }
    return Object.entries(copies).flatMap(
      ([name, objects]) => differenceAt(log, view, revision, objects)?.replace(/^/, `the ${name} `) ?? [],
    )[0]
  }
  /**
   * `listsBeforeRestore` counts the lists that began before the store's latest restore from a backup. Such a list may contain changes that
   * the restore has discarded, so the informer is not checked until it has a newer list.
   */
  let restores = 0
  let listsBeforeRestore = 0
  const timer = context.clock.every(checkEveryMs, () => {
    const { resourceVersion, listSeen, listsAsked } = informer.progress()
    if (log.restores !== restores) [restores, listsBeforeRestore] = [log.restores, listsAsked]
    const problem = listSeen > listsBeforeRestore && problemAt(Number(resourceVersion))
    if (problem) report(problem)
    if (random.chance(0.02)) informer.refresh()
  })
  context.spawn('informer', () => informer.run())

  return async () => {
    timer.cancel()
    await sim.until(`the informer of ${describeView(view)} has caught up`, async () => {
      const problem = problemAt(log.revision)
      if (problem) throw new Error(problem)
      return true
    })
    stopped.abort()
  }
}
