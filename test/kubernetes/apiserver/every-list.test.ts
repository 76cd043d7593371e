/** No write is quadratic in the length of a list or map, for every such field of the stored built-in kinds. */
import t from 'tap'
import { sitesOf, sweptSamples } from '../../bench/sizes/sites.js'
import { isStored } from '../../oracle/seeded/samples.js'
import { quadraticWrites } from '../../support/scans.js'

t.setTimeout(600_000)

const samples = sweptSamples().filter((sample) => isStored(sample) && !sample.kind.versions)
const fieldsSeen = new Set<string>()
for (const site of sitesOf(samples)) {
  if ((site.form !== 'list' && site.form !== 'map') || fieldsSeen.has(site.field)) continue
  fieldsSeen.add(site.field)
  t.strictSame(await quadraticWrites(site), [], site.name)
}
