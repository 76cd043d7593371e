/** Times the rows of the wide benchmark, and reports them from the worst ratio to the best. */
import { report, reportBesidePeer, reportRatio } from '../report.js'

/** The first sample is cold, as a user's first command is. The second is warm, and is the base of the growth. */
const factors = [1, 1, 10]

/** Returns the three times of a row. Each sample has its own namespace. */
export async function timesOf({ name, size, prepare }, side): Promise<number[]> {
  const times = []
  for (const [i, factor] of factors.entries()) {
    const namespace = `${name}-${i}`
    const create = () => side.request('POST', '/api/v1/namespaces', { metadata: { name: namespace } })
    await side.until(`/api/v1/namespaces/${namespace}/serviceaccounts`, 1, () => true, create)
    const work = await prepare(side, size * factor, namespace)
    await side.quiet()
    const startedAt = performance.now()
    await work()
    times.push(performance.now() - startedAt)
  }
  return times
}

/** `names` are the benchmark's arguments. Without any, all rows run. */
export const chosen = (rows, names: readonly string[]) => rows.filter(({ name }) => names.length === 0 || names.includes(name))

/** Each result has its `row`, and the times `ours` and, if there is a peer, `theirs`. */
export function reportRows(bench: string, results): void {
  const ratiosOf = ({ ours, theirs }) => (theirs ? [ours[0] / theirs[0], ours[2] / theirs[2]] : [])
  const worstOf = (result) => Math.max(0, ...ratiosOf(result))
  for (const { row, ours, theirs } of results.toSorted((a, b) => worstOf(b) - worstOf(a))) {
    const whatOf = (factor: number) => `${row.size * factor} ${row.what} (${row.through})`
    for (const i of [0, 2]) reportBesidePeer({ bench, what: whatOf(factors[i]) }, [ours[i]], theirs ? [theirs[i]] : [])
    reportRatio(bench, `${whatOf(10)}: time of one / that among ${row.size}`, ours[2] / ours[1] / 10)
  }
  const ratios = results.flatMap(ratiosOf)
  if (ratios.length > 0) report({ bench, what: "all rows: Troupe's time / upstream's", unit: 'ratio' }, ratios)
}
