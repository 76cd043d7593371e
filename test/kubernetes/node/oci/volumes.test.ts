/** Local volumes, block devices and DRA drivers on the oci runtime. The cases are in volumes-cases.ts. */
import { execFileSync } from 'node:child_process'
import { existsSync, truncateSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { imageArchive, missingForImages, missingPrograms } from '../../../support/images.js'
import { isolated, missingForOci } from '../../../support/oci.js'

const skip =
  missingForOci() ||
  missingForImages(['busybox']) ||
  missingPrograms({ '/sbin/mkfs.ext3': 'e2fsprogs' }) ||
  (!existsSync('/dev/loop-control') && 'this machine has no loop devices')

/** A loop device on a new file that starts with `text`. */
function attachDisk(t, file: string, text: string): string {
  writeFileSync(file, text)
  truncateSync(file, 16 * 2 ** 20)
  const device = execFileSync('losetup', ['--find', '--show', file], { encoding: 'utf8' }).trim()
  t.teardown(() => void execFileSync('losetup', ['--detach', device]))
  return device
}

t.setTimeout(600_000)
for (const identity of ['root', 'subuids'] as const)
  t.test(identity, { skip, timeout: 280_000 }, async (t) => {
    const directory = t.testdir()
    const disks = { BLANK: attachDisk(t, `${directory}/blank`, ''), RAW: attachDisk(t, `${directory}/raw`, 'hello\n') }
    const env = { ...disks, ARCHIVE: await imageArchive('busybox') }
    const { args, remove } = isolated(identity, new URL('./volumes-cases.js', import.meta.url), env)
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout: 280_000 }, 'cases')
  })
