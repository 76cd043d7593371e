/** The exit codes and environment variables of docs/reference/cli.md are written by hand, and checked against the source. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { exitCodes } from '../../src/cli/exit-codes.js'
import { commandReference, marker } from './command-reference.js'

const page = new URL('../../../docs/reference/cli.md', import.meta.url)

t.test('the page lists every exit code, and the site adds the commands', async (t) => {
  const text = readFileSync(page, 'utf8')
  for (const code of Object.values(exitCodes)) t.match(text, `\n| ${code} | `)
  t.ok(text.endsWith(`\n${marker}\n`))
  t.match(commandReference(), /^### `troupe start`\n[^#]*- `--nodes <n>`: Number of nodes/m)
})

/** The names in a text that start with `TROUPE_`, except the codes of process warnings, which have the same form. */
function variablesIn(text: string): string[] {
  const warningCodes = new Set([...text.matchAll(/'TroupeWarning',\s*'(TROUPE_\w+)'/g)].map(([, code]) => code))
  return [...new Set(text.match(/\bTROUPE_[A-Z0-9_]+/g))].filter((name) => !warningCodes.has(name)).sort()
}

t.test('the environment table lists exactly the TROUPE_ variables of the source', async (t) => {
  const source = readdirSync(resolve(import.meta.dirname, '../../../src'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith('.md'))
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8'))
  const [environment] = readFileSync(page, 'utf8').split('\n## Environment\n')[1].split('\n## ')
  const firstCells = environment.match(/^\|[^|]*/gm) ?? []
  t.strictSame(variablesIn(firstCells.join('\n')), variablesIn(source.join('\n')))
})
