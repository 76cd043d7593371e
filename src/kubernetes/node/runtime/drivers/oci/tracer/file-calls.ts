/** Which files an x86-64 system call acts on, and with which of FUSE's methods. */
import { constants, statSync } from 'node:fs'
import { join } from 'node:path'
import type { IoMethod } from '../../../../../../base/container-effects.js'
import { attempt } from '../../processes.js'
import { kindOf, linkOf, readBytes, resolvePath } from './procfs.js'

export interface FileAccess {
  readonly method: IoMethod
  /** As the container sees it. */
  readonly path: string
}

export interface Call {
  readonly tid: number
  readonly number: number
  readonly args: readonly bigint[]
}

type Decoder = (call: Call) => FileAccess[]

const AT_FDCWD = -100
const AT_SYMLINK_NOFOLLOW = 0x100
const AT_REMOVEDIR = 0x200
const PATH_MAX = 4096

const int = ({ args }: Call, index: number): number => Number(BigInt.asIntN(32, args[index] ?? 0n))

/** Undefined for pipes and sockets. */
function pathOfDescriptor(tid: number, fd: number): string | undefined {
  const link = linkOf(tid, fd === AT_FDCWD ? 'cwd' : `fd/${fd}`)
  return link?.startsWith('/') ? link.replace(/ \(deleted\)$/, '') : undefined
}

/** `at` and `name` are the positions of the arguments. With an empty name, a call acts on the descriptor itself. */
function locate(call: Call, at: number | undefined, name: number, follows: boolean) {
  const { tid, args } = call
  const bytes = args[name] ? readBytes(tid, 'mem', args[name], PATH_MAX) : Buffer.of(0)
  const given = bytes?.includes(0) ? bytes.toString('utf8', 0, bytes.indexOf(0)) : undefined
  const root = linkOf(tid, 'root')
  if (given === undefined || root === undefined) return undefined
  const base = given.startsWith('/') ? root : pathOfDescriptor(tid, at === undefined ? AT_FDCWD : int(call, at))
  if (base === undefined) return undefined
  if (given === '') return { path: base, isNamed: false, kind: () => 'file' }
  // After chroot(2), the thread's root is a directory of the container.
  const inRoot = resolvePath(tid, `${base.slice(root.length)}/${given}`, follows)
  return { path: join(root, inRoot), isNamed: true, kind: () => kindOf(tid, inRoot) }
}

const accesses = (method: IoMethod, file: ReturnType<typeof locate>): FileAccess[] =>
  file ? [...(file.isNamed ? [{ method: 'lookup' as const, path: file.path }] : []), { method, path: file.path }] : []

const onDescriptor =
  (method: IoMethod, index = 0): Decoder =>
  (call) => {
    const path = int(call, index) < 0 ? undefined : pathOfDescriptor(call.tid, int(call, index))
    return path === undefined ? [] : [{ method, path }]
  }

/** Acts on the target of a symbolic link. */
const onPath =
  (method: IoMethod): Decoder =>
  (call) =>
    accesses(method, locate(call, undefined, 0, true))

/** Acts on a symbolic link itself. */
const onEntry =
  (method: IoMethod, name = 0, at?: number): Decoder =>
  (call) =>
    accesses(method, locate(call, at, name, false))

const onPathAt =
  (method: IoMethod, flags?: number): Decoder =>
  (call) =>
    accesses(method, locate(call, 0, 1, flags === undefined || !(int(call, flags) & AT_SYMLINK_NOFOLLOW)))

const both =
  (first: Decoder, second: Decoder): Decoder =>
  (call) => [...first(call), ...second(call)]

function open(call: Call, at: number | undefined, name: number, flags: number): FileAccess[] {
  const file = locate(call, at, name, !(flags & constants.O_NOFOLLOW))
  const kind = file?.kind()
  // O_TMPFILE includes O_DIRECTORY.
  const creates = flags & 0x40_0000 || (flags & constants.O_CREAT && kind === undefined)
  return accesses(creates ? 'create' : kind === 'directory' ? 'opendir' : 'open', file)
}

const isDirectory = (call: Call) => attempt(() => statSync(`/proc/${call.tid}/fd/${int(call, 0)}`).isDirectory())

/** F_GETLK, F_SETLK and F_SETLKW, and their F_OFD_ variants. */
const lockMethods: Readonly<Record<number, IoMethod>> = { 5: 'getlk', 6: 'setlk', 7: 'setlk', 36: 'getlk', 37: 'setlk', 38: 'setlk' }

function fcntl(call: Call): FileAccess[] {
  const method = lockMethods[int(call, 1)]
  return method ? onDescriptor(method)(call) : []
}

const xattrMethods = ['setxattr', 'getxattr', 'listxattr', 'removexattr'] as const

const table: readonly (readonly [numbers: Readonly<Record<string, number>>, Decoder])[] = [
  [{ read: 0, pread64: 17, readv: 19, preadv: 295, preadv2: 327 }, onDescriptor('read')],
  [{ write: 1, pwrite64: 18, writev: 20, pwritev: 296, pwritev2: 328, fallocate: 285 }, onDescriptor('write')],
  [{ sendfile: 40 }, both(onDescriptor('read', 1), onDescriptor('write'))],
  [{ splice: 275, copy_file_range: 326 }, both(onDescriptor('read'), onDescriptor('write', 2))],
  [{ fsync: 74, fdatasync: 75 }, (call) => onDescriptor(isDirectory(call) ? 'fsyncdir' : 'fsync')(call)],
  [{ sync_file_range: 277, syncfs: 306 }, onDescriptor('fsync')],
  [{ close: 3 }, (call) => onDescriptor('flush')(call).filter(() => !isDirectory(call))],
  [{ open: 2 }, (call) => open(call, undefined, 0, int(call, 1))],
  [{ creat: 85 }, (call) => open(call, undefined, 0, constants.O_CREAT)],
  [{ openat: 257 }, (call) => open(call, 0, 1, int(call, 2))],
  [{ openat2: 437 }, (call) => open(call, 0, 1, attempt(() => readBytes(call.tid, 'mem', call.args[2] ?? 0, 4)?.readInt32LE()) ?? 0)],
  [{ getdents: 78, getdents64: 217 }, onDescriptor('readdir')],
  [{ stat: 4 }, onPath('getattr')],
  [{ fstat: 5 }, onDescriptor('getattr')],
  [{ lstat: 6 }, onEntry('getattr')],
  [{ newfstatat: 262 }, onPathAt('getattr', 3)],
  [{ statx: 332 }, onPathAt('getattr', 2)],
  [{ truncate: 76, chmod: 90, chown: 92, utime: 132, utimes: 235 }, onPath('setattr')],
  [{ ftruncate: 77, fchmod: 91, fchown: 93 }, onDescriptor('setattr')],
  [{ lchown: 94 }, onEntry('setattr')],
  [{ futimesat: 261, fchmodat: 268 }, onPathAt('setattr')],
  [{ utimensat: 280, fchmodat2: 452 }, onPathAt('setattr', 3)],
  [{ fchownat: 260 }, onPathAt('setattr', 4)],
  [{ access: 21 }, onPath('access')],
  [{ faccessat: 269 }, onPathAt('access')],
  [{ faccessat2: 439 }, onPathAt('access', 3)],
  [{ statfs: 137 }, onPath('statfs')],
  [{ fstatfs: 138 }, onDescriptor('statfs')],
  [{ fcntl: 72 }, fcntl],
  [{ flock: 73 }, onDescriptor('setlk')],
  [{ readlink: 89 }, onEntry('readlink')],
  [{ readlinkat: 267 }, onEntry('readlink', 1, 0)],
  [{ mknod: 133 }, onEntry('mknod')],
  [{ mknodat: 259 }, onEntry('mknod', 1, 0)],
  [{ mkdir: 83 }, onEntry('mkdir')],
  [{ mkdirat: 258 }, onEntry('mkdir', 1, 0)],
  [{ rmdir: 84 }, onEntry('rmdir')],
  [{ unlink: 87 }, onEntry('unlink')],
  [{ unlinkat: 263 }, (call) => onEntry(int(call, 2) & AT_REMOVEDIR ? 'rmdir' : 'unlink', 1, 0)(call)],
  [{ symlink: 88 }, onEntry('symlink', 1)],
  [{ symlinkat: 266 }, onEntry('symlink', 2, 1)],
  [{ link: 86 }, onEntry('link', 1)],
  [{ linkat: 265 }, onEntry('link', 3, 2)],
  [{ rename: 82 }, both(onEntry('rename'), onEntry('rename', 1))],
  [{ renameat: 264, renameat2: 316 }, both(onEntry('rename', 1, 0), onEntry('rename', 3, 2))],
  // From 188 on, each of these has three calls: for a path, a symbolic link and a descriptor.
  ...xattrMethods.flatMap((method, i) =>
    [onPath(method), onEntry(method), onDescriptor(method)].map((decoder, j) => [{ [method]: 188 + 3 * i + j }, decoder] as const),
  ),
]

const decoders = new Map(table.flatMap(([numbers, decoder]) => Object.values(numbers).map((number) => [number, decoder] as const)))

export const accessesOf = (call: Call): FileAccess[] => decoders.get(call.number)?.(call) ?? []
