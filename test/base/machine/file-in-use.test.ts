/**
 * On Windows, a rename fails while another program, such as a virus scanner, has the file open, so it is retried. These tests fake the
 * platform's name and the errors.
 */
import fs, { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import t from 'tap'
import { writeAtomically } from '../../../src/base/machine/atomic-write.js'
import { renameWhenFreeSync } from '../../../src/base/machine/file-in-use.js'
import { openDisk } from '../../../src/store/drivers/disk.js'

/**
 * Sets process.platform, and makes the next calls of `method` fail with these codes. Returns `codes`, from which each failure removes one.
 */
function refuse(t, platform: string, method: 'rename' | 'rm', codes: string[]): string[] {
  const [original, own] = [fs.promises[method], process.platform]
  const install = (value: string, replacement) => {
    Object.defineProperty(process, 'platform', { value })
    fs.promises[method] = replacement
    syncBuiltinESMExports()
  }
  install(platform, (...args) =>
    codes.length > 0 ? Promise.reject(Object.assign(new Error('refused'), { code: codes.shift() })) : original(...args),
  )
  t.teardown(() => install(own, original))
  return codes
}

t.test('a file is replaced once it is free', async (t) => {
  const directory = t.testdir({ file: 'old' })
  refuse(t, 'win32', 'rename', ['EPERM', 'EBUSY', 'EACCES'])
  await writeAtomically(`${directory}/file`, 'new')
  t.equal(readFileSync(`${directory}/file`, 'utf8'), 'new')
})

t.test("the store's files are renamed and removed once they are free", async (t) => {
  const directory = t.testdir()
  for (const name of ['a', 'b']) writeFileSync(`${directory}/${name}`, '')
  const disk = await openDisk(directory, { syncs: false })
  await t.test('rename', (t) => refuse(t, 'win32', 'rename', ['EPERM']) && disk.rename('a', 'c'))
  await t.test('remove', (t) => refuse(t, 'win32', 'rm', ['EBUSY']) && disk.remove('b'))
  t.strictSame(readdirSync(directory), ['c'])
})

t.test('renameWhenFreeSync() retries until the file is free', async (t) => {
  const directory = t.testdir({ a: '' })
  refuse(t, 'win32', 'rename', [])
  const [original, codes] = [fs.renameSync, ['EPERM', 'EBUSY']]
  fs.renameSync = (from, to) => {
    if (codes.length > 0) throw Object.assign(new Error('refused'), { code: codes.shift() })
    original(from, to)
  }
  syncBuiltinESMExports()
  renameWhenFreeSync(`${directory}/a`, `${directory}/b`)
  t.strictSame([codes, readdirSync(directory)], [[], ['b']])
})

for (const [title, platform, code, attempts] of [
  ['another error is reported at once', 'win32', 'ENOSPC', 1],
  ['other systems do not wait', 'linux', 'EPERM', 1],
  ['a file that stays in use is reported', 'win32', 'EPERM', 10],
] as const)
  t.test(title, async (t) => {
    const directory = t.testdir({ file: 'old' })
    const left = refuse(t, platform, 'rename', Array(99).fill(code))
    await t.rejects(writeAtomically(`${directory}/file`, 'new'), { code })
    t.strictSame([99 - left.length, readdirSync(directory), readFileSync(`${directory}/file`, 'utf8')], [attempts, ['file'], 'old'])
  })
