/** Reads all pages of a list, and compares them with the commit log. */
import { sleep } from '../../../../base/clock.js'
import type { Client, ListOptions, ListResult } from '../../../../kubernetes/client/client.js'
import { type ApiObject, keyOf } from '../../../../kubernetes/client/resources.js'
import type { CommitLog } from './commit-log.js'
import type { Run } from './run.js'
import { contentDifference, describeView, differenceAt, type View } from './views.js'

export interface Listing {
  readonly view: View
  readonly consistency: Pick<ListOptions, 'resourceVersion' | 'resourceVersionMatch'>
  readonly options: Pick<ListOptions, 'metadataOnly' | 'signal'> & { readonly limit: number }
  /** Each page may come from another server. */
  connect(): Client
  pauseMs(): number
}

type Page = ListResult<ApiObject>

/** Fails the run if the list is wrong, and rejects if a request fails. */
export async function checkedList({ sim, log, fail }: Run, listing: Listing): Promise<{ revision: number; items: ApiObject[] }> {
  const { view, consistency, connect, pauseMs } = listing
  const { restores, revision: latest } = log
  const common = { ...view.select, ...listing.options, timeoutMs: 5_000 }
  let page = await connect().list(view.resource, { ...common, ...consistency })
  const pages = [page]
  while (page.continue) {
    await sleep(sim.context.clock, pauseMs(), common.signal)
    page = await connect().list(view.resource, { ...common, continue: page.continue })
    pages.push(page)
  }
  // A list during a restore from a backup may contain changes that the restore discarded.
  const problem = log.restores === restores && problemOf(log, listing, pages, latest)
  const message = `the list with ${JSON.stringify(consistency)}, sent at revision ${latest}, ${problem}`
  if (problem) fail({ invariant: 'ListMatchesStore', objects: [describeView(view)], message })
  return { revision: Number(page.resourceVersion), items: pages.flatMap(({ items }) => items) }
}

function problemOf(log: CommitLog, { view, consistency, options: { limit } }: Listing, pages: Page[], latest: number): string | undefined {
  const { resourceVersion, resourceVersionMatch = limit > 0 && Number(resourceVersion) > 0 && 'Exact' } = consistency
  const revision = Number(pages[0]?.resourceVersion)
  const oldest = resourceVersion === undefined ? latest : Number(resourceVersion)
  if (resourceVersionMatch === 'Exact' ? revision !== oldest : revision < oldest || revision > log.revision)
    return `is at revision ${revision}`
  if (pages.some((page) => Number(page.resourceVersion) !== revision)) return 'has pages of different revisions'
  const items = pages.flatMap((page) => page.items)
  const keys = items.map(keyOf)
  if (keys.some((key, i) => key < (keys[i - 1] ?? ''))) return 'is not sorted'
  const stored = new Map(log.objectsAt(view.resource.kind, revision).map((object) => [keyOf(object), object]))
  const otherContent = (item: ApiObject): string | undefined => {
    const object = stored.get(keyOf(item))
    return object && contentDifference(view, item, object)
  }
  return differenceAt(log, view, revision, items) ?? items.map(otherContent).find(Boolean)
}
