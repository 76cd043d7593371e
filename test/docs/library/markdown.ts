/** Lays out the pages of the library reference. */
import { anchorOf } from '../../../src/study/site/anchors.js'
import { mainTypesOn, type NamedType, pageOf, types, typesOn, type Value, valuesOn } from './catalog.js'
import type { Member } from './definitions.js'
import type { Page } from './pages.js'
import type { TypeText } from './type-text.js'

const code = (text: string): string => (text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``)
const oneLine = (prose: string): string => prose.replace(/```\w*\n(.*?)\n```/gs, '`$1`').replace(/\s*\n\s*/g, ' ')
const row = (cells: readonly string[]): string => `| ${cells.map((cell) => oneLine(cell).replaceAll('|', '\\|')).join(' | ')} |`
const table = (heads: readonly string[], rows: readonly string[][]): string =>
  rows.length > 0 ? [row(heads), `|${'---|'.repeat(heads.length)}`, ...rows.map(row)].join('\n') : ''

const linkTo = (type: NamedType, from: Page): string =>
  `[${code(type.name)}](${pageOf(type) === from ? '' : pageOf(type).file}#${anchorOf(type.name)})`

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
    const description = prose && !(isCall && next?.name === name && next.prose === prose) ? oneLine(prose) : ''
    const item = `- ${linked(type, page, isCall || !name ? name : `${name}: `)}`
    // A signature is long, so its description starts on a new line. A backslash at the end of a line breaks it in Markdown.
    const lines = isCall && description ? [`${item}\\`, `  ${description}`] : [description ? `${item}: ${description}` : item]
    return [...lines, ...listItems(nested, page).map((line) => `  ${line}`)]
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

function typeSection(type: NamedType, level: '##' | '###'): string[] {
  const { symbol, name, prose, bases = [], alias, alternatives, members, exportedBy } = type
  const page = pageOf(type)
  const parameters = symbol.declarations[0].typeParameters?.map((parameter) => parameter.name.text)
  const facts = [
    parameters && `It is generic: ${code(`${name}<${parameters.join(', ')}>`)}.`,
    ...bases.map((base) => `It extends ${linked(base, page)}.`),
    exportedBy.length > 0 && `Import it from ${exportedBy.map(code).join(' or ')}.`,
  ]
  return [
    `${level} ${type.name}`,
    prose,
    facts.filter(Boolean).join(' '),
    alias && `Type: ${linked(alias, page)}`,
    alternatives &&
      `It is one of these${members.length > 0 ? ', with the common fields below' : ''}:\n\n${listItems(alternatives, page).join('\n')}`,
    callList(members, page),
    fieldTable(members, page),
  ]
}

/** The values are grouped by entry point. */
function valueSection(listed: readonly Value[], page: Page): string[] {
  const groups = page.entries.flatMap((entry) => {
    const own = listed.filter(({ exportedBy }) => page.entries.find((one) => exportedBy.includes(one)) === entry)
    const members = own.flatMap((value) => value.members)
    return own.length > 0 ? [`From ${code(entry)}:`, callList(members, page), constantTable(members, page)] : []
  })
  return groups.length > 0 ? ['## Functions', ...groups] : []
}

const headingOf = ({ name }: NamedType): string => (/(Options|Query|Input|Arguments)$/.test(name) ? 'Options' : 'Results and other types')

/** Follows a page's hand-written introduction and example. The site replaces it. */
export const marker = "The package's declarations have the types. The [manual's site](../../README.md) lists them here."

export function markdownOfPage(page: Page, introduction: string): string {
  const main = mainTypesOn(page)
  const others = typesOn(page)
    .filter((type) => !main.includes(type))
    .sort((a, b) => a.name.localeCompare(b.name, 'en'))
  const sections = ['Options', 'Results and other types'].flatMap((heading) => {
    const listed = others.filter((type) => headingOf(type) === heading)
    return listed.length > 0 ? [`## ${heading}`, ...listed.flatMap((type) => typeSection(type, '###'))] : []
  })
  const blocks = [introduction, ...valueSection(valuesOn(page), page), ...main.flatMap((type) => typeSection(type, '##')), ...sections]
  return `${blocks.filter(Boolean).join('\n\n')}\n`
}
