/**
 * The commands and options of docs/reference/cli.md are generated from the command tree. UPDATE=1 rewrites them.
 * Its exit codes and environment variables are written by hand, and checked against the source.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Command } from 'commander'
import t from 'tap'
import { exitCodes } from '../../src/cli/exit-codes.js'
import { pathOf } from '../../src/cli/program/command-path.js'
import { shortHelpFlags } from '../../src/cli/program/flag-groups.js'
import { buildProgram } from '../../src/cli/program/program.js'

const page = new URL('../../../docs/reference/cli.md', import.meta.url)
const marker = '\n## Shared options\n'
const sharedUsesMin = 5

const lineOf = (term: string, text: string): string => `- \`${term}\`: ${text.replace(' (default: [])', '')}\n`

function commandsOf(command: Command): Command[] {
  if (command.commands.length > 0) return command.createHelp().visibleCommands(command).flatMap(commandsOf)
  return command.name() === 'help' ? [] : [command]
}

function optionsOf(command: Command): { flag: string; line: string; heading?: string }[] {
  const help = command.createHelp()
  const options = help
    .visibleOptions(command)
    .filter((option) => option.long !== '--help')
    .map((option) => ({ flag: option.long, line: lineOf(option.flags, help.optionDescription(option)), heading: option.helpGroupHeading }))
  if (pathOf(command) !== 'start') return options
  // The section of `up` has the other flags of `start`.
  const common = shortHelpFlags.start.split(' ').map((name) => `--${name}`)
  return options.filter(({ flag }) => common.includes(flag)).map(({ flag, line }) => ({ flag, line }))
}

/** The most frequent description of each flag, if enough commands have it. */
function sharedLines(commands: Command[]): string[] {
  const options = commands.flatMap(optionsOf)
  const uses = (line: string): number => options.filter((option) => option.line === line).length
  const frequent = options.filter(({ line }) => uses(line) >= sharedUsesMin).sort((a, b) => uses(b.line) - uses(a.line))
  return frequent.filter((option) => option === frequent.find(({ flag }) => flag === option.flag)).map(({ line }) => line)
}

/** A command with headings lists all its options. The others only name the shared ones. */
function section(command: Command, shared: string[]): string {
  const help = command.createHelp()
  const argumentLines = command.registeredArguments.map((argument) => lineOf(argument.name(), help.argumentDescription(argument)))
  const linesByHeading = new Map([['', argumentLines]])
  const sharedFlags: string[] = []
  for (const { flag, line, heading = '' } of optionsOf(command)) {
    if (!heading && shared.includes(line)) sharedFlags.push(flag)
    else linesByHeading.set(heading, [...(linesByHeading.get(heading) ?? []), line])
  }
  const sentence = (label: string, names: string[]): string => (names.length > 0 ? ` ${label}: \`${names.join('`, `')}\`.` : '')
  const usage = `troupe ${pathOf(command)} ${command.usage()}`.replace(' [options]', '')
  const summary = `${command.description()}.${sentence('Aliases', command.aliases())}${sentence('Shared options', sharedFlags)}`
  const lists = [...linesByHeading]
    .filter(([, lines]) => lines.length > 0)
    .map(([heading, lines]) => `${heading && `\n#### ${heading.replace(/:$/, '')}\n`}\n${lines.join('')}`)
  return `\n### \`${usage}\`\n\n${summary}\n${lists.join('')}`
}

function reference(commands: Command[]): string {
  const shared = sharedLines(commands)
  const sections = commands.map((command) => section(command, shared))
  return `\nEach command names those that it takes.\n\n${shared.join('')}\n## Commands\n${sections.join('')}`
}

t.test('the page lists every command, option and exit code', async (t) => {
  const [introduction] = readFileSync(page, 'utf8').split(marker)
  const expected = introduction + marker + reference(commandsOf(buildProgram(async () => {})))
  if (process.env['UPDATE']) writeFileSync(page, expected)
  t.equal(readFileSync(page, 'utf8'), expected, 'run with UPDATE=1 to regenerate the page')
  for (const code of Object.values(exitCodes)) t.match(introduction, `\n| ${code} | `)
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
