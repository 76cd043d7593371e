/** In GitHub Actions, nothing that Troupe prints is a command to the runner, apart from its own annotations. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'

const module = new URL('../../../src/base/platform/workflow-commands.js', import.meta.url)
const main = join(import.meta.dirname, '../../../src/cli/main.js')

const node = (args: string[], GITHUB_ACTIONS = 'true', cwd = undefined) =>
  spawnSync(process.execPath, args, { env: { ...process.env, GITHUB_ACTIONS }, encoding: 'utf8', cwd })
const printing = (code: string, inActions?: string) =>
  node(['--input-type=module', '-e', `import * as own from '${module}'; own.escapeWorkflowCommands(); ${code}`], inActions)

/** The lines that the runner would try to parse. .NET counts U+0085 as white space, and ends a line at a carriage return too. */
const commandsIn = (text: string): string[] => text.split(/[\r\n]/).filter((line) => /^[\s\u0085]*::[a-z]|##\[/i.test(line))

const text = '::error::a\n \t::notice::b\r::add-mask::c\n\u00a0\u0085::debug::d\nsee ##[error]e ###[group]f\n'

t.test('both forms are escaped, however the writes are cut', async (t) => {
  t.equal(commandsIn(text).length, 5)
  const whole = printing(`process.stdout.write(${JSON.stringify(text)}); console.error(${JSON.stringify(text)})`)
  t.strictSame(commandsIn(whole.stdout + whole.stderr), [])
  t.match(whole.stdout, /error::a.*notice::b.*add-mask::c.*debug::d.*error\]e/s)
  const byByte = printing(`for (const byte of Buffer.from(${JSON.stringify(text)})) process.stdout.write(Uint8Array.of(byte))`)
  t.equal(byByte.stdout, whole.stdout)
  t.equal(printing(`(await import('node:fs')).writeSync(1, own.withoutWorkflowCommands(${JSON.stringify(text)}))`).stdout, whole.stdout)
})

t.test('JSON keeps its value, and other text stays as it is', async (t) => {
  const json = printing(`console.log(JSON.stringify(${JSON.stringify(text)}))`).stdout
  t.strictSame([JSON.parse(json), commandsIn(json)], [text, []])
  const harmless = '::1 localhost\nstd::vector é # [a]\n'
  t.equal(printing(`process.stdout.write(${JSON.stringify(harmless)})`).stdout, harmless)
  t.equal(printing(`process.stdout.write(${JSON.stringify(text)})`, '').stdout, text, 'outside GitHub Actions')
})

t.test("Troupe's own commands are not escaped", async (t) => {
  t.equal(printing(String.raw`own.writeWorkflowCommands('::error title=a::b\n')`).stderr, '::error title=a::b\n')
})

t.test('each command of the program escapes what it quotes', async (t) => {
  const cwd = t.testdir()
  for (const args of [['check'], ['sim', '--plan'], ['merge']]) {
    const { stdout, stderr } = node([main, ...args, 'a ##[error]name\n::error::b.yaml'], 'true', cwd)
    t.match(stderr, 'error]name', args[0])
    t.strictSame(commandsIn(stdout + stderr), [], args[0])
  }
})
