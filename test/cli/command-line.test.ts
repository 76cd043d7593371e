/** Parsing of the command line: the first help page, hints for other tools' commands, and positional arguments. No command is run. */
import t from 'tap'
import { withDescendants } from '../../src/cli/program/command-path.js'
import { firstCommands } from '../../src/cli/program/first-page.js'
import { refuseOtherToolsCommand } from '../../src/cli/program/other-tools.js'
import { buildProgram } from '../../src/cli/program/program.js'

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
  for (const [line, manifests, args] of [
    ['up --manifests a.yaml b.yml c.json -- node x.yaml --manifests y z', 'a.yaml b.yml c.json', 'node x.yaml --manifests y z'],
    ['up --manifests a.yaml crds node --nodes 1 -- ls', 'a.yaml crds node', 'ls'],
    ['up --manifests a.yaml b.yaml', 'a.yaml b.yaml', ''],
    ['up --manifests=a.yaml --manifests b.yaml -- npm test -- --watch', 'a.yaml b.yaml', 'npm test -- --watch'],
    ['start --manifests a.yaml crds', 'a.yaml crds', ''],
    ['hunt --manifests a.yaml b.yaml --random -- ./manager -v', 'a.yaml b.yaml', './manager -v'],
    ['chaos run plan.yaml --manifests a.yaml b.yaml --ephemeral', 'a.yaml b.yaml', 'plan.yaml'],
    ['chaos run --ephemeral plan.yaml --manifests a.yaml b.yaml', 'a.yaml b.yaml', 'plan.yaml'],
    ['chaos search plan.yaml --manifests a.yaml b.yaml', 'a.yaml b.yaml', 'plan.yaml'],
  ]) {
    const seen = await parse(line)
    t.strictSame([seen.options?.manifests.join(' '), seen.args?.join(' ')], [manifests, args], line)
  }
})

t.test('a word that belongs to no flag is refused, unless it follows --', async (t) => {
  for (const [line, word] of [
    ['up --addons logs metrics -- node', 'metrics'],
    ['up --nodes 1 2 -- node', '2'],
    ['up --config a.yaml b.yaml -- node', 'b.yaml'],
    ['up node x.js', 'node'],
    ['up npm test -- --watch', 'npm'],
    ['hunt --json ./manager --leader-elect', './manager'],
    ['hunt --values a.yaml b.yaml -- ./manager', 'b.yaml'],
    ['hunt --image a.tar b.tar --json -- ./manager', 'b.tar'],
  ])
    t.match(await parse(line), { isRefused: true, args: undefined, text: `unexpected argument '${word}'. Put -- in front` }, line)
})

t.test('the program of node exec keeps its flags, with or without --', async (t) => {
  for (const line of ['--name a n1 ls --name b -- c', 'n1 --name a ls --name b -- c', 'n1 --name=a -- ls --name b -- c'])
    t.match(await parse(`node exec ${line}`), { args: ['n1', 'ls', '--name', 'b', '--', 'c'], options: { name: /^a$/ } }, line)
  t.match(await parse('node exec n1 --typo ls'), { isRefused: true, text: "unknown option '--typo'" })
  t.match(await parse('node exec n1'), { isRefused: true, text: "missing required argument 'command'" })
})

t.test('commands agree on -n, -f, ls and --shrink', async (t) => {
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
})
