/** Which owners this process can give to files. */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'

type IdKind = 'uid' | 'gid'

export interface IdMapping {
  /** Equal for processes that see the same owners on the same files. */
  readonly key: string
  /** Whether this process is root, of the machine or of its user namespace. */
  readonly canChown: boolean
  has(kind: IdKind, id: number): boolean
}

const linesOf = (path: string): string[] => (existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [])

export function currentIdMapping(): IdMapping {
  const rangesOf = (kind: IdKind) => linesOf(`/proc/self/${kind}_map`).map((line) => line.trim().split(/\s+/).map(Number))
  const ranges = { uid: rangesOf('uid'), gid: rangesOf('gid') }
  const canChown = process.geteuid?.() === 0
  return {
    key: createHash('sha256')
      .update(JSON.stringify([canChown, ranges]))
      .digest('hex')
      .slice(0, 8),
    canChown,
    has: (kind, id) => canChown && ranges[kind].some(([first = 0, , count = 0]) => id >= first && id < first + count),
  }
}
