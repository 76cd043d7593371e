/** docs/reference/library*.md are generated from the types of the package's entry points. UPDATE=1 rewrites them. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { pages, types, values } from './library/catalog.js'
import { fileOf, isOwn, root } from './library/declarations.js'
import { anchorOf, markdownOfPage } from './library/markdown.js'

const generated = new Map(pages.map((page) => [page.file, markdownOfPage(page)]))
const sectionOf = (file: string, title: string): string => generated.get(file).split(`\n### ${title}\n`)[1].split('\n#')[0]

t.test('the pages match the types', async (t) => {
  for (const [file, expected] of generated) {
    const path = join(root, 'docs/reference', file)
    if (process.env['UPDATE']) writeFileSync(path, expected)
    t.ok(readFileSync(path, 'utf8') === expected, `${file} is current; run with UPDATE=1 to regenerate it`)
  }
})

t.test('every type that a page names is defined once', async (t) => {
  const anchors = [...generated].flatMap(([file, text]) =>
    [...text.matchAll(/^#+ (.*)$/gm)].map(([, title]) => `${file}#${anchorOf(title)}`),
  )
  const links = [...generated].flatMap(([file, text]) =>
    [...text.matchAll(/`\]\(([\w.-]*)(#[\w-]+)\)/g)].map(([, target, anchor]) => (target || file) + anchor),
  )
  const broken = [...new Set(links)].filter((link) => anchors.filter((anchor) => anchor === link).length !== 1)
  t.same(broken, [])
  const empty = [...types.values()].filter(({ prose, alias, alternatives, members }) => !(prose || alias || alternatives || members.length))
  t.same(
    empty.map(({ name }) => name),
    [],
    'a computed type needs a doc comment',
  )
})

t.test('inherited and derived fields are listed with their types', async (t) => {
  t.match(sectionOf('library.md', 'ApplyOptions'), '| `timeoutMs?` | `number` | ')
  t.match(sectionOf('library.md', 'ClusterOptions'), '| `backup?` | [`BackupOptions`](#backupoptions) | Writes periodic')
  t.match(sectionOf('library-sim.md', 'ManyOptions'), '| `seed?` |')
  t.notMatch(sectionOf('library-sim.md', 'ManyOptions'), '| `schedule?` |', 'an omitted field is left out')
  t.match(sectionOf('library-hunt.md', 'troupe/hunt'), '`): Promise<`[`HuntResult`](#huntresult)`>`')
})

t.test('every function, field and method has a doc comment', async (t) => {
  const fields = [...types.values()].flatMap(({ members }) => members).filter(({ declaration }) => declaration && isOwn(declaration))
  const functions = [...values.values()].flat().filter(({ isCall }) => isCall)
  const bare = [...functions, ...fields].filter(({ prose }) => !prose)
  t.same([...new Set(bare.map(({ name, declaration }) => `${declaration && fileOf(declaration)}: ${name}`))], [])
})
