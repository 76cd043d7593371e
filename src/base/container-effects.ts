/** The settings of I/O and clock faults inside containers. The names of methods and clocks are Chaos Mesh's. */

/** FUSE's names for file operations. The tracer maps system calls to them. */
export const ioMethods = [
  ...['lookup', 'getattr', 'setattr', 'readlink', 'access', 'statfs', 'getlk', 'setlk'],
  ...['open', 'create', 'read', 'write', 'flush', 'fsync', 'opendir', 'readdir', 'fsyncdir'],
  ...['mknod', 'mkdir', 'unlink', 'rmdir', 'symlink', 'rename', 'link'],
  ...['setxattr', 'getxattr', 'listxattr', 'removexattr'],
] as const
export type IoMethod = (typeof ioMethods)[number]

/** In the order of Linux's clock ids. */
export const clockNames: readonly string[] = [
  ...['REALTIME', 'MONOTONIC', 'PROCESS_CPUTIME_ID', 'THREAD_CPUTIME_ID', 'MONOTONIC_RAW'],
  ...['REALTIME_COARSE', 'MONOTONIC_COARSE', 'BOOTTIME', 'REALTIME_ALARM', 'BOOTTIME_ALARM'],
].map((name) => `CLOCK_${name}`)

export interface IoFilter {
  readonly volumePath: string
  /** A glob for the whole path. Default: everything in the volume. */
  readonly path?: string
  /** Default: all. */
  readonly methods?: readonly IoMethod[]
  readonly percent: number
}

export interface IoEffect extends IoFilter {
  readonly type: 'io'
  /** For choosing the calls that `percent` means. */
  readonly seed: number
  readonly errno?: number
  /** In milliseconds. */
  readonly delay?: number
  /** Whether statfs(2) reports no free space. */
  readonly isFull?: boolean
}

export interface ClockSkew {
  /** In milliseconds. */
  readonly timeOffset: number
  readonly clockIds: readonly string[]
}

/** It stays with the named containers when they restart. */
export type ContainerEffect = { readonly containerNames: readonly string[] } & (IoEffect | ({ readonly type: 'clock' } & ClockSkew))

/** A glob as an RE2 pattern. `*`, `?` and `[a-z]` stay within one name, and a name of two stars stands for any number of names. */
export function pathPattern(glob: string): string {
  const translate = (token: string): string => {
    if (token === '/**/') return '/(?:.*/)?'
    if (token === '/**') return '/.*'
    if (token === '*') return '[^/]*'
    if (token === '?') return '[^/]'
    if (token.length === 1) return token === '[' ? token : `\\${token}`
    const members = token.slice(token[1] === '!' ? 2 : 1, -1).replace(/[\\^[\]]/g, '\\$&')
    return token[1] === '!' ? `[^/${members}]` : `[${members}]`
  }
  return `(?s)^${glob.replace(/\/\*\*(?:\/\*\*)*(?:\/|$)|\[!?.[^\]]*\]|[*?.+^$|(){}[\]\\]/g, (token) => translate(token.replace(/^(\/\*\*)+/, '/**')))}$`
}
