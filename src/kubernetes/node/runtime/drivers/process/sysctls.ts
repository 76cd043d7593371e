/**
 * Pod sysctls on the process runtime. Each container has an IPC namespace, whose parameters are set when it starts. The network belongs to
 * the host, so net.* sysctls are rejected.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { messageOf } from '../../../../../base/errors.js'
import { quoted } from '../shell.js'
import type { Level } from './level.js'

export type Sysctls = Readonly<Record<string, string>>

const run = promisify(execFile)

/** Returns shell commands that set the sysctls. `proc` is a shell word for the path at which /proc is mounted. */
export function sysctlCommands(sysctls: Sysctls | undefined, proc: string): string {
  return Object.entries(sysctls ?? {})
    .map(([name, value]) => `printf %s ${quoted(value)} > ${proc}/sys/${name.replaceAll('.', '/')} || exit 125\n`)
    .join('')
}

/** Tries the sysctls in scratch namespaces, and rejects with the reason if they cannot be set. */
export async function checkSysctls(level: Level, sysctls: Sysctls | undefined): Promise<void> {
  const names = Object.keys(sysctls ?? {})
  if (!names.length) return
  if (level.name === 'plain') throw new Error(`cannot set sysctl "${names[0]}": containers have no namespaces on this node`)
  const ofNetwork = names.find((name) => name.startsWith('net.'))
  if (ofNetwork) throw new Error(`cannot set sysctl "${ofNetwork}": pods have the network of their node`)
  const script = `mount -t proc proc /proc || exit 125\n${sysctlCommands(sysctls, '/proc')}`
  await run(level.tools['unshare'] ?? 'unshare', [...level.unshare, '-f', level.tools['sh'] ?? 'sh', '-c', script]).catch(
    (error: unknown) => {
      const reason = (error as { stderr?: string }).stderr?.trim() || messageOf(error)
      throw new Error(`cannot set sysctls ${names.join(', ')}: ${reason}`)
    },
  )
}
