/** The faults of the ptrace tracer are marked as experimental wherever a user chooses a fault. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { faultCatalog, faultTypes } from '../../src/faults/catalog.js'
import { troupe } from '../support/troupe.js'

const experimental = faultTypes.filter((type) => faultCatalog[type].experimental)
const markedLines = (text: string): string[] => text.split('\n').filter((line) => /experimental/i.test(line))

t.same(experimental, ['pod-io-error', 'pod-io-latency', 'pod-disk-full', 'pod-clock-skew'], 'the catalog')

t.test('troupe chaos list-faults', async (t) => {
  const { stdout } = await troupe(['chaos', 'list-faults'], {})
  t.same(
    markedLines(stdout).map((line) => line.split(' ')[0]),
    experimental,
  )
  const rows = JSON.parse((await troupe(['chaos', 'list-faults', '--json'], {})).stdout)
  t.strictSame(
    rows.map((row) => [row.type, row.experimental]),
    faultTypes.map((type) => [type, experimental.includes(type)]),
  )
})

for (const page of [
  'docs/guides/chaos.md',
  'docs/reference/faults.md',
  'docs/reference/pod-faults.md',
  'docs/reference/chaos-mesh.md',
  'src/kubernetes/node/runtime/drivers/oci/tracer/README.md',
]) {
  const marked = markedLines(readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8')).join('\n')
  t.same(
    faultTypes.filter((type) => marked.includes(`\`${type}\``)),
    experimental,
    page,
  )
}
