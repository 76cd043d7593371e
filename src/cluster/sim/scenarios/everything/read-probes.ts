/**
 * Reads after the faults. Under faults any read may fail and any watch may end, so only now can a run require that a read succeeds, that
 * a refusal has its reason, and that a watch lasts as long as it was asked to.
 */
import { sleep } from '../../../../base/clock.js'
import { messageOf } from '../../../../base/errors.js'
import type { Random } from '../../../../base/random.js'
import { clientOf } from '../../../../faults/fault-target.js'
import { ApiError } from '../../../../kubernetes/api/meta/status.js'
import * as api from '../../../../kubernetes/client/resources.js'
import { isExpired, isNotFound } from '../../../../kubernetes/client/status-error.js'
import type { Transport } from '../../../../kubernetes/client/transport.js'
import { decodeWatch } from '../../../../kubernetes/client/watch-stream.js'
import type { CommitLog } from './commit-log.js'
import { checkedList, type Listing } from './lists.js'
import { mustSucceed, type Probe, untilServersAreCurrent } from './probes.js'
import type { Run } from './run.js'
import { usualCompactionMs } from './shape.js'
import { describeView, drawView, isCustom, nextEvent, type View, versionOf } from './views.js'

const watchMs = 3_000
const configMapsPath = api.pathOf(api.configMaps, 'default')

interface Prober extends Run {
  readonly random: Random
  transport(): Transport
  /** Checks the initial events of a watch. Resolves with undefined if they do not arrive. */
  watchList(view: View): Promise<unknown>
}

export async function probeReads(prober: Prober): Promise<void> {
  await untilServersAreCurrent(prober)
  // The probes that wait for seconds would cost too much with controllers and nodes.
  const isCheap = prober.shape.slice?.controllers.length === 0
  const lists = Array.from({ length: isCheap ? 16 : 4 }, () => pastList(prober))
  const states = Array.from({ length: isCheap ? 6 : 1 }, () => initialState(prober))
  const slow = isCheap ? [...refusedReads(prober), () => expiredPage(prober)] : []
  // It needs the latest revision to stay its own.
  if (isCheap) await mustSucceed(prober, 'WatchMatchesStore', () => sharedRevision(prober))
  await Promise.all([
    ...[...lists, ...states, ...slow].map((probe) => mustSucceed(prober, 'ListMatchesStore', probe)),
    isCheap && mustSucceed(prober, 'WatchMatchesStore', () => wholeWatches(prober)),
  ])
}

/** The API servers record a compaction before they start it. */
function compactedRevision(log: CommitLog): number {
  const mark = log.keys.findLast(({ item }) => item.key === '/troupe/compaction')
  return mark ? (JSON.parse(new TextDecoder().decode(mark.item.value)) as { compacted: number }).compacted : 0
}

/** A list at any revision succeeds unless the store is compacted, also if the watch cache no longer reaches back to it. */
function pastList(prober: Prober): Probe {
  const { sim, log, shape, random } = prober
  const view = drawView(log, random, { hasCustom: true, changesMax: log.objects.length })
  const revision = random.pick([...log.changesOf(view.resource.kind, 0), log]).revision
  const options = { limit: random.pick([0, 1, 2, 3]) }
  // With a limit, a resourceVersion is exact by default.
  const match: Listing['consistency'] = options.limit > 0 && random.chance(0.5) ? {} : { resourceVersionMatch: 'Exact' }
  const consistency = { resourceVersion: String(revision), ...match }
  const connect = () => clientOf({ clock: sim.context.clock, transport: prober.transport() })
  return () =>
    checkedList(prober, { view, consistency, options, connect, pauseMs: () => 0 }).then(
      () => undefined,
      (error: unknown) => {
        const isCompacted = isExpired(error) && (shape.rewind !== 'none' || revision < compactedRevision(log))
        const isDeleted = isNotFound(error) && isCustom(view.resource)
        return isCompacted || isDeleted ? undefined : `${describeView(view)} at revision ${revision}: ${messageOf(error)}`
      },
    )
}

function initialState({ log, random, watchList }: Prober): Probe {
  const view = drawView(log, random, { hasCustom: true, changesMax: log.objects.length })
  const isServed = (): boolean =>
    !isCustom(view.resource) ||
    log.objectsAt('CustomResourceDefinition', log.revision).some(({ metadata }) => metadata.name.endsWith(`.${view.resource.group}`))
  return async () => ((await watchList(view)) || !isServed() ? undefined : `a watch of ${describeView(view)} has no initial state`)
}

/**
 * A write through the store's own API can give two objects one revision. A watch of both must not resume from it, because its client may
 * have seen only the first. So no list may end at it either.
 */
async function sharedRevision({ sim, components }: Prober): Promise<string | undefined> {
  const namespace = `shared-${sim.context.ids.suffix()}`
  const put = (name: string) => {
    const object = { metadata: { name, namespace, uid: name, labels: { name } }, apiVersion: 'v1', kind: 'Secret' }
    return { type: 'put', key: `/registry/secrets/${namespace}/${name}`, value: new TextEncoder().encode(JSON.stringify(object)) } as const
  }
  const store = components.createStoreClient(sim.context, sim.replicas)
  const { revision } = await store.txn({ compare: [], success: [put('a'), put('b')], failure: [] })
  const { items, resourceVersion } = await sim.client.list(api.secrets, { namespace })
  const resume = async (from: unknown, select: object): Promise<string> => {
    try {
      for await (const _ of await sim.client.watch(api.secrets, { namespace, resourceVersion: String(from), timeoutSeconds: 1, ...select }))
        return 'an event'
      return 'nothing'
    } catch (error) {
      return isExpired(error) ? 'expired' : messageOf(error)
    }
  }
  const selections = [{}, { labelSelector: 'name=a' }, { fieldSelector: 'metadata.name=a' }]
  const results = await Promise.all([...selections.map((select) => resume(revision, select)), resume(resourceVersion, {})])
  const seen = [...items.map(({ metadata }) => Number(metadata.resourceVersion) - revision), ...results].join()
  return seen === '0,0,expired,nothing,nothing,nothing' ? undefined : `two objects of one revision, and their watches, gave ${seen}`
}

function refusedReads({ log, shape, transport }: Prober): Probe[] {
  const future = `resourceVersion=${log.revision + 1_000}`
  const compacts = shape.settings.apiServer?.compactionMs !== usualCompactionMs
  const token = btoa(JSON.stringify({ v: 'meta.k8s.io/v1', rv: log.revision, start: 'a' })).replace(/=/g, '')
  const codes = {
    [`?${future}`]: 504,
    [`?${future}&resourceVersionMatch=Exact`]: 504,
    [`/a?${future}`]: 504,
    [`?${future}&watch=1&sendInitialEvents=1&resourceVersionMatch=NotOlderThan`]: 504,
    [`?continue=${token}&resourceVersion=${log.revision}`]: 400,
    ...(compacts && { '?resourceVersion=2&resourceVersionMatch=Exact': 410 }),
    '/absent?resourceVersion=0': 404,
  }
  return Object.entries(codes).map(([rest, code]) => async () => {
    const { status } = await transport().request({ method: 'GET', path: configMapsPath + rest })
    return status === code ? undefined : `${configMapsPath}${rest} got ${status} instead of ${code}`
  })
}

/** If a list is compacted between its pages, the refusal has a token with which it continues in the latest state. */
async function expiredPage({ sim: { client, context }, transport }: Prober): Promise<string | undefined> {
  const namesIn = (...pages: { items: api.ApiObject[] }[]): string => pages.flatMap(({ items }) => items.map(api.keyOf)).join()
  const { body } = await transport().request({ method: 'GET', path: `${api.pathOf(api.namespaces)}?limit=1` })
  const first: { items: api.ApiObject[]; metadata: { continue: string; remainingItemCount: number } } = JSON.parse(
    new TextDecoder().decode(body),
  )
  await sleep(context.clock, watchMs)
  const rest = await client.list(api.namespaces, { continue: first.metadata.continue }).catch((error: unknown) => {
    const token = error instanceof ApiError && error.status.metadata?.continue
    return token ? client.list(api.namespaces, { continue: token }) : Promise.reject(error)
  })
  if (rest.items.length !== first.metadata.remainingItemCount) return `a page says that ${first.metadata.remainingItemCount} items remain`
  return namesIn(first, rest) === namesIn(await client.list(api.namespaces)) ? undefined : `a continued list has ${namesIn(first, rest)}`
}

/** Opens a watch in each way, and changes their object. Each must deliver every event, and end at its timeout. */
async function wholeWatches(prober: Prober): Promise<string | undefined> {
  const { sim, log, random } = prober
  const { client, context } = sim
  const name = `probe-${context.ids.suffix()}`
  const options = { namespace: 'default' }
  const created = await client.create(
    api.configMaps,
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, labels: { [name]: '1' } } },
    options,
  )
  const { resourceVersion = '' } = created.metadata
  const listed = { resourceVersionMatch: 'NotOlderThan' }
  const starts: readonly [hasState: boolean, query: Record<string, string>][] = [
    [true, {}],
    [true, { resourceVersion: '0' }],
    [true, { ...listed, resourceVersion, sendInitialEvents: '1' }],
    [false, { ...listed, sendInitialEvents: '0' }],
    [false, { resourceVersion }],
  ]
  const open = async ([hasState, start]: (typeof starts)[number], hasBookmarks: boolean): Promise<() => Promise<string | undefined>> => {
    const byName = random.chance(0.5)
    const matches: View['matches'] = ({ metadata }) => (byName ? metadata.name === name : name in (metadata.labels ?? {}))
    const query = { ...start, timeoutSeconds: String(watchMs / 1000), allowWatchBookmarks: String(hasBookmarks) }
    const place = byName ? `/api/v1/watch/namespaces/default/configmaps/${name}?` : `${configMapsPath}?watch=1&labelSelector=${name}&`
    const path = `${place}${new URLSearchParams(query)}`
    const transport = prober.transport()
    // After this read, the server's cache has the object.
    await transport.request({ method: 'GET', path: `${configMapsPath}/${name}` })
    const reading = readWatch(prober, (await transport.open({ method: 'GET', path })).chunks).catch(messageOf)
    return async () => {
      const seen = await reading
      const wanted = hasState ? [`ADDED ${versionOf(created)}`] : []
      if (hasBookmarks && hasState) wanted.push('end of the state')
      const view = { resource: api.configMaps, select: {}, matches }
      for (let next = nextEvent(log, view, Number(resourceVersion)); next; next = nextEvent(log, view, next.revision))
        wanted.push(next.text)
      const text = [...wanted, ...(hasBookmarks ? ['a bookmark'] : []), `the end after ${watchMs / 1000} s`].join(', ')
      return seen === text ? undefined : `${path} delivered ${seen}, instead of ${text}`
    }
  }
  const checks = await Promise.all(starts.flatMap((start) => [open(start, true), open(start, false)]))
  for (const value of ['2', null, '3'])
    await client.patch(api.configMaps, name, 'merge', { metadata: { labels: { [name]: value } } }, options)
  await client.delete(api.configMaps, name, options)
  return (await Promise.all(checks.map((check) => check()))).find(Boolean)
}

/** Describes all that a watch delivers. */
async function readWatch({ sim }: Run, chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const began = sim.context.clock.monotonic()
  const texts: string[] = []
  for await (const { type, object } of decodeWatch(chunks)) {
    const isEnd = object.metadata.annotations?.['k8s.io/initial-events-end']
    texts.push(type === 'BOOKMARK' ? (isEnd ? 'end of the state' : 'a bookmark') : `${type} ${versionOf(object)}`)
  }
  return [...texts, `the end after ${Math.round((sim.context.clock.monotonic() - began) / 1000)} s`].join(', ')
}
