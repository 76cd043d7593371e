import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import t from 'tap'
import { anchorOf } from '../../src/study/site/anchors.js'
import { commandReference, marker } from './command-reference.js'

const root = resolve(import.meta.dirname, '../../..')
const pagesIn = (folder, extension = '.md') =>
  readdirSync(join(root, folder), { recursive: true })
    .filter((file) => file.endsWith(extension))
    .map((file) => join(root, folder, file))
const textOf = (page) => readFileSync(page, 'utf8').replace(marker, commandReference)
const readAnchors = (page) => [...textOf(page).matchAll(/^#+ (.*)$/gm)].map(([, title]) => anchorOf(title))
const anchors = new Map()
const anchorsOf = (page) => anchors.get(page) ?? anchors.set(page, readAnchors(page)).get(page)
const links = [
  join(root, 'README.md'),
  ...pagesIn('docs'),
  ...pagesIn('src'),
  ...pagesIn('test', 'README.md'),
  ...pagesIn('test/bench', 'methods.md'),
].flatMap((page) =>
  [...readFileSync(page, 'utf8').matchAll(/\]\(([\w./-]*)(?:#([\w-]+))?\)/g)].map(([, path, anchor]) => ({
    page,
    target: path ? resolve(dirname(page), path) : page,
    // An anchor in a source file is a line number, which code-links.test.ts checks. library.test.ts checks those of the library's types.
    anchor: /\.ts$|\blibrary\/[\w-]+\.md$/.test(path) ? undefined : anchor,
  })),
)

t.strictSame(
  links.filter(({ target, anchor }) => !existsSync(target) || (anchor && !anchorsOf(target).includes(anchor))),
  [],
  'every link has a target',
)
t.strictSame(
  pagesIn('docs').filter((page) => !links.some((link) => link.target === page && link.page !== page)),
  [],
  'every page is linked',
)

const index = join(root, 'docs/README.md')
t.strictSame(
  ['docs/guides', 'docs/reference', 'docs/internals']
    .flatMap((folder) => pagesIn(folder))
    .filter((page) => !links.some((link) => link.page === index && link.target === page)),
  [],
  'the index is complete',
)
t.strictSame(
  readFileSync(join(root, 'docs/llms.txt'), 'utf8')
    .match(/(?<=\()guides\/[^)]+/g)
    .map((page) => join(root, 'docs', page))
    .sort(),
  pagesIn('docs/guides').sort(),
  'the index for coding agents has every guide',
)
/** Matches `docs/PAGE.md`, `docs/PAGE.md#anchor` and `"Title" in docs/PAGE.md`. */
const reference = /(?:"(?<title>[^"\n]+)" in )?(?<![\w/])(?<page>docs\/[\w/-]+\.md)(?:#(?<anchor>[\w-]+))?/g
const exists = ({ page, title, anchor = title && anchorOf(title) }) =>
  existsSync(join(root, page)) && (!anchor || anchorsOf(join(root, page)).includes(anchor))
t.strictSame(
  [...pagesIn('src', '.ts'), ...pagesIn('src', '.tsx')]
    .flatMap((file) => [...readFileSync(file, 'utf8').matchAll(reference)])
    .flatMap(({ 0: text, groups }) => (exists(groups) ? [] : [text])),
  [],
  'the pages and sections that messages and comments name exist',
)
