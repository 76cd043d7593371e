/** The commands and options of docs/reference/cli.md are generated from the command tree. UPDATE=1 rewrites them. */
import { readFileSync, writeFileSync } from 'node:fs'
import type { Command } from 'commander'
import t from 'tap'
import { exitCodes } from '../../src/cli/exit-codes.js'
import { buildProgram } from '../../src/cli/program/program.js'

const page = new URL('../../../docs/reference/cli.md', import.meta.url)
const marker = '\n## Shared options\n'
const sharedUsesMin = 5
/** A short line is easier to read again than to look up. */
const repeatedLengthMax = 56

const lineOf = (term: string, text: string): string => `- \`${term}\`: ${text.replace(' (default: [])', '')}\n`

function commandsOf(command: Command): Command[] {
  if (command.commands.length > 0) return command.createHelp().visibleCommands(command).flatMap(commandsOf)
  return command.name() === 'help' ? [] : [command]
}

function optionsOf(command: Command): { flag: string; line: string }[] {
  return command.options
    .filter((option) => !option.hidden)
    .map((option) => ({ flag: option.long, line: lineOf(option.flags, command.createHelp().optionDescription(option)) }))
}

/** The most frequent description of each flag, if enough commands have it. */
function sharedLines(commands: Command[]): string[] {
  const options = commands.flatMap(optionsOf)
  const uses = (line: string): number => options.filter((option) => option.line === line).length
  const frequent = options.filter(({ line }) => uses(line) >= sharedUsesMin).sort((a, b) => uses(b.line) - uses(a.line))
  return frequent.filter((option) => option === frequent.find(({ flag }) => flag === option.flag)).map(({ line }) => line)
}

const pathOf = (command: Command): string => (command.parent?.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name())

/** `sources` says where each option's line was printed. A line that is already there is referred to, and the others are added. */
function section(command: Command, sources: Map<string, string>): string {
  const help = command.createHelp()
  const lines = command.registeredArguments.map((argument) => lineOf(argument.name(), help.argumentDescription(argument)))
  const repeated = new Map<string, string[]>()
  for (const { flag, line } of optionsOf(command)) {
    const source = sources.get(line)
    if (source) repeated.set(source, [...(repeated.get(source) ?? []), `\`${flag}\``])
    else {
      lines.push(line)
      if (line.length > repeatedLengthMax) sources.set(line, `As for \`${pathOf(command)}\``)
    }
  }
  const sentences = [command.description(), ...[...repeated].map(([source, flags]) => `${source}: ${flags.join(', ')}`)]
  const list = lines.length > 0 ? `\n${lines.join('')}` : ''
  return `\n### \`${help.commandUsage(command).replace(' [options]', '')}\`\n\n${sentences.join('. ')}.\n${list}`
}

function reference(commands: Command[]): string {
  const shared = sharedLines(commands)
  const sources = new Map(shared.map((line) => [line, 'Shared']))
  const sections = commands.map((command) => section(command, sources))
  return `\nEach command names those that it takes.\n\n${shared.join('')}\n## Commands\n${sections.join('')}`
}

t.test('the page lists every command, option and exit code', async (t) => {
  const [introduction] = readFileSync(page, 'utf8').split(marker)
  const expected = introduction + marker + reference(commandsOf(buildProgram(async () => {})))
  if (process.env['UPDATE']) writeFileSync(page, expected)
  t.equal(readFileSync(page, 'utf8'), expected, 'run with UPDATE=1 to regenerate the page')
  for (const code of Object.values(exitCodes)) t.match(introduction, `\n| ${code} | `)
})
