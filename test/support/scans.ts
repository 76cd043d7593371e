/** Finds work that is quadratic in a list's length without timing it: counts the items that the linear searches of arrays may visit. */
import { familiesOf, firstAccepted } from '../bench/sizes/values.js'
import { collectionValues, dryRun, firstWrite, laterWrites, setUpOf, type Write } from '../bench/sizes/writes.js'
import { createResourceHarness, type ResourceHarness } from './resource-harness.js'

const searches = ['includes', 'indexOf', 'lastIndexOf', 'find', 'findIndex', 'findLast', 'some', 'every', 'filter', 'shift']
/** Shorter lists are tables of the source, such as the values of an enum. */
const countedLengthMin = 100

export const itemCount = 500
/** A linear write searches a list some dozens of times, and a quadratic one once for each item. */
export const scansMax = 150

/** Returns the result of `run`, and how many times it has searched a list of `itemCount` items. */
export async function countScans<T>(run: () => T | Promise<T>): Promise<{ result: T; scans: number }> {
  let visited = 0
  const originals = searches.map((name) => Array.prototype[name])
  for (const [i, name] of searches.entries())
    Array.prototype[name] = function (...args) {
      if (this.length >= countedLengthMin) visited += this.length
      return originals[i].apply(this, args)
    }
  try {
    return { result: await run(), scans: Math.round(visited / itemCount) }
  } finally {
    for (const [i, name] of searches.entries()) Array.prototype[name] = originals[i]
  }
}

async function harnessFor({ sample: { kind } }): Promise<ResourceHarness> {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: kind.plural } })
  await harness.must(201, 'POST', `/api/v1/namespaces/${kind.plural}/serviceaccounts`, { metadata: { name: 'default' } })
  return harness
}

/** Writes `itemCount` items to a field of a stored built-in kind in every way. Returns the writes that search too often. */
export async function quadraticWrites(site): Promise<string[]> {
  let harness = await harnessFor(site.places[0])
  const send = ({ method, url, body, type }: Write) =>
    harness.ask(method, url, body, { headers: { 'content-type': `application/${type}` } })
  const { place, choice: itemAt } = await firstAccepted(site, familiesOf, async (at, items) => {
    for (const write of setUpOf(at)) await send(write)
    return (await send(dryRun(firstWrite(at, collectionValues(at, items, 0).first)))).code < 300
  })
  harness.stop()
  harness = await harnessFor(place)
  for (const write of setUpOf(place)) await send(write)
  const values = collectionValues(place, itemAt, itemCount * (JSON.stringify(itemAt(itemCount)).length + 1))
  const quadratic: string[] = []
  for (const write of [firstWrite(place, values.first), ...laterWrites(place, values)]) {
    const { scans } = await countScans(() => send(write))
    if (scans > scansMax) quadratic.push(`${site.name}: ${write.verb} searches ${scans} times`)
  }
  harness.stop()
  return quadratic
}
