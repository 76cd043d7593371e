/** Derives the site's sidebar from the manual's index, docs/README.md, so that there is one list of pages. */
import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { marked, type Token, type Tokens } from 'marked'
import type { DefaultTheme } from 'vitepress'
import { pageOf, targetOf, targetsIn, titleOf } from './pages.js'

type Item = DefaultTheme.SidebarItem

const index = 'docs/README.md'

/** Capitalizes a label, unless it begins with etcd or envtest, and renders it as the HTML that VitePress expects. */
const labelOf = (markdown: string): string => marked.parseInline(markdown.replace(/^[a-z](?!tcd|nvtest)/, (first) => first.toUpperCase()))
const pageItem = (path: string, text = titleOf(path)): Item => ({ text: labelOf(text), link: `/${pageOf(path).replace(/md$/, 'html')}` })

/** The README of a folder in the manual, such as the list of lessons, has the pages of that folder below it. */
function itemOf(path: string, text: string): Item {
  const item = pageItem(path, text)
  if (!/^docs\/.+\/README\.md$/.test(path) || !existsSync(path)) return item
  const isChild = (target: string): boolean => target.startsWith(`${posix.dirname(path)}/`) && target.endsWith('.md') && target !== path
  const children = new Set(targetsIn(readFileSync(path, 'utf8'), path).filter(isChild).filter(existsSync))
  return { ...item, collapsed: true, items: [...children].map((child) => pageItem(child)) }
}

function itemsIn(tokens: Token[]): Item[] {
  return tokens.flatMap((token) => {
    const path = token.type === 'link' && targetOf(token.href, index)
    return path ? [itemOf(path, token.text)] : []
  })
}

/** A row that starts in bold opens a group, which the following rows join. If the first row is not bold, each row is a group. */
function groupsOf({ rows }: Tokens.Table): Item[] {
  const isBold = ([first]: Tokens.TableCell[]): boolean => first.tokens[0]?.type === 'strong'
  const groups: Item[] = []
  for (const row of rows) {
    if (isBold(row) || !isBold(rows[0])) groups.push({ text: labelOf(row[0].text.replaceAll('**', '')), collapsed: true, items: [] })
    groups.at(-1).items.push(...row.flatMap(({ tokens }) => itemsIn(tokens)))
  }
  return groups
}

/** Each second-level heading of the index is a section. The links above the first of them form the section "Start". */
export function readSidebar(): Item[] {
  const sections: Item[] = [{ text: 'Start', items: [pageItem(index, 'All pages')] }]
  for (const token of marked.lexer(readFileSync(index, 'utf8'))) {
    if (token.type === 'heading' && token.depth === 2) sections.push({ text: labelOf(token.text), items: [] })
    if (token.type === 'table') sections.at(-1).items.push(...groupsOf(token))
    if (token.type === 'paragraph' && sections.length === 1) sections[0].items.push(...itemsIn(token.tokens))
  }
  return sections
}
