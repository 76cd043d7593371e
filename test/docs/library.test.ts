/**
 * The site generates the library reference from the types of the package's entry points, below each page's hand-written introduction and
 * example.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { anchorOf } from '../../src/study/site/anchors.js'
import { mainTypesOn, types, typesOn, values } from './library/catalog.js'
import { checker, fileOf, isOwn, root } from './library/declarations.js'
import { markdownOfPage, marker } from './library/markdown.js'
import { pages } from './library/pages.js'

const folder = join(root, 'docs/reference/library')
const introductions = new Map(pages.map((page) => [page, readFileSync(join(folder, page.file), 'utf8').split(marker)[0].trim()]))
const generated = new Map(pages.map((page) => [page.file, markdownOfPage(page, introductions.get(page))]))
const sectionOf = (file: string, title: string): string => generated.get(file).split(`## ${title}\n`)[1].split('\n#')[0]

t.test('no page has generated text', async (t) => {
  for (const { file } of pages) t.ok(readFileSync(join(folder, file), 'utf8').endsWith(`\n${marker}\n`), file)
  t.same(readdirSync(folder).sort(), [...generated.keys()].sort(), 'there is no other page')
})

t.test('each page starts with an example, and is short', async (t) => {
  for (const page of pages) {
    t.match(introductions.get(page), /^```[jt]s$/m, `${page.file} has an example`)
    t.ok(typesOn(page).length <= 32, `${page.file} has at most 32 types; split a longer page in test/docs/library/pages.ts`)
  }
})

t.test('every type that the manual names is defined once', async (t) => {
  const anchors = [...generated].flatMap(([file, text]) =>
    [...text.matchAll(/^#+ (.*)$/gm)].map(([, title]) => `${file}#${anchorOf(title)}`),
  )
  const links = [...generated].flatMap(([file, text]) =>
    [...text.matchAll(/`\]\(([\w.-]*)(#[\w-]+)\)/g)].map(([, target, anchor]) => (target || file) + anchor),
  )
  const fromManual = readdirSync(join(root, 'docs'), { recursive: true })
    .filter((file) => file.endsWith('.md'))
    .flatMap((file) => readFileSync(join(root, 'docs', file), 'utf8').match(/(?<=library\/)[\w-]+\.md#[\w-]+/g) ?? [])
  const broken = [...new Set([...links, ...fromManual])].filter((link) => anchors.filter((anchor) => anchor === link).length !== 1)
  t.same(broken, [])
  const listed = pages.flatMap(mainTypesOn)
  t.equal(new Set(listed).size, listed.length, 'pages.ts lists no type twice')
  const empty = [...types.values()].filter(({ prose, alias, alternatives, members }) => !(prose || alias || alternatives || members.length))
  t.same(
    empty.map(({ name }) => name),
    [],
    'a computed type needs a doc comment',
  )
})

t.test('every type with a section can be imported', async (t) => {
  const leaked = [...types.values()].filter(({ exportedBy }) => exportedBy.length === 0)
  t.strictSame(
    leaked.map(({ name, symbol }) => `${name} of ${fileOf(symbol.declarations[0])}`),
    [],
    'export a type that users need; otherwise narrow the type that leads to it, or tag that field with @internal',
  )
})

t.test('a large type is not written out again and again', async (t) => {
  const places = new Map()
  const visit = ({ type, nested, declaration }) => {
    for (const object of nested.length > 5 ? type.objects : []) places.set(object, (places.get(object) ?? new Set()).add(declaration))
    nested.forEach(visit)
  }
  for (const { members, alternatives = [] } of [...values, ...types.values()]) [...members, ...alternatives].forEach(visit)
  const repeated = [...places].filter(([, fields]) => fields.size > 2)
  t.strictSame(
    repeated.map(([object]) => checker.typeToString(object)),
    [],
    'export it',
  )
})

t.test('inherited and derived fields are listed with their types', async (t) => {
  t.match(sectionOf('cluster.md', 'ApplyOptions'), '| `timeoutMs?` | `number` | ')
  t.match(sectionOf('cluster-options.md', 'ClusterOptions'), /^\| `backup\?` \| `\{ .* \}` \| Writes periodic.*\n\| `backup\.\w+/m)
  t.match(sectionOf('simulator.md', 'ManyOptions'), '| `seed?` |')
  t.notMatch(sectionOf('simulator.md', 'ManyOptions'), '| `schedule?` |', 'an omitted field is left out')
  t.match(sectionOf('hunt.md', 'Functions'), '`): Promise<`[`HuntResult`](hunt-results.md#huntresult)`>`')
})

t.test('every function, field and method has a doc comment', async (t) => {
  const fields = [...types.values()].flatMap(({ members }) => members).filter(({ declaration }) => declaration && isOwn(declaration))
  const functions = values.flatMap(({ members }) => members).filter(({ isCall }) => isCall)
  const bare = [...functions, ...fields].filter(({ prose }) => !prose)
  t.same([...new Set(bare.map(({ name, declaration }) => `${declaration && fileOf(declaration)}: ${name}`))], [])
})
