/**
 * The folder of a cluster's command socket must be private, because whoever can write to it can replace the socket and receive the user's
 * commands.
 */
import { chmodSync, chownSync, lstatSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { commandSocket } from '../../src/cli/local-clusters/registry.js'

const uid = process.getuid?.()
const skip = uid === undefined && 'Windows has named pipes'

/** Points TMPDIR to a new directory, and returns the path at which the folder for sockets is normally created. */
function usualFolder(t) {
  const dir = mkdtempSync('/tmp/troupe-socket-')
  t.teardown(() => rmSync(dir, { recursive: true }))
  process.env.TMPDIR = dir
  return join(dir, `troupe-${uid}`)
}

t.test("a user's clusters share one folder", { skip }, async (t) => {
  const usual = usualFolder(t)
  for (const name of ['one', 'two']) t.equal(dirname(await commandSocket(name)), usual)
})

const obstacles = {
  'a folder that all can write to': (path) => chmodSync(mkdirSync(path, { recursive: true }), 0o777),
  'a link to a private folder': (path) => symlinkSync(mkdtempSync(path), path),
  'a file': (path) => writeFileSync(path, '', { mode: 0o600 }),
  ...(uid === 0 && { "another user's folder": (path) => chownSync(mkdirSync(path, { recursive: true, mode: 0o700 }), 65534, 65534) }),
}
for (const [name, create] of Object.entries(obstacles))
  t.test(`with ${name} at the usual path, the socket is put in another, private folder`, { skip }, async (t) => {
    create(usualFolder(t))
    t.has(lstatSync(dirname(await commandSocket('one'))), { uid, mode: 0o40700 })
  })
