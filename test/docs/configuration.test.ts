/** The list of options in docs/reference/configuration.md is generated from cluster-options.ts. UPDATE=1 rewrites it. */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { clusterOptions } from '../../src/cluster/config/cluster-options.js'
import { entriesOf } from '../../src/cluster/config/option-table.js'

const page = new URL('../../../docs/reference/configuration.md', import.meta.url)
const source = readFileSync(new URL('../../../src/cluster/config/cluster-options.ts', import.meta.url), 'utf8')

const comments = [...source.matchAll(/^ {2}\/\*\*((?:(?!\*\/).)*)\*\/\n {2}(\w+): option\(/gms)].map(({ 1: text, 2: name, index }) => ({
  name,
  isInGroup: index < source.indexOf('const clusterOptions'),
  text: text.replace(/\n +\*/g, '').trim(),
}))

function commentOf(path) {
  const found = comments.filter(({ name, isInGroup }) => name === path.at(-1) && isInGroup === path.length > 1)
  if (found.length !== 1) throw new Error(`${path.join('.')} needs one doc comment, and a name that no other group's option has`)
  return found[0].text
}

function item({ path, option }) {
  const note = option.inFile ? option.flag && `\`${option.flag.split(' ')[0]}\`` : 'library only'
  return `\`${path.join('.')}\`${note ? ` (${note})` : ''}`
}

t.test('the page lists every option with its flag', async (t) => {
  const list = entriesOf(clusterOptions).map(item).join(', ')
  const expected = readFileSync(page, 'utf8').replace(/^`name` .*$/m, list)
  if (process.env['UPDATE']) writeFileSync(page, expected)
  t.ok(readFileSync(page, 'utf8').includes(`\n${list}\n`), 'run with UPDATE=1 to regenerate the page')
})

t.test("an option's doc comment states its default", async (t) => {
  for (const { path, option } of entriesOf(clusterOptions))
    if (option.default !== undefined) t.match(commentOf(path), option.default.toLocaleString('en'), path.join('.'))
})

t.test('every option that is plain data has a flag with help, or consists of such options', async (t) => {
  // The translation of kind's files sets this option.
  const withoutFlag = ['containerdRegistry']
  for (const { path, option } of entriesOf(clusterOptions))
    if (option.inFile && !option.fields && !withoutFlag.includes(path.join('.'))) t.ok(option.flag && option.help, path.join('.'))
})
