/** Formats, checks, mounts and grows file systems on block devices (k8s.io/mount-utils SafeFormatAndMount). */
import { execFile } from 'node:child_process'
import { open } from 'node:fs/promises'
import { messageOf } from '../../../../base/errors.js'
import { findTool } from '../../../../base/machine/host-tools.js'
import { runTool } from './mount-points.js'

const blankBytes = 2 ** 20
const blkidFoundNothing = 2
const fsckErrorsRemain = 4
const formatFlags = new Map([
  ['ext3', ['-F', '-m0']],
  ['ext4', ['-F', '-m0']],
  ['xfs', ['-f']],
])

function requireTool(name: string): string {
  const path = name.includes('/') ? undefined : findTool(name)
  if (!path) throw new Error(`${name} is not installed on the node`)
  return path
}

function exitOf(program: string, ...args: string[]): Promise<{ code: unknown; output: string }> {
  return new Promise((resolve) => {
    execFile(program, args, (error, stdout, stderr) => resolve({ code: error ? error.code : 0, output: (stdout + stderr).trim() }))
  })
}

/** The type of the signature on a device, such as 'ext4' or 'LVM2_member'. Undefined if it has none. */
async function signatureOf(device: string): Promise<string | undefined> {
  const { code, output } = await exitOf(requireTool('blkid'), '-p', '-s', 'TYPE', '-s', 'PTTYPE', '-o', 'export', device)
  if (code === blkidFoundNothing) return undefined
  if (code !== 0) throw new Error(`failed to get disk format of disk ${device}: ${output}`)
  return /^TYPE=(.+)$/m.exec(output)?.[1] ?? 'a partition table'
}

async function startsWithZeros(device: string): Promise<boolean> {
  const file = await open(device)
  const { buffer } = await file.read(Buffer.alloc(blankBytes), 0, blankBytes, 0).finally(() => file.close())
  return buffer.every((byte) => byte === 0)
}

/** Upstream formats any device without a known signature. That would destroy what a pod wrote to it in Block mode. */
async function format(device: string, type: string): Promise<void> {
  if (!(await startsWithZeros(device)))
    throw new Error('it has no file system but holds data, so it is not formatted. To discard the data, fill its first MiB with zeros')
  await runTool(requireTool(`mkfs.${type}`), ...(formatFlags.get(type) ?? []), device)
}

async function repair(device: string): Promise<void> {
  const fsck = findTool('fsck')
  const result = fsck ? await exitOf(fsck, '-a', device) : undefined
  if (result?.code === fsckErrorsRemain)
    throw new Error(`'fsck' found errors on device ${device} but could not correct them: ${result.output}`)
}

/** Mounts a device. Unless `options` has 'ro', a blank device is formatted first, and an existing file system is checked. */
export async function formatAndMount(device: string, target: string, type: string, options: readonly string[]): Promise<void> {
  const existing = await signatureOf(device)
  if (!options.includes('ro')) await (existing ? repair(device) : format(device, type))
  else if (!existing) throw new Error(`cannot mount unformatted disk ${device} as we are manipulating it in read-only mode`)
  await runTool('mount', '-n', '-t', type, '-o', ['defaults', ...options].join(), device, target).catch((error: unknown) => {
    throw existing && existing !== type ? new Error(`it already contains ${existing}: ${messageOf(error)}`) : error
  })
}

/** Grows a mounted file system to the size of its device. */
export async function growFileSystem(device: string, mountPoint: string): Promise<void> {
  const type = await signatureOf(device)
  if (type === 'ext3' || type === 'ext4') return runTool(requireTool('resize2fs'), device)
  if (type === 'xfs') return runTool(requireTool('xfs_growfs'), '-d', mountPoint)
  if (type === 'btrfs') return runTool(requireTool('btrfs'), 'filesystem', 'resize', 'max', mountPoint)
  throw new Error(`resize of format ${type} is not supported for device ${device}`)
}
