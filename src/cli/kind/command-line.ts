/** kind's commands and flags. As in any Cobra program, a flag may come before, between or after the words of its command. */
import { parseArgs } from 'node:util'
import { getOwn } from '../../base/records.js'
import { durationError, parseDuration } from '../../kubernetes/api/meta/duration.js'
import { quoted } from './output.js'

const flagTable = {
  all: { type: 'boolean', short: 'A', help: 'Delete all clusters that the kind command has created' },
  'all-clusters': { type: 'boolean', short: 'A', help: 'List the nodes of all clusters' },
  config: { type: 'string', help: 'kind configuration file, or - for standard input' },
  help: { type: 'boolean', short: 'h', help: 'Show help' },
  image: { type: 'string', help: 'Node image, whose tag selects the Kubernetes version' },
  internal: { type: 'boolean', help: 'Use the address at which pods of any cluster reach the API server' },
  kubeconfig: { type: 'string', help: 'Kubeconfig file (default: $KUBECONFIG, or ~/.kube/config)' },
  name: { type: 'string', short: 'n', help: 'Cluster name (default: $KIND_CLUSTER_NAME, or kind)' },
  nodes: { type: 'string', help: 'Node names, separated by commas. All nodes get the images in any case' },
  quiet: { type: 'boolean', short: 'q', help: 'Print nothing on standard error' },
  retain: { type: 'boolean', help: 'Keep the log and the files of a cluster that fails to start' },
  verbosity: { type: 'string', short: 'v', help: "From 1, a start writes all actors' logs to its log file" },
  version: { type: 'boolean', help: 'Print the version' },
  wait: { type: 'string', help: 'Time to wait for the control plane. The command returns only when all nodes are Ready in any case' },
} as const

type FlagName = keyof typeof flagTable
type Flags = { readonly [Name in FlagName]?: (typeof flagTable)[Name]['type'] extends 'boolean' ? boolean : string }

interface Command {
  readonly summary: string
  readonly flags?: readonly FlagName[]
  /** The command's arguments, as shown in the help. A command without this field takes no arguments. */
  readonly takes?: string
}

/** Keyed by the command's words, such as "create cluster". */
const commands: Readonly<Record<string, Command>> = {
  '': { summary: "Troupe's kind command: it manages Troupe clusters for scripts that were written for kind", flags: ['version'] },
  create: { summary: 'Create a cluster' },
  'create cluster': { summary: 'Create a cluster', flags: ['config', 'image', 'kubeconfig', 'name', 'retain', 'wait'] },
  delete: { summary: 'Delete clusters' },
  'delete cluster': { summary: 'Delete a cluster; succeeds if there is none', flags: ['kubeconfig', 'name'] },
  'delete clusters': { summary: 'Delete several clusters', flags: ['all', 'kubeconfig'], takes: '[NAME...]' },
  export: { summary: 'Export a kubeconfig or logs' },
  'export kubeconfig': { summary: "Merge the cluster into kubectl's configuration", flags: ['internal', 'kubeconfig', 'name'] },
  'export logs': { summary: 'Save logs and objects to a directory, by default a temporary one', flags: ['name'], takes: '[DIR]' },
  get: { summary: 'Print clusters, nodes or a kubeconfig' },
  'get clusters': { summary: 'List the clusters that the kind command has created' },
  'get kubeconfig': { summary: "Print the cluster's kubeconfig", flags: ['internal', 'name'] },
  'get nodes': { summary: "List the cluster's nodes", flags: ['all-clusters', 'name'] },
  load: { summary: 'Load images for pods' },
  'load docker-image': { summary: 'Load images from Docker, Podman or nerdctl', flags: ['name', 'nodes'], takes: 'IMAGE...' },
  'load image-archive': { summary: 'Load images from archives', flags: ['name', 'nodes'], takes: 'FILE...' },
  version: { summary: 'Print the version' },
}

const globalFlags: readonly FlagName[] = ['help', 'quiet', 'verbosity']

const missingCommands: Readonly<Record<string, string>> = {
  build:
    'Troupe runs no node image, and so builds none. Select a Kubernetes version with "kind create cluster --image kindest/node:v1.X.Y"',
  completion: "Troupe's kind command has no shell completion",
}

export interface CommandLine {
  /** The command's words, such as "create cluster". */
  readonly path: string
  readonly args: readonly string[]
  readonly flags: Flags
  /** From --name or KIND_CLUSTER_NAME. */
  readonly givenName: string | undefined
  /** `givenName`, or else "kind". */
  readonly kindName: string
}

const tokensOf = (words: readonly string[]) =>
  parseArgs({ args: [...words], options: flagTable, strict: false, allowPositionals: true, tokens: true }).tokens

type FlagToken = Extract<ReturnType<typeof tokensOf>[number], { kind: 'option' }>

const isTrue = (text = 'true'): boolean => /^(1|t|T|true|TRUE|True)$/.test(text)

/** Whether --quiet is set. This does not validate the command line, because --quiet also hides the errors in it. */
export function isQuiet(words: readonly string[]): boolean {
  const last = tokensOf(words).findLast((token) => token.kind === 'option' && token.name === 'quiet')
  return last?.kind === 'option' && isTrue(last.value)
}

/** Parses the arguments of `kind`. Errors have the same messages as Cobra's. */
export function parseCommandLine(words: readonly string[]): CommandLine {
  const tokens = tokensOf(words)
  const positionals = tokens.flatMap((token) => (token.kind === 'positional' ? [token.value] : []))
  const isHelp = positionals[0] === 'help'
  const { path, args } = findCommand(positionals.slice(isHelp ? 1 : 0))
  const values: Record<string, string | boolean> = isHelp ? { help: true } : {}
  for (const token of tokens) {
    if (token.kind !== 'option') continue
    const name = flagOf(token, path)
    const value = readValue(name, token)
    values[name] = name === 'nodes' && values[name] ? `${values[name]},${value}` : value
  }
  const flags: Flags = values
  const isGroup = subcommandsOf(path).length > 0
  if (args[0] !== undefined && (path === '' || (!flags.help && !isGroup && path !== 'version' && !commands[path]?.takes)))
    throw new Error(`unknown command ${quoted(args[0])} for ${quoted(`kind ${path}`.trim())}`)
  const givenName = (flags.name ?? process.env['KIND_CLUSTER_NAME']) || undefined
  return { path, args, flags, givenName, kindName: givenName ?? 'kind' }
}

function findCommand(words: readonly string[]): { path: string; args: readonly string[] } {
  const missing = getOwn(missingCommands, words[0] ?? '')
  if (missing) throw new Error(missing)
  const isCommand = (length: number): boolean => words.length >= length && Object.hasOwn(commands, words.slice(0, length).join(' '))
  const length = [2, 1].find(isCommand) ?? 0
  return { path: words.slice(0, length).join(' '), args: words.slice(length) }
}

const flagsOf = (path: string): FlagName[] => [...(commands[path]?.flags ?? []), ...globalFlags]

function spellingsOf(name: FlagName): string[] {
  const flag = flagTable[name]
  return [...('short' in flag ? [`-${flag.short}`] : []), `--${name}`]
}

function flagOf({ rawName }: FlagToken, path: string): FlagName {
  const name = flagsOf(path).find((one) => spellingsOf(one).includes(rawName))
  if (name) return name
  throw new Error(rawName.startsWith('--') ? `unknown flag: ${rawName}` : `unknown shorthand flag: '${rawName.slice(1)}' in ${rawName}`)
}

function readValue(name: FlagName, { rawName, value: given, inlineValue }: FlagToken): string | boolean {
  const value = inlineValue && !rawName.startsWith('--') ? given.replace(/^=/, '') : given
  const invalid = (problem: string) =>
    new Error(`invalid argument ${quoted(value ?? '')} for ${quoted(spellingsOf(name).join(', '))} flag: ${problem}`)
  if (flagTable[name].type === 'boolean') {
    if (!isTrue(value) && !/^(0|f|F|false|FALSE|False)$/.test(value ?? '')) throw invalid('it must be true or false')
    return isTrue(value)
  }
  if (value === undefined) throw new Error(`flag needs an argument: ${rawName}`)
  if (name === 'wait' && parseDuration(value) === undefined) throw invalid(durationError(value))
  if (name === 'verbosity' && !/^[+-]?\d+$/.test(value)) throw invalid('it must be a whole number')
  return value
}

const subcommandsOf = (path: string): string[] =>
  Object.keys(commands).filter((other) => other !== '' && other.split(' ').slice(0, -1).join(' ') === path)

export function helpOf(path: string): string {
  const { summary = '', takes } = commands[path] ?? {}
  const subcommands = subcommandsOf(path).map((other) => `  ${other.slice(path.length).trim().padEnd(15)}${commands[other]?.summary}`)
  const flags = flagsOf(path).map((name) => {
    const { type, help } = flagTable[name]
    return `  ${`${spellingsOf(name).join(', ')}${type === 'string' ? ' VALUE' : ''}`.padEnd(23)}${help}`
  })
  const usage = ['kind', path, subcommands.length > 0 ? '[command]' : takes, '[flags]'].filter(Boolean).join(' ')
  const sections = [
    [summary],
    ['Usage:', `  ${usage}`],
    subcommands.length > 0 ? ['Available Commands:', ...subcommands] : [],
    ['Flags:', ...flags],
  ]
  return sections.flatMap((lines) => lines.join('\n') || []).join('\n\n')
}
