/** Lays out a page of the library reference. */
import { type NamedType, type Page, pages, titleOf, types, values } from './catalog.js'
import type { Member } from './definitions.js'
import type { TypeText } from './type-text.js'

const conventions = `These pages are generated from the package's types. A name that ends in \`?\` is optional. Each type lists its inherited fields too, and
\`readonly\` is left out. A type without a link is a type parameter, or belongs to JavaScript, Node or the Kubernetes API. Errors have
[stable codes](errors.md).`

const code = (text: string): string => (text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``)
const oneLine = (prose: string): string => prose.replace(/```\w*\n(.*?)\n```/gs, '`$1`').replace(/\s*\n\s*/g, ' ')
const row = (cells: readonly string[]): string => `| ${cells.map((cell) => oneLine(cell).replaceAll('|', '\\|')).join(' | ')} |`
const table = (heads: readonly string[], rows: readonly string[][]): string =>
  rows.length > 0 ? [row(heads), `|${'---|'.repeat(heads.length)}`, ...rows.map(row)].join('\n') : ''

export const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-')

const linkTo = (type: NamedType, from: Page): string =>
  `[${code(type.name)}](${type.page === from ? '' : type.page.file}#${anchorOf(titleOf(type))})`

/** Code spans with links between them. Spaces stay outside the spans, where Markdown keeps them. */
function linked({ parts }: TypeText, page: Page, prefix = ''): string {
  const all = typeof parts[0] === 'string' ? [prefix + parts[0], ...parts.slice(1)] : [prefix, ...parts]
  return all.map((part) => (typeof part === 'string' ? part.replace(/\S(.*\S)?/, code) : linkTo(types.get(part), page))).join('')
}

function fieldRows({ name, type, prose, nested }: Member, page: Page, parent = ''): string[][] {
  const path = `${parent}${name.replace(/\?$/, '')}.`
  return [[code(parent + name), linked(type, page), prose], ...nested.flatMap((field) => fieldRows(field, page, path))]
}

/** Overloads that share a description have it once, after the last of them. */
function listItems(members: readonly Member[], page: Page): string[] {
  return members.flatMap(({ name, isCall, type, prose, nested }, index) => {
    const next = members[index + 1]
    const description = prose && !(isCall && next?.name === name && next.prose === prose) ? `: ${oneLine(prose)}` : ''
    const item = `- ${linked(type, page, isCall || !name ? name : `${name}: `)}${description}`
    return [item, ...listItems(nested, page).map((line) => `  ${line}`)]
  })
}

function fieldTable(members: readonly Member[], page: Page): string {
  const rows = members.filter(({ isCall }) => !isCall).flatMap((field) => fieldRows(field, page))
  return table(['Field', 'Type', 'Description'], rows)
}

function constantTable(members: readonly Member[], page: Page): string {
  const rows = members.filter(({ isCall }) => !isCall).map(({ name, type, prose }) => [code(name), `${linked(type, page)} ${prose}`.trim()])
  return table(['Constant', 'Type'], rows)
}

function callList(members: readonly Member[], page: Page): string {
  const calls = members.filter(({ isCall }) => isCall)
  return listItems(calls, page).join('\n')
}

function typeSection(type: NamedType): string[] {
  const { symbol, name, prose, bases = [], alias, alternatives, members, page, exportedBy } = type
  const parameters = symbol.declarations[0].typeParameters?.map((parameter) => parameter.name.text)
  const facts = [
    parameters && `It is generic: ${code(`${name}<${parameters.join(', ')}>`)}.`,
    ...bases.map((base) => `It extends ${linked(base, page)}.`),
    exportedBy.length > 0 && `Import it from ${exportedBy.map(code).join(' or ')}.`,
  ]
  return [
    `### ${titleOf(type)}`,
    prose,
    facts.filter(Boolean).join(' '),
    alias && `Type: ${linked(alias, page)}`,
    alternatives &&
      `It is one of these${members.length > 0 ? ', with the common fields below' : ''}:\n\n${listItems(alternatives, page).join('\n')}`,
    fieldTable(members, page),
    callList(members, page),
  ]
}

function introduction(page: Page): string[] {
  const guide = `The [guide](../guides/${page.guide}.md) has examples.`
  if (page !== pages[0])
    return [`# Library: ${page.subject}`, `This page is part of the [library reference](library.md), which explains the notation. ${guide}`]
  const rows = pages.map(({ file, subject, entries }) => [entries.map(code).join(', '), `[Library: ${subject}](${file}#entry-points)`])
  return ['# Library', `${conventions} ${guide}`, table(['Entry points', 'Page'], rows)]
}

function headingOf({ name, members }: NamedType): string {
  if (/(Options|Query|Input|Arguments)$/.test(name)) return 'Options'
  return members.some(({ isCall }) => isCall) ? 'Objects with methods' : 'Results and other types'
}

export function markdownOfPage(page: Page): string {
  const own = [...types.values()].filter((type) => type.page === page).sort((a, b) => titleOf(a).localeCompare(titleOf(b), 'en'))
  const entries = page.entries.flatMap((entry) => [
    `### ${entry}`,
    callList(values.get(entry), page),
    constantTable(values.get(entry), page),
  ])
  const sections = ['Objects with methods', 'Options', 'Results and other types'].flatMap((heading) => {
    const listed = own.filter((type) => headingOf(type) === heading)
    return listed.length > 0 ? [`## ${heading}`, ...listed.flatMap(typeSection)] : []
  })
  return `${[...introduction(page), '## Entry points', ...entries, ...sections].filter(Boolean).join('\n\n')}\n`
}
