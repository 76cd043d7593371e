/** Parsing of the command line: the first help page, hints for other tools' commands, and positional arguments. No command is run. */
import { chmodSync } from 'node:fs'
import t from 'tap'
import { withDescendants } from '../../src/cli/program/command-path.js'
import { firstCommands } from '../../src/cli/program/first-page.js'
import { refuseOtherToolsCommand } from '../../src/cli/program/other-tools.js'
import { buildProgram } from '../../src/cli/program/program.js'

const home = process.cwd()
process.chdir(t.testdir({ crds: {}, node: {}, manager: '#!/bin/sh\n' }))
chmodSync('manager', 0o755)
t.teardown(() => process.chdir(home))

async function parse(line) {
  const seen = { text: '' }
  const write = (text) => (seen.text += text)
  const program = buildProgram(async () => {}).hook('preAction', (_, command) => {
    Object.assign(seen, { args: command.args, options: command.opts() })
  })
  for (const command of withDescendants(program)) command.configureOutput({ writeOut: write, writeErr: write })
  try {
    refuseOtherToolsCommand(program, line.split(' '))
    await program.parseAsync(line.split(' '), { from: 'user' })
  } catch (error) {
    seen.isRefused = error.exitCode !== 0
  }
  return seen
}

t.test('the first page is short, begins with examples, and leads to every command', async (t) => {
  const [first, all] = [(await parse('--help')).text, (await parse('help --all')).text]
  t.equal((await parse('help')).text, first)
  t.ok(first.split('\n').length <= 40)
  t.notMatch(first, /.{81}/)
  t.match(first, /^.*\n\nExamples:\n {2}troupe start /)
  const { commands } = buildProgram(async () => {})
  const names = commands.map((command) => command.name()).filter((name) => name !== 'complete')
  for (const name of Object.values(firstCommands).flatMap(Object.keys)) t.ok(names.includes(name), name)
  for (const name of names) t.match(all, new RegExp(`^ {2}${name}\\b`, 'm'))
  t.match((await parse('help chaos search')).text, /^Usage: troupe chaos search/)
  t.match(await parse('help chaos nope'), { isRefused: true, text: "unknown command 'chaos nope'" })
})

t.test("another tool's command is refused with a hint at Troupe's equivalent", async (t) => {
  for (const [line, hint] of [
    ['create cluster --name a', 'troupe start'],
    ['cluster create', 'troupe start'],
    ['cluster delete a', 'troupe delete'],
    ['delete cluster', '--name'],
    ['get clusters', 'troupe list'],
    ['get pods', 'kubectl'],
    ['export kubeconfig', 'troupe kubeconfig'],
    ['load docker-image app', 'troupe image import'],
    ['image load app', 'troupe image import'],
    ['node create a', 'troupe node add'],
    ['service web --url', 'troupe status'],
    ['addons enable ingress', '--addons'],
    ['lint .', 'troupe check'],
  ]) {
    const { isRefused, text } = await parse(line)
    t.match({ isRefused, text }, { isRefused: true, text: hint }, line)
    t.notMatch(text, 'Did you mean')
  }
  for (const line of ['export logs out', 'node start a', 'why cluster', 'logs service', 'check test'])
    t.notOk((await parse(line)).isRefused, line)
  t.match((await parse('strat')).text, 'Did you mean start?')
})

t.test('further paths after --manifests are manifests, and the command is what follows --', async (t) => {
  const warnings = t.capture(process.stderr, 'write')
  for (const [line, manifests, args] of [
    ['up --manifests a.yaml b.yml c.json -- node x.yaml --manifests y z', 'a.yaml b.yml c.json', 'node x.yaml --manifests y z'],
    ['up --manifests=a.yaml crds node --nodes 1 -- ls', 'a.yaml crds node', 'ls'],
    ['up --manifests a.yaml b.yaml', 'a.yaml b.yaml', ''],
    ['start --manifests a.yaml crds', 'a.yaml crds', ''],
    ['hunt --manifests a.yaml b.yaml --random -- ./manager -v', 'a.yaml b.yaml', './manager -v'],
    ['chaos run plan.yaml --manifests a.yaml b.yaml --ephemeral', 'a.yaml b.yaml', 'plan.yaml'],
    ['chaos run --ephemeral plan.yaml --manifests a.yaml b.yaml', 'a.yaml b.yaml', 'plan.yaml'],
    ['chaos search plan.yaml --manifests a.yaml b.yaml', 'a.yaml b.yaml', 'plan.yaml'],
    // Published versions of Troupe accept these, so they must keep their meaning.
    ['up --manifests a.yaml node x.yaml', 'a.yaml', 'node x.yaml'],
    ['hunt --manifests a.yaml ./manager', 'a.yaml', './manager'],
    ['chaos run --ephemeral --manifests a.yaml plan.yaml', 'a.yaml', 'plan.yaml'],
  ]) {
    const seen = await parse(line)
    t.strictSame([seen.options?.manifests.join(' '), seen.args?.join(' ')], [manifests, args], line)
  }
  t.same(warnings(), [])
  t.strictSame((await parse('up node x.js -- --watch')).args, ['node', 'x.js', '--', '--watch'], 'a command may have its own --')
  t.match(warnings(), [{ args: [/starts at "node"/] }])
})

t.test('an extra argument before -- is refused unless it is a path for --manifests', async (t) => {
  for (const [line, word] of [
    ['up --addons logs metrics -- node', 'metrics'],
    ['up --nodes 1 2 -- node', '2'],
    ['up --config a.yaml b.yaml -- node', 'b.yaml'],
    ['up --manifests a.yaml missing-folder -- node', 'missing-folder'],
    ['hunt --values a.yaml b.yaml -- ./manager', 'b.yaml'],
    ['hunt --image a.tar b.tar --json -- ./manager', 'b.tar'],
  ])
    t.match(await parse(line), { isRefused: true, args: undefined, text: `unexpected argument '${word}' before --` }, line)
})

t.test('commands agree on -n, -f, ls and --shrink, and accept the aliases of --replicas', async (t) => {
  const { commands } = buildProgram(async () => {})
  for (const command of commands.flatMap(withDescendants)) {
    const flags = Object.fromEntries(command.options.map(({ long, short }) => [long, short ?? '']))
    if ('--namespace' in flags) t.equal(flags['--namespace'], '-n', command.name())
    if ('--values' in flags) t.equal(flags['--values'], '-f', command.name())
    if (command.name() === 'list') t.same(command.aliases(), ['ls'])
  }
  for (const command of ['sim', 'check a', 'hunt', 'chaos run', 'chaos search', 'study check a']) {
    const [on, off] = [await parse(`${command} --shrink`), await parse(`${command} --no-shrink`)]
    t.strictSame([on.options.shrink, off.options.shrink], [true, false], command)
  }
  const defaults = await Promise.all(['sim', 'check a', 'chaos run', 'hunt'].map(parse))
  t.strictSame(
    defaults.map(({ options }) => options.shrink),
    [undefined, undefined, undefined, true],
  )
  t.equal((await parse('up --store-replicas 5')).options.replicas, 5)
  t.equal((await parse('hunt --operator-replicas 2')).options.replicas, 2)
})
