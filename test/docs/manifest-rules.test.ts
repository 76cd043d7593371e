/** The reference page documents exactly the rules that `troupe check` applies to manifests. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { manifestRules } from '../../src/finders/manifests/rules/catalog.js'

const page = readFileSync(new URL('../../../docs/reference/manifests.md', import.meta.url), 'utf8')
const tables = page.split(/\r?\n\r?\n/).filter((block) => block.startsWith('| Rule |'))
const firstCells = tables.flatMap((table) => table.split('\n')).map((row) => row.split('|')[1] ?? '')
const documented = [...firstCells.join().matchAll(/`([^`]+)`/g)].map(([, rule]) => rule)

t.strictSame(documented.toSorted(), manifestRules.toSorted(), 'each rule has one row in docs/reference/manifests.md')
