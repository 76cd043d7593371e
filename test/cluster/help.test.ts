/** The groups and examples of `troupe --help`, and the layout of `troupe ps`. */
import t from 'tap'
import { fullTable, terminalTable } from '../../src/cli/actor-table.js'
import { buildProgram } from '../../src/cli/program/program.js'

const withDescendants = (command) => [command, ...command.commands.flatMap(withDescendants)]
const pathOf = (command) => (command.parent ? `${pathOf(command.parent)} ${command.name()}` : 'troupe')

function helpOf(command) {
  let text = ''
  command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp()
  return text
}

/** The command that an example runs, or undefined if it only prints help. No action runs. */
async function parsed(example) {
  const line = /troupe ((?:'[^']*'|[^|>)'])*)/.exec(example)[1]
  const args = line.match(/'[^']*'|\S+/g).map((word) => word.replace(/^(['"])(.*)\1$/, '$2'))
  const reached = []
  const program = buildProgram(async () => {}).hook('preAction', (_, command) => void reached.push(command))
  for (const command of withDescendants(program)) command.configureOutput({ writeOut() {} })
  await program.parseAsync(args, { from: 'user' }).catch((error) => t.equal(error.exitCode, 0, `${example}: ${error.message}`))
  return reached[0]
}

t.test('every command is in a group', async (t) => {
  const help = helpOf(buildProgram(async () => {}))
  t.notMatch(help, /^Commands:/m, 'add the new command to a group in src/cli/program/help.ts')
  t.notMatch(helpOf(buildProgram(async () => {}).commands.find((one) => one.name() === 'store')), 'Run a cluster:')
  t.match(help, /^Run a cluster:\n {2}up /m)
})

t.test('every command has examples, which parse and select it', async (t) => {
  const warnings = t.capture(process.stderr, 'write')
  for (const command of withDescendants(buildProgram(async () => {}))) {
    const path = pathOf(command)
    const examples = helpOf(command).split('\nExamples:\n')[1]?.trim().split('\n') ?? []
    t.ok(examples.length, `${path} has an example in src/cli/program/help.ts`)
    for (const example of examples) {
      const reached = await parsed(example)
      if (command.parent) t.match(`${reached && pathOf(reached)} `, new RegExp(`^${path} `), example.trim())
    }
  }
  t.same(warnings(), [], 'no example has a flag without effect')
})

const actor = (name, more = {}) => ({
  name,
  role: 'controller',
  path: ['root', 'control-plane', 'controllers'],
  state: 'running',
  incarnation: 1,
  restarts: 0,
  mailbox: 0,
  heapBytes: 12e6,
  load: 0.01,
  ...more,
})
const actors = [
  actor('store-1', { role: 'store', incarnation: 2, restarts: 1, lastExit: 'killed' }),
  actor('validatingadmissionpolicy-status-controller', { problems: [`${'the informer is stuck '.repeat(9)}${'x'.repeat(200)} end`] }),
  actor('job-controller', { dormant: true }),
  actor('ttl-controller', { dormant: true, restarts: 1 }),
]

t.test('ps fits a terminal of any width, and hides only dormant actors that never restarted', async (t) => {
  for (const width of [20, 60, 80, 100, 200]) {
    const lines = terminalTable(actors, width, false).split('\n')
    t.same(
      lines.filter((line) => line.length > width),
      [],
      `${width} columns`,
    )
    t.match(lines.join('').replaceAll(' ', ''), /Lastexit:killed.*(theinformerisstuck){9}x{200}end.*ttl-controller.*1dormantactor/)
  }
  t.match(terminalTable(actors, 80, false), /^ACTOR +STATE +RESTARTS +HEAP\n/)
  t.match(terminalTable(actors, 200, false), /^ACTOR +ROLE +SUPERVISOR +STATE +INCARNATION/)
  t.notMatch(terminalTable(actors, 80, false), 'job-controller')
  t.match(terminalTable(actors, 80, true), /^job-controller +dormant /m)
})

t.test('piped ps has every actor and column', async (t) => {
  t.equal(
    fullTable([actors[0], actors[2]]),
    [
      'ACTOR            ROLE         SUPERVISOR                  STATE     INCARNATION   RESTARTS   MAILBOX   HEAP      CPU    LAST EXIT   NOTES',
      'store-1          store        control-plane/controllers   running   2             1          0         12.0 MB   1.0%   killed      -',
      'job-controller   controller   control-plane/controllers   running   1             0          0         12.0 MB   1.0%   -           dormant',
    ].join('\n'),
  )
})
