/** Generates the commands and options of docs/reference/cli.md from the command tree, for the site. */
import type { Command } from 'commander'
import { pathOf } from '../../src/cli/program/command-path.js'
import { shortHelpFlags } from '../../src/cli/program/flag-groups.js'
import { buildProgram } from '../../src/cli/program/program.js'

/** The page ends with this, and the site replaces it. */
export const marker =
  "`troupe help COMMAND` lists the options of a command. The [manual's site](../README.md) has those of all commands here."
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

export function commandReference(): string {
  const commands = commandsOf(buildProgram(async () => {}))
  const shared = sharedLines(commands)
  const sections = commands.map((command) => section(command, shared))
  return `## Shared options\n\nEach command names those that it takes.\n\n${shared.join('')}\n## Commands\n${sections.join('')}`
}
