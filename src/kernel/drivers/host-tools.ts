/** Finding system programs. Many live in sbin directories, which an ordinary user's PATH often lacks. */
import { accessSync, constants, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, isAbsolute, join } from 'node:path'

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

/** The absolute path of a program on toolPath(). An absolute name is only checked. */
export function findTool(name: string): string | undefined {
  const candidates = isAbsolute(name)
    ? [name]
    : toolPath()
        .split(delimiter)
        .map((directory) => join(directory, name))
  return candidates.find((candidate) => {
    try {
      accessSync(candidate, constants.X_OK)
      return statSync(candidate).isFile()
    } catch {
      return false
    }
  })
}
