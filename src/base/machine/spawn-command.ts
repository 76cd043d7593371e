/** Runs a user's command without a shell. On Windows, commands such as npm are batch files, for which cross-spawn uses cmd.exe. */
import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { CodedError } from '../errors.js'
import { spawnProblem } from './host-tools.js'

/** Rejects with 'CommandFailed' for an error that the child cannot emit, such as an argument that cannot reach a batch file. */
export async function spawnCommand(program: string, args: readonly string[], options: SpawnOptions): Promise<ChildProcess> {
  // Most starts of a cluster run no command.
  const { default: spawn } = await import('cross-spawn')
  try {
    return spawn(program, args, options)
  } catch (cause) {
    throw new CodedError('CommandFailed', `Cannot run "${program}": ${spawnProblem(program, cause)}`, { cause })
  }
}
