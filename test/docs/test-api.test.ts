/** The list of methods in docs/reference/test-api.md is generated from the one that serves them. UPDATE=1 rewrites it. */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { holders } from '../../src/cluster/threads/control/held.js'
import { type Method, methods, optionsOf } from '../../src/cluster/threads/control/methods.js'

const page = new URL('../../../docs/reference/test-api.md', import.meta.url)
const header = '| Method | Required fields | Optional fields |\n|---|---|---|\n'
const otherStatuses = { unstable: 'Unstable', session: 'Library only', refused: 'Refused' }

/** The fields that the table of methods does not name. */
const described: Partial<Record<Method, string>> = {
  checkpoint: '`name` | `timeoutMs`',
  'nodes.add': ' | Those of [`NodeOptions`](library/nodes.md#nodeoptions)',
  'chaos.inject': 'Those of a [fault](faults.md) | `countHits`',
}

function fieldsOf(method: Method): string {
  const { args, argsAreOptional } = methods[method]
  const options = optionsOf(method).filter((name) => name !== 'signal')
  const columns = argsAreOptional ? [[], [...args, ...options]] : [args, options]
  return columns.map((names) => names.map((name) => `\`${name}\``).join(', ')).join(' | ')
}

t.test('the page lists every method with its status', async (t) => {
  const methodsWith = (status) => (Object.keys(methods) as Method[]).filter((method) => methods[method].api === status)
  const rows = methodsWith('stable').map((method) => `| \`${method}\` | ${described[method] ?? fieldsOf(method)} |\n`)
  const others = Object.entries(otherStatuses).map(([status, title]) => `- ${title}: \`${methodsWith(status).join('`, `')}\`\n`)
  const expected = `${readFileSync(page, 'utf8').split(header)[0]}${header}${rows.join('')}\n${others.join('')}`
  if (process.env['UPDATE']) writeFileSync(page, expected)
  t.equal(readFileSync(page, 'utf8'), expected, 'run with UPDATE=1 to regenerate the table')
})

t.test('each status is enforced', async (t) => {
  for (const [name, { api, refusal, returns }] of Object.entries(methods)) {
    t.equal(api === 'refused', refusal !== undefined, name)
    if (api === 'session' || returns === 'stream') t.ok(api === 'session' && holders[name], `a session holds the result of ${name}`)
  }
})
