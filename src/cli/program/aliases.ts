/** The short names `ls` and `rm`, and the longer spellings of `--replicas`. */
import { type Command, Option } from 'commander'
import { defined } from '../../base/assert.js'
import { pathOf, withDescendants } from './command-path.js'

/** The commands that are also `rm`. `troupe leave` is not, because `rm` deletes a cluster. */
const removingCommands = ['delete', 'federation unjoin', 'instance delete', 'node remove', 'store members remove', 'token delete']

/** By command: the spelling of `--replicas` that says what is replicated. */
const replicasSpellings: Readonly<Record<string, string>> = { hunt: 'operator-replicas', start: 'store-replicas', up: 'store-replicas' }

/** A hidden flag that stores its value under the original's name, so that a command sees only one option. */
class FlagAlias extends Option {
  readonly #original: Option

  constructor(name: string, original: Option) {
    super(original.flags.replace(/^.*--\S+/, `--${name}`))
    this.#original = original
    this.hideHelp()
    if (original.parseArg) this.argParser(original.parseArg)
  }

  override attributeName(): string {
    return this.#original.attributeName()
  }
}

/** Call it when the command tree is complete. */
export function addAliases(program: Command): void {
  for (const command of withDescendants(program)) {
    const path = pathOf(command)
    if (command.name() === 'list') addCommandAlias(command, 'ls')
    if (removingCommands.includes(path)) addCommandAlias(command, 'rm')
    const spelling = replicasSpellings[path]
    if (spelling) addFlagAlias(command, 'replicas', spelling)
  }
}

function addCommandAlias(command: Command, alias: string): void {
  command.alias(alias).addHelpText('after', `\nAlias: ${alias}`)
}

function addFlagAlias(command: Command, name: string, alias: string): void {
  const original = defined(
    command.options.find((flag) => flag.name() === name),
    'an alias belongs to a flag',
  )
  original.description += `; also spelled --${alias}`
  command.addOption(new FlagAlias(alias, original))
  refuseDifferentValues(command, [name, alias])
}

/** Otherwise the last spelling would win without a word. */
function refuseDifferentValues(command: Command, spellings: readonly string[]): void {
  const given: { name: string; value: string }[] = []
  for (const name of spellings)
    command.on(`option:${name}`, (value: string) => {
      const other = given.find((earlier) => earlier.name !== name && earlier.value !== value)
      if (other) command.error(`error: '--${other.name} ${other.value}' and '--${name} ${value}' set the same option. Use one spelling.`)
      given.push({ name, value })
    })
}
