/** docs/reference/invariants.md and the folder's README match the code. UPDATE_DOCS=1 regenerates the lists. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { commitLogInvariants } from '../../../../src/cluster/sim/scenarios/everything/invariants.js'
import { stoppedWatchEnds } from '../../../../src/faults/rest/watches.js'
import { storeInvariants } from '../../../../src/faults/verdicts/invariants/check-store.js'
import { selfTestInvariants } from '../../../../src/faults/verdicts/invariants/kubernetes/catalog.js'
import { sameEndState } from '../../../../src/faults/verdicts/invariants/kubernetes/same-end-state.js'
import { objectWatchGuarantees } from '../../../../src/faults/verdicts/invariants/object-watch.js'
import { raftInvariants } from '../../../../src/faults/verdicts/invariants/raft.js'
import { watchGuarantees } from '../../../../src/faults/verdicts/invariants/watch-guarantees.js'

const root = resolve(import.meta.dirname, '../../../../..')
const page = join(root, 'docs/reference/invariants.md')

interface Row {
  readonly name: string
  readonly description: string
  readonly source: string
}

const lists: Readonly<Record<string, readonly Row[]>> = {
  Store: storeInvariants,
  'Store watches': watchGuarantees,
  Raft: raftInvariants,
  'API watches': objectWatchGuarantees,
  Kubernetes: [...selfTestInvariants, sameEndState([])],
  'At rest': [stoppedWatchEnds],
  'Against the commit log': commitLogInvariants,
}

/** A source that all rules share is stated once. */
function listOf(rows: readonly Row[]): string {
  const isShared = rows.every(({ source }) => source === rows[0].source)
  const items = rows.map(({ name, description, source }) => `- \`${name}\`: ${description}${isShared ? '' : ` (${source})`}`)
  return items.join('\n') + (isShared ? `\n\nSource: ${rows[0].source}.` : '')
}

/** Splits the page into sections, each with a title, prose and a final list. */
function sectionsOf(text: string): { title: string; prose: string; list: string }[] {
  return text
    .split('\n## ')
    .slice(1)
    .map((section) => {
      const [, title, prose, list] = /^(.*)\n([\s\S]*?)^(- [\s\S]*)/m.exec(section)
      return { title, prose: prose.trim(), list: list.trim() }
    })
}

t.test("the page's lists match the code", async (t) => {
  if (process.env['UPDATE_DOCS']) {
    const text = readFileSync(page, 'utf8')
    const sections = sectionsOf(text).map(
      ({ title, prose }) => `## ${title}\n\n${prose === '' ? '' : `${prose}\n\n`}${listOf(lists[title] ?? [])}\n`,
    )
    writeFileSync(page, [`${text.split('\n## ')[0]}\n`.replace(/\n+$/, '\n'), ...sections].join('\n'))
  }
  const sections = sectionsOf(readFileSync(page, 'utf8'))
  t.same(
    sections.map(({ title }) => title),
    Object.keys(lists),
  )
  for (const { title, list } of sections) t.equal(list, listOf(lists[title] ?? []), title)
})

t.test('invariant names are unique', async (t) => {
  const names = Object.values(lists).flatMap((rows) => rows.map(({ name }) => name))
  t.equal(new Set(names).size, names.length)
})

t.test('the README names every module', async (t) => {
  const folder = join(root, 'src/faults/verdicts/invariants')
  const text = readFileSync(join(folder, 'README.md'), 'utf8').split('## Reading order')[1] ?? ''
  const listed = [...text.matchAll(/[\w/-]+\.ts/g)].map(([file]) => file.replace(/^(kubernetes|models)\//, '')).sort()
  const there = (readdirSync(folder, { recursive: true }) as string[])
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.replace(/^.*[\\/]/, ''))
  t.same(listed, there.sort())
})
