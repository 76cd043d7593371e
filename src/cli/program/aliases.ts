/** Other spellings of commands and flags, so that a word that works in one command also works in the others. */
import { type Command, Option } from 'commander'
import { pathOf, withDescendants } from './command-path.js'

/** Every `list` command also gets the alias `ls`. `troupe leave` gets no alias `delete` or `rm`, because those delete a cluster. */
const commandAliases: Readonly<Record<string, readonly string[]>> = {
  delete: ['rm', 'remove'],
  'federation unjoin': ['rm', 'remove', 'delete', 'leave'],
  'image ls': ['list'],
  'image rm': ['remove', 'delete'],
  'instance delete': ['rm', 'remove'],
  'node remove': ['rm', 'delete'],
  'store members remove': ['rm', 'delete'],
  'token delete': ['rm', 'remove'],
}

const clusterFlagAliases = { 'kubernetes-version': ['emulated-version'], apiservers: ['api-servers'], replicas: ['store-replicas'] }

/** By command and flag. Hunt has no `--dir`, which could mean its `--project` too. */
const flagAliases: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  'chaos run': { 'api-servers': ['apiservers'] },
  'chaos search': { 'api-servers': ['apiservers'] },
  check: { 'kubernetes-version': ['emulated-version'] },
  envtest: { 'kubernetes-version': ['emulated-version'], dir: ['out', 'output'] },
  'federation join': { labels: ['label'] },
  hunt: { out: ['output'], replicas: ['operator-replicas'] },
  'node add': { label: ['labels'] },
  'trace export': { output: ['out'] },
  start: clusterFlagAliases,
  'store serve': { replicas: ['store-replicas'] },
  'store snapshot restore': { replicas: ['store-replicas'] },
  up: clusterFlagAliases,
}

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
    const verbs = command.name() === 'list' ? ['ls'] : commandAliases[path]
    if (verbs) command.aliases(verbs).addHelpText('after', `\nAliases: ${verbs.join(', ')}`)
    for (const original of [...command.options]) {
      const names = flagAliases[path]?.[original.name()]
      if (!names) continue
      original.description += `; also spelled ${names.map((name) => `--${name}`).join(' or ')}`
      for (const name of names) command.addOption(new FlagAlias(name, original))
      refuseDifferentValues(command, [original.name(), ...names])
    }
  }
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
