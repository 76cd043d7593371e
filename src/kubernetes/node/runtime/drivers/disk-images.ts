/**
 * The disks of power-loss volumes: ext4 in a sparse file, on a loop device. mount(8) sets the device to detach itself with its last
 * mount, and mounts end with the runtime server's namespace, so nothing is left even after SIGKILL.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chmod, mkdir, open, readFile, realpath, rename, rm, rmdir, truncate, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { getSystemErrorName, promisify } from 'node:util'
import { runTool } from './mount-points.js'

/** Without noauto_da_alloc, ext4 would write a replaced file early, to cover for a missing fsync. noinit_itable keeps the image sparse. */
const mountOptions = 'loop,nodev,noauto_da_alloc,noinit_itable'
const detachChecks = 20
const detachPauseMs = 50

const losetup = async (...args: string[]): Promise<string> => (await promisify(execFile)('losetup', args)).stdout.trim()

export const imageName = 'disk.img'

/** Creates a volume's directory, and returns the real path of its image. */
export async function imageIn(directory: string): Promise<string> {
  await mkdir(directory, { recursive: true, mode: 0o750 })
  return join(await realpath(directory), imageName)
}

/** Mounts an image, which replays its journal. A missing one is created with this size. */
export async function mountImage(image: string, bytes: number, target: string): Promise<void> {
  if (existsSync(image)) return attach(image, target)
  // The image gets its name only when it is complete.
  const draft = `${image}.new`
  await rm(draft, { force: true })
  await writeFile(draft, '', { mode: 0o600 })
  await truncate(draft, bytes)
  await runTool('mkfs.ext4', '-qF', '-m0', '-b4096', '-E', 'lazy_itable_init=1,lazy_journal_init=1', draft)
  await attach(draft, target)
  try {
    // Empty and writable by any user, like the provisioner's directories.
    await rmdir(join(target, 'lost+found'))
    await chmod(target, 0o777)
    await syncDirectory(target)
    await rename(draft, image)
    await syncDirectory(dirname(image))
  } catch (error) {
    await runTool('umount', '-n', target)
    throw error
  }
}

async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path)
  await directory.sync().finally(() => directory.close())
}

async function attach(image: string, target: string): Promise<void> {
  // The kernel detaches a device some time after the unmount. Until then, mount would return the file system that was shut down.
  for (let check = 1; await losetup('--associated', image); check++) {
    if (check === detachChecks) throw new Error(`${image} is still attached to a loop device`)
    await sleep(detachPauseMs)
  }
  // A container's /dev lacks the devices that the kernel has added since its start.
  const [free = ''] = (await losetup('--find')).split(' ')
  if (!existsSync(free)) {
    const numbers = await readFile(`/sys/block/${basename(free)}/dev`, 'utf8')
    await runTool('mknod', '-m', '600', free, 'b', ...numbers.trim().split(':'))
  }
  await runTool('mount', '-n', '-t', 'ext4', '-o', mountOptions, image, target)
}

/** The file behind a device number, if that is a loop device. The encoding is that of makedev(3). */
async function backingFileOf(device: number): Promise<string | undefined> {
  const major = (device >>> 8) & 0xfff
  const minor = (device & 0xff) | ((device >>> 12) & 0xfff00)
  const line = await readFile(`/sys/dev/block/${major}:${minor}/loop/backing_file`, 'utf8').catch(() => undefined)
  return line?.slice(0, -1)
}

/**
 * Stops all writes to a mounted image at one instant, so that the unmount discards the page cache and the open journal transaction. A copy
 * of the image would instead race with writeback. `program` is `shutdown` of oci/programs.ts.
 */
export async function cutPower(image: string, target: string, program: string): Promise<void> {
  const root = await open(target)
  try {
    // The request would stop any ext4, the host's too. So the check and the request use one descriptor.
    if ((await backingFileOf((await root.stat()).dev)) !== image) throw new Error(`${image} is not mounted at ${target}`)
    const [code, signal] = await once(spawn(program, { stdio: [root.fd, 'ignore', 'ignore'] }), 'exit')
    if (code !== 0) throw new Error(`cannot shut down the file system of ${image}: ${signal ?? getSystemErrorName(-code)}`)
  } finally {
    await root.close()
  }
}
