/**
 * Implements the `docker`, `podman` and `nerdctl` wrapper scripts that `troupe kind` writes beside `kind`. The real kind's nodes are
 * containers on a network named "kind", and users' scripts rely on that. A command about a node or that network is emulated here, or fails
 * with an explanation. The wrapper passes all other commands to the real engine.
 */
import { execFile } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { exitCodes } from '../exit-codes.js'
import { type KindCluster, kindClusters } from '../local-clusters/kind-record.js'
import { execOnNode, type NodeCommand } from '../local-clusters/node-exec.js'
import { nodesOf, requireRunning, runningOf } from './clusters.js'
import { findProgram } from './launchers.js'
import { log, quoted } from './output.js'

/** Resolves with the exit code. */
type Action = () => Promise<number>

interface Node {
  readonly name: string
  readonly cluster: KindCluster
}

const execFlags = {
  env: { type: 'string', short: 'e', multiple: true },
  interactive: { type: 'boolean', short: 'i' },
  privileged: { type: 'boolean' },
  tty: { type: 'boolean', short: 't' },
  user: { type: 'string', short: 'u' },
  workdir: { type: 'string', short: 'w' },
} as const

const networkNote =
  'Troupe\'s nodes are not on the network "kind". Pulls reach a container\'s published port at localhost, and pods at host.docker.internal. ' +
  'Other programs reach the cluster through its kubeconfig and extraPortMappings'

/** Returns the action that handles an engine's command, or undefined if the real engine should run the command. */
export async function actionFor(engine: string, words: readonly string[]): Promise<Action | undefined> {
  const clusters = kindClusters()
  if (clusters.length === 0) return undefined
  const [verb = '', ...args] = words[0] === 'container' ? words.slice(1) : words
  if (['network', 'run', 'create'].includes(verb)) return networkAction(engine, verb, args)
  const nodes: Node[] = []
  for (const cluster of clusters) for (const name of await nodesOf(cluster).catch(() => cluster.nodes)) nodes.push({ name, cluster })
  const nodeNamed = (name: string | undefined): Node | undefined => nodes.find((node) => node.name === name)
  if (verb === 'exec') {
    // The flags end at the container's name.
    const options = { ...execFlags, 'env-file': { type: 'string' }, 'detach-keys': { type: 'string' } } as const
    const { tokens } = parseArgs({ args, options, strict: false, allowPositionals: true, tokens: true })
    const { index = args.length } = tokens.find(({ kind }) => kind === 'positional') ?? {}
    const node = nodeNamed(args[index])
    return node && unlessContainer(engine, node, () => exec(node, args.slice(0, index), args.slice(index + 1)))
  }
  const node = args.map((word) => nodeNamed(verb === 'cp' ? /^([^/:]+):/.exec(word)?.[1] : word)).find(Boolean)
  if (!node) return undefined
  const refusal = `${quoted(node.name)} is a node of Troupe, and not a container. ${alternativeTo(verb, node)}`
  return unlessContainer(engine, node, verb === 'cp' ? () => copy(node, args) : () => Promise.reject(new Error(refusal)))
}

/**
 * Returns `action`, unless the engine has a real container with the node's name, as the real kind creates. In that case the container wins
 * if the node's cluster is stopped, and the command fails as ambiguous if the cluster runs.
 */
async function unlessContainer(engine: string, { name, cluster }: Node, action: Action): Promise<Action | undefined> {
  const found = await outputOf(engine, 'container', 'inspect', '-f', '{{.Name}}', name)
  if (found?.trim().replace(/^\//, '') !== name) return action
  if (!(await runningOf(cluster))) return undefined
  const problem = `${quoted(name)} is both a container and a node of Troupe. Use "troupe node exec", or take Troupe's folder off the PATH`
  return () => Promise.reject(new Error(problem))
}

/** Runs the real engine and returns its standard output. Returns undefined if the engine is missing or fails. */
async function outputOf(engine: string, ...words: string[]): Promise<string | undefined> {
  const program = await findProgram(engine)
  if (!program) return undefined
  return promisify(execFile)(program, words).then(
    ({ stdout }) => stdout,
    () => undefined,
  )
}

function alternativeTo(verb: string, { name, cluster }: Node): string {
  const flag = `--name ${cluster.name}`
  if (['stop', 'kill', 'pause', 'start', 'unpause', 'restart'].includes(verb))
    return `Use "troupe node stop ${name} ${flag}" and "troupe node start"`
  if (verb === 'rm') return `Use "kind delete cluster --name ${cluster.kindName}"`
  if (verb === 'logs') return `Use "troupe logs kubelet-${name} ${flag}"`
  return `This machine cannot reach its address. "troupe status ${flag}" lists the URLs of the API server and of Services`
}

async function run({ name, cluster }: Node, options: Omit<NodeCommand, 'node'>): Promise<number> {
  const { running } = await requireRunning(cluster.kindName, `unknown cluster ${quoted(cluster.kindName)}`)
  const code = await execOnNode(running, { ...options, node: name })
  if (code !== 0)
    log(
      `Note: ${quoted(name)} is a node of Troupe, and not a container. It has this machine's programs, and no files of kubeadm or containerd.`,
    )
  return code
}

function exec(node: Node, flags: string[], command: readonly string[]): Promise<number> {
  const { values } = parseFlags('exec', () =>
    parseArgs({ args: flags.map((flag) => flag.replace(/^(--?[a-z]+)=true$/, '$1')), options: execFlags }),
  )
  if (command.length === 0) throw new Error('exec needs a command after the name of the node')
  if (!/^(root|0)(:(root|0))?$/.test(values.user ?? 'root')) throw new Error("on Troupe's nodes, commands run only as root")
  const env = (values.env ?? []).flatMap((text) => {
    const [, name = '', value = process.env[name]] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? []
    return value === undefined ? [] : [[name, value]]
  })
  return run(node, { command, directory: values.workdir, env: Object.fromEntries(env), readsInput: values.interactive === true })
}

const copyFlags = { 'follow-link': { type: 'boolean', short: 'L' }, quiet: { type: 'boolean', short: 'q' } } as const

/**
 * Emulates `docker cp` by running cp on the node. The local directory is passed to it as file descriptor 3. cp treats an existing target as
 * Docker does.
 */
async function copy(node: Node, args: string[]): Promise<number> {
  const { values, positionals } = parseFlags('cp', () => parseArgs({ args, options: copyFlags, allowPositionals: true }))
  const isOnNode = (path: string): boolean => path.startsWith(`${node.name}:`)
  const local = positionals.find((path) => !isOnNode(path))
  if (positionals.length !== 2 || local === undefined) throw new Error('cp needs one path on the node, and one on this machine')
  if (local === '-') throw new Error("on Troupe's nodes, cp takes no archive. Use exec with tar")
  const descriptor = openSync(dirname(local), 'r')
  const paths = positionals.map((path) =>
    isOnNode(path)
      ? path.slice(node.name.length + 1).replace(/^\/?/, '/')
      : `/proc/self/fd/3/${basename(local) || '.'}${local.endsWith('/') ? '/' : ''}`,
  )
  const command = ['cp', '-R', values['follow-link'] ? '-H' : '-P', '--preserve=mode,timestamps', ...paths]
  return run(node, { command, descriptor, readsInput: false }).finally(() => closeSync(descriptor))
}

function parseFlags<T>(verb: string, parse: () => T): T {
  try {
    return parse()
  } catch (cause) {
    throw new Error(`cannot run ${verb} on a node of Troupe: ${(cause as Error).message.split('. ')[0]}`, { cause })
  }
}

async function networkAction(engine: string, verb: string, args: readonly string[]): Promise<Action | undefined> {
  const [subcommand = '', ...rest] = args
  const usesNetwork =
    verb === 'network'
      ? ['connect', 'inspect'].includes(subcommand) && rest.includes('kind')
      : /(^| )--net(work)?[ =]kind( |$)/.test(args.join(' '))
  if (!usesNetwork) return undefined
  if ((await outputOf(engine, 'network', 'inspect', 'kind')) !== undefined) {
    log(`Warning: ${networkNote}`)
    return undefined
  }
  return async () => {
    const container = verb === 'network' && subcommand === 'connect' ? rest.at(-1) : undefined
    const ports = container && (await outputOf(engine, 'port', container))?.trim()
    if (!ports) throw new Error(`network kind not found${container ? `, and ${quoted(container)} publishes no port` : ''}. ${networkNote}`)
    log(`Warning: ${quoted(container)} was not connected. ${networkNote}. It publishes ${ports.split('\n').join(', ')}`)
    return exitCodes.ok
  }
}
