/** Runs programs in the network namespace of a command. Without root, they are root of its user namespace. */
import { type ChildProcess, execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { findTool } from '../../../../base/machine/host-tools.js'

const packages = { unshare: 'util-linux', nsenter: 'util-linux', mount: 'mount', ip: 'iproute2', nft: 'nftables' }

export const isRoot = (): boolean => process.getuid?.() === 0

export function tool(name: keyof typeof packages): string {
  const path = findTool(name)
  if (!path) throw new Error(`${name} is missing: install ${packages[name]}`)
  return path
}

/** The words to put before a program. */
export const inside = ({ pid }: ChildProcess): string[] => [
  tool('nsenter'),
  '-t',
  String(pid),
  '-n',
  ...(isRoot() ? [] : ['-U', '--preserve-credentials']),
  '--',
]

export async function run([program = '', ...args]: readonly string[], input = ''): Promise<void> {
  const running = promisify(execFile)(program, args)
  running.child.stdin?.on('error', () => {}).end(input)
  await running.catch((error) => {
    throw new Error(error.stderr?.trim() || error.message)
  })
}

/** Call it only after untilEntered(). */
export const configure = (holder: ChildProcess, ipCommands: readonly string[]): Promise<void> =>
  run([...inside(holder), tool('ip'), '-batch', '-'], `${ipCommands.join('\n')}\n`)

/** The process that holds a namespace prints a line once it is inside. */
export function untilEntered(holder: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    let errors = ''
    holder.stderr?.on('data', (chunk) => (errors += chunk))
    holder.stdout?.once('data', resolve)
    holder.on('error', reject).once('close', () => reject(new Error(errors.trim() || 'unshare failed')))
  })
}
