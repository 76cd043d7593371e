/** Problems with the files and certificates of a cluster or a joined node. */
import { X509Certificate } from 'node:crypto'
import { readdir, statfs } from 'node:fs/promises'
import { messageOf } from '../../../../base/errors.js'
import type { Problem } from '../types.js'

/** With less than this, a write of one large object fails. */
const freeBytesMin = 1024 * 1024

/** `expected` names entries that the directory must have besides its version file. */
export async function dataDirProblems(path: string, expected: readonly string[]): Promise<Problem[]> {
  const problem = (message: string) => [{ actor: 'data-directory', message }]
  try {
    const [names, disk] = await Promise.all([readdir(path), statfs(path)])
    const missing = ['version', ...expected].filter((name) => !names.includes(name))
    if (missing.length > 0) return problem(`Files were deleted from ${path}, and a restart will not find them: ${missing.join(', ')}`)
    // Root may use the reserved blocks. Some file systems report no totals.
    const freeBytes = (process.getuid?.() === 0 ? disk.bfree : disk.bavail) * disk.bsize
    if (disk.blocks > 0 && freeBytes < freeBytesMin)
      return problem(`No space left on the disk of ${path}: ${Math.floor(freeBytes / 1024)} KiB are free`)
    return disk.files > 0 && disk.ffree === 0 ? problem(`No space left on the disk of ${path}: it has no free inodes`) : []
  } catch (error) {
    const isGone = (error as NodeJS.ErrnoException).code === 'ENOENT'
    return problem(isGone ? `${path} was deleted, and a restart will find no data` : `Cannot read ${path}: ${messageOf(error)}`)
  }
}

/** `certificates` maps a description to PEM. */
export function certificateProblems(certificates: Readonly<Record<string, string>>, now: number, advice: string): Problem[] {
  return Object.entries(certificates).flatMap(([name, pem]) => {
    const { validFrom, validTo } = new X509Certificate(pem)
    const from = new Date(validFrom)
    const to = new Date(validTo)
    const problem = (text: string) => [{ actor: 'certificates', message: `The ${name} certificate ${text}` }]
    if (now < from.getTime()) return problem(`is not valid until ${from.toISOString()}. Check this host's clock`)
    return now > to.getTime() ? problem(`expired at ${to.toISOString()}. ${advice}`) : []
  })
}
