/** Runs a command on a node of a running cluster. The command is a child of this process, so it has the caller's terminal and pipes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { CodedError } from '../../base/errors.js'
import { processOf, type Registration } from './registry.js'
import { call } from './socket/call.js'

export interface NodeCommand {
  readonly node: string
  readonly command: readonly string[]
  /** The working directory on the node. Default '/'. */
  readonly directory?: string | undefined
  readonly env?: Readonly<Record<string, string>>
  /** Whether the command gets this process's standard input. Default true. */
  readonly readsInput?: boolean
  /** A file descriptor that the command gets as number 3. */
  readonly descriptor?: number
}

/** Finds what may be absolute paths in the arguments, including inside a script for `sh -c`. The command may create these on the node. */
const pathsIn = (words: readonly string[]): string[] =>
  words.flatMap((word) => [...(word.startsWith('/') ? [word] : []), ...(word.match(/(?<![\w./])\/[^\s"'`;|&<>()$*?]+/g) ?? [])])

/** Resolves with the command's exit code. */
export async function execOnNode(cluster: Registration, options: NodeCommand): Promise<number> {
  const { node, command, directory = '/', readsInput = true, descriptor } = options
  const refusal = (problem: string) => new CodedError('RuntimeUnavailable', `Cannot run a command on node "${node}": ${problem}`)
  const { container, socket } = cluster
  if (container && descriptor !== undefined) throw refusal('the cluster runs in a container, and so cannot open the files of this machine')
  if (!container && !processOf(cluster).localPid) throw refusal('the cluster runs in another PID namespace. Run the command there')
  const paths = pathsIn([directory, ...command.slice(1), ...Object.values(options.env ?? {})])
  const prefix = await call(socket, 'nodes.shell', { node, paths }, { timeoutMs: 60_000 })
  const env = {
    PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    HOME: '/root',
    HOSTNAME: node,
    ...(process.env['TERM'] && { TERM: process.env['TERM'] }),
  }
  // Pass the caller's variables through `env`, so that they affect only the command, and not the programs that enter the node.
  const given = Object.entries(options.env ?? {}).map((pair) => pair.join('='))
  const words = [...prefix, directory, ...(given.length > 0 ? ['env', '--', ...given] : []), ...command]
  const hasTerminal = readsInput && process.stdin.isTTY && process.stdout.isTTY
  const [program = '', ...args] = container ? [container.engine, 'exec', hasTerminal ? '-it' : '-i', container.name, ...words] : words
  const child = spawn(program, args, {
    env: container ? process.env : env,
    stdio: [readsInput ? 'inherit' : 'ignore', 'inherit', 'inherit', ...(descriptor === undefined ? [] : [descriptor])],
  })
  // Ignore Ctrl-C here. The terminal also sends it to the command, and an interactive shell keeps running after it.
  const ignore = (): void => {}
  if (hasTerminal) process.on('SIGINT', ignore)
  const [code, signal] = (await once(child, 'exit').finally(() => process.off('SIGINT', ignore))) as [number | null, NodeJS.Signals]
  return code ?? 128 + constants.signals[signal]
}
