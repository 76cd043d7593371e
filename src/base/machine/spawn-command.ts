/** Runs a user's command without a shell. On Windows, commands such as npm are batch files, which only cmd.exe can run. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { join } from 'node:path'
import { CodedError } from '../errors.js'
import { cmdShell } from '../shell.js'
import { findTool, isExecutable, isFile, spawnProblem } from './host-tools.js'

export { isNotInstalled, spawnProblem } from './host-tools.js'

/** The first match on PATH, if that is a batch file. */
function findBatchFile(program: string): string | undefined {
  const directories = /[\\/]/.test(program) ? [''] : (process.env['PATH'] ?? '').replaceAll('"', '').split(';').filter(Boolean)
  const extensions = /\.(com|exe|bat|cmd)$/i.test(program) ? [''] : ['.com', '.exe', '.bat', '.cmd']
  const found = directories
    .flatMap((directory) => extensions.map((extension) => join(directory, program + extension)))
    .find((path) => isFile(path))
  return found && /\.(bat|cmd)$/i.test(found) ? found : undefined
}

/** Whether a word names an executable file, by its path or on the PATH. */
export function isRunnable(program: string): boolean {
  if (/[\\/]/.test(program) ? isExecutable(program) : findTool(program)) return true
  return process.platform === 'win32' && findBatchFile(program) !== undefined
}

/** Throws 'InvalidOption' for an argument that cannot reach a batch file, and 'CommandFailed' for a spawn error that Node throws. */
export function spawnCommand(program: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  const batchFile = process.platform === 'win32' ? findBatchFile(program) : undefined
  try {
    if (batchFile === undefined) return spawn(program, args, options)
  } catch (cause) {
    throw new CodedError('CommandFailed', `Cannot run "${program}": ${spawnProblem(program, cause)}`, { cause })
  }
  if (args.some((arg) => /[\r\n]/.test(arg)))
    throw new CodedError('InvalidOption', `Cannot run "${program}": it is a batch file, whose arguments cannot contain line breaks`)
  const line = [batchFile, ...args].map(cmdShell.word).join(' ')
  // No AutoRun, extensions on for %cd:~,%, and no !VARIABLE!.
  const switches = ['/d', '/e:on', '/v:off', '/s', '/c']
  return spawn(process.env['ComSpec'] || 'cmd.exe', [...switches, `"${line}"`], { ...options, windowsVerbatimArguments: true })
}
