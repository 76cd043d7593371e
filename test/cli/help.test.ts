/** The groups, aliases and examples of `troupe --help`, and the layout of `troupe ps`. */
import t from 'tap'
import { fullTable, terminalTable } from '../../src/cli/actor-table.js'
import { withDescendants } from '../../src/cli/program/command-path.js'
import { flagGroups } from '../../src/cli/program/flag-groups.js'
import { buildProgram } from '../../src/cli/program/program.js'

const pathOf = (command) => (command.parent ? `${pathOf(command.parent)} ${command.name()}` : 'troupe')

function helpOf(command) {
  let text = ''
  command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp()
  return text
}

/** What `troupe WORDS` prints in 80 columns. */
async function printedBy(words) {
  let text = ''
  const program = buildProgram(async () => {})
  for (const command of withDescendants(program)) command.configureOutput({ writeOut: (part) => (text += part), getOutHelpWidth: () => 80 })
  await t.rejects(program.parseAsync(words.split(' '), { from: 'user' }), { exitCode: 0 }, words)
  return text
}

/** The command that an example runs, or undefined if it only prints help. No action runs. */
async function parsed(example) {
  const line = /troupe ((?:'[^']*'|[^|>)'#])*)/.exec(example)[1]
  const args = line.match(/'[^']*'|\S+/g).map((word) => word.replace(/^(['"])(.*)\1$/, '$2'))
  const reached = []
  const program = buildProgram(async () => {}).hook('preAction', (_, command) => void reached.push(command))
  for (const command of withDescendants(program)) command.configureOutput({ writeOut() {} })
  await program.parseAsync(args, { from: 'user' }).catch((error) => t.equal(error.exitCode, 0, `${example}: ${error.message}`))
  return reached[0]
}

t.test('every command is in a group', async (t) => {
  const help = await printedBy('help --all')
  t.notMatch(help, /^Commands:/m, 'add the new command to a group in src/cli/program/help.ts')
  t.notMatch(helpOf(buildProgram(async () => {}).commands.find((one) => one.name() === 'store')), 'Run a cluster:')
  t.match(help, /^Run a cluster:\n {2}start /m)
})

t.test('a command with more than 15 flags has each under one heading, common ones first', async (t) => {
  for (const command of withDescendants(buildProgram(async () => {})).slice(1)) {
    const path = pathOf(command)
    const name = path.slice('troupe '.length)
    const groups = flagGroups[name]
    const [help] = (await printedBy(`help ${name} --all`)).split('\nExamples:')
    if (!groups && command.options.filter(({ hidden }) => !hidden).length <= 15) {
      t.match(help, /^Options:\n( .*\n)* {2}-h, --help/m, path)
      continue
    }
    const printed = [...help.matchAll(/^ {2}(?:-\w, )?--([\w-]+)/gm)].map(([, name]) => name)
    t.same(
      printed,
      Object.values(groups ?? {})
        .join(' ')
        .split(' '),
      `src/cli/program/flag-groups.ts lists the flags of ${path}`,
    )
    const headings = help.match(/^(?!Arguments)\S.*:$/gm)
    t.same([headings[0], headings.at(-1)], ['Common options:', 'Advanced:'])
    t.notMatch(help, /.{81}/, `${path} fits in 80 columns`)
  }
})

t.test('the help of start and up is short, and names the command that lists all flags', async (t) => {
  for (const name of ['start', 'up']) {
    const help = await printedBy(`help ${name}`)
    t.equal(await printedBy(`${name} --help`), help)
    t.ok(help.split('\n').length <= 36, `the help of ${name} is short`)
    t.notMatch(help, /.{81}/)
    t.notMatch(help, '--etcd-port')
    const [, longer] = /"troupe (.*)" lists all flags/.exec(help)
    t.match(await printedBy(longer), '--etcd-port')
  }
})

t.test('an alias selects the same command, with the same options', async (t) => {
  for (const [line, alias] of [
    ['delete', 'rm'],
    ['node remove a', 'node rm a'],
    ['instance delete a', 'instance rm a'],
    ['token delete a', 'token rm a'],
    ['federation unjoin a', 'federation rm a'],
    ['store members remove a', 'store members rm a'],
    ['node list', 'node ls'],
    ['hunt --replicas 2', 'hunt --operator-replicas=2'],
    ['start --replicas 5', 'start --store-replicas 5'],
    ['up --replicas 5', 'up --replicas 5 --store-replicas 5'],
  ]) {
    const [expected, actual] = [await parsed(`troupe ${line}`), await parsed(`troupe ${alias}`)]
    t.strictSame([pathOf(actual), actual.opts()], [pathOf(expected), expected.opts()], alias)
  }
})

t.test('two spellings with different values are refused', async (t) => {
  for (const [line, message] of [
    ['hunt --replicas 2 --operator-replicas 3', "'--replicas 2' and '--operator-replicas 3' set the same option"],
    ['up --store-replicas 1 --replicas 3', 'Use one spelling'],
  ]) {
    let printed = ''
    const program = buildProgram(async () => t.fail(`${line} must not run`))
    for (const command of withDescendants(program)) command.configureOutput({ writeErr: (text) => (printed += text) })
    await t.rejects(program.parseAsync(line.split(' '), { from: 'user' }))
    t.match(printed, message, line)
  }
})

t.test('every command has examples, which parse and select it', async (t) => {
  const warnings = t.capture(process.stderr, 'write')
  for (const command of withDescendants(buildProgram(async () => {}))) {
    const path = pathOf(command)
    const examples = helpOf(command).split('\nExamples:\n')[1]?.split('\n\n')[0].trim().split('\n') ?? []
    if (path === 'troupe complete') continue
    t.ok(examples.length, `${path} has an example in src/cli/program/help.ts`)
    for (const example of examples) {
      const reached = await parsed(example)
      if (command.parent && path !== 'troupe help') t.match(`${reached && pathOf(reached)} `, new RegExp(`^${path} `), example.trim())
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
  actor('job-controller', { state: 'dormant' }),
  actor('ttl-controller', { state: 'dormant', restarts: 1 }),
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
      'job-controller   controller   control-plane/controllers   dormant   1             0          0         12.0 MB   1.0%   -           -',
    ].join('\n'),
  )
})
