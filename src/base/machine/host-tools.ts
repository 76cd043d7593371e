/** Finding system programs. Many live in sbin directories, which an ordinary user's PATH often lacks. */
import { accessSync, constants, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, delimiter, isAbsolute, join } from 'node:path'
import { messageOf } from '../errors.js'

/** Undefined for a user who has neither $HOME nor a passwd entry. */
export function homeDirectory(): string | undefined {
  try {
    return homedir() || undefined
  } catch {
    return undefined
  }
}

/** PATH followed by the sbin directories. */
export function toolPath(): string {
  const own = (process.env['PATH'] || '/usr/local/bin:/usr/bin:/bin').split(delimiter).filter(isAbsolute)
  return [...new Set([...own, '/usr/local/sbin', '/usr/sbin', '/sbin'])].join(delimiter)
}

/** False also where the path cannot be examined, as in a folder that this user may not search. */
export function isFile(path: string, mode: number = constants.F_OK): boolean {
  try {
    accessSync(path, mode)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

export const isExecutable = (path: string): boolean => isFile(path, constants.X_OK)

const candidatesOn = (path: string, name: string): string[] => path.split(delimiter).map((directory) => join(directory, name))

/** The absolute path of a program on toolPath(). An absolute name is only checked. */
export function findTool(name: string): string | undefined {
  const file = process.platform === 'win32' && !name.endsWith('.exe') ? `${name}.exe` : name
  return (isAbsolute(name) ? [name] : candidatesOn(toolPath(), file)).find(isExecutable)
}

/**
 * Whether a spawn failed because the program is not on the PATH. execvp(3) then reports the error of an unusable entry, if there is
 * one, instead of ENOENT: EACCES for a folder that this user may not search, and ENOTDIR for a file.
 */
export function isNotInstalled(program: string, error: unknown): boolean {
  const { code = '' } = error as NodeJS.ErrnoException
  if (basename(program) !== program || !['ENOENT', 'EACCES', 'ENOTDIR'].includes(code)) return false
  return code === 'ENOENT' || !candidatesOn(process.env['PATH'] ?? '', program).some((candidate) => isFile(candidate))
}

/** Why a program could not be started. */
export const spawnProblem = (program: string, error: unknown): string =>
  isNotInstalled(program, error) ? `${program} is not on the PATH (ENOENT)` : messageOf(error)
