/** The command tables of docs/reference/cli.md are generated from the command tree. UPDATE=1 rewrites them. */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { exitCodes } from '../../src/cli/exit-codes.js'
import { buildProgram } from '../../src/cli/program/program.js'

const page = new URL('../../../docs/reference/cli.md', import.meta.url)
const marker = '\n## Commands\n'
const cell = (text) => text.replaceAll('|', '\\|').replace(' (default: [])', '')

function sections(command) {
  if (command.commands.length > 0) return command.createHelp().visibleCommands(command).flatMap(sections)
  if (command.name() === 'help') return []
  const help = command.createHelp()
  const rows = [
    ...command.registeredArguments.map((argument) => [argument.name(), help.argumentDescription(argument)]),
    ...command.options.filter((option) => !option.hidden).map((option) => [option.flags, help.optionDescription(option)]),
  ].map(([term, text]) => `| \`${cell(term)}\` | ${cell(text)} |\n`)
  const table = rows.length > 0 ? `\n| Argument | Meaning |\n|---|---|\n${rows.join('')}` : ''
  return [`\n### \`${help.commandUsage(command).replace(' [options]', '')}\`\n\n${command.description()}.\n${table}`]
}

t.test('the page lists every command, option and exit code', async (t) => {
  const [introduction] = readFileSync(page, 'utf8').split(marker)
  const expected = introduction + marker + sections(buildProgram(async () => {})).join('')
  if (process.env['UPDATE']) writeFileSync(page, expected)
  t.equal(readFileSync(page, 'utf8'), expected, 'run with UPDATE=1 to regenerate the page')
  for (const code of Object.values(exitCodes)) t.match(introduction, `\n| ${code} | `)
})
