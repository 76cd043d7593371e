import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { findTool } from '../../../../src/base/machine/host-tools.js'
import { openDataDir } from '../../../../src/cluster/threads/drivers/data-dir.js'
import { isLocked } from '../../../../src/cluster/threads/drivers/directory-lock.js'
import { pidScope, startOf } from '../../../../src/cluster/threads/drivers/process-identity.js'
import { isWindows, noLinks, noSpecialFiles } from '../../../support/platform.js'

const root = mkdtempSync(join(tmpdir(), 'troupe-lock-'))
t.teardown(() => rmSync(root, { recursive: true }))
/** Longer than a socket's address may be. */
const newDir = () => mkdtempSync(join(root, 'd'.repeat(100)))
const shortDir = () => mkdtempSync(join(root, 'd'))

const container = [findTool('unshare') ?? 'unshare', '-Urpn', '--fork', '--kill-child', '--mount-proc']
const needsNamespaces = { skip: spawnSync(container[0], [...container.slice(1), 'true']).status !== 0 && 'needs user namespaces' }

const opens = `const { openDataDir } = await import('${import.meta.resolve('../../../../src/cluster/threads/drivers/data-dir.js')}')
  console.log(await openDataDir(process.argv[1]).then(() => 'locked', (error) => error.code))`
const locksByPid = `const { startOf } = await import('${import.meta.resolve('../../../../src/cluster/threads/drivers/process-identity.js')}')
  fs.writeFileSync(process.argv[1] + '/lock', process.pid + ' ' + startOf(process.pid) + '\\n')
  console.log('locked')`

/** A process that tries to lock the directory and stays until crash(). */
async function contender(t, dir, { prefix = [], env = {}, script = opens } = {}) {
  const code = `import fs from 'node:fs'; ${script}; process.stdin.resume().on('end', () => process.reallyExit(1))`
  const [program, ...args] = [...prefix, process.execPath, '--input-type=module', '-e', code, dir]
  const child = spawn(program, args, { env: { ...process.env, ...env }, stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  const crash = () => {
    if (prefix.length > 0) child.stdin.end()
    else child.kill('SIGKILL')
    return closed
  }
  t.teardown(crash)
  return { outcome: String((await once(child.stdout, 'data'))[0]).trim(), pid: child.pid, crash }
}

const withoutFlock = { PATH: '/nowhere' }

for (const [method, env] of Object.entries({ flock: {}, socket: withoutFlock })) {
  t.test(`${method}: the lock holds across PID and network namespaces, and ends with its process`, needsNamespaces, async (t) => {
    const dir = newDir()
    const first = await contender(t, dir, { prefix: container, env })
    t.equal(first.outcome, 'locked')
    t.match(readFileSync(join(dir, 'lock'), 'utf8'), new RegExp(`^1 \\d+ ${method} `))
    t.equal((await contender(t, dir, { prefix: container, env })).outcome, 'DataDirInUse', 'the same pid in another container')
    await t.rejects(openDataDir(dir), { code: 'DataDirInUse', message: /process 1 in another container/, details: { pid: 1 } })
    t.ok(await isLocked(dir))
    await first.crash()
    t.notOk(await isLocked(dir))
    t.equal((await contender(t, dir, { prefix: container, env })).outcome, 'locked')
  })

  t.test(`${method}: a paused holder keeps the lock, and a killed one loses it`, async (t) => {
    const dir = newDir()
    const first = await contender(t, dir, { env })
    if (!isWindows) process.kill(first.pid, 'SIGSTOP')
    await t.rejects(openDataDir(dir), { code: 'DataDirInUse', details: { pid: first.pid } })
    t.equal((await contender(t, dir, { env: withoutFlock })).outcome, 'DataDirInUse')
    await first.crash()
    t.equal((await contender(t, dir, { env: withoutFlock })).outcome, 'locked')
  })
}

/** Imitates macOS, and hides /proc from sockets. */
const onMac = (script) => `Object.defineProperty(process, 'platform', { value: 'darwin' })
  const { Server, Socket } = await import('node:net')
  for (const [prototype, name] of [[Server.prototype, 'listen'], [Socket.prototype, 'connect']]) {
    const original = prototype[name]
    prototype[name] = function (...args) {
      if (JSON.stringify(args).includes('/proc/')) throw new Error('no /proc')
      return original.apply(this, args)
    }
  }
  ${script}`

t.test('without /proc, a long path is locked by a socket too', { skip: noSpecialFiles }, async (t) => {
  const dir = newDir()
  const links = mkdtempSync('/tmp/troupe-links-')
  t.teardown(() => rmSync(links, { recursive: true }))
  const start = (TMPDIR, script = opens) => contender(t, dir, { script: onMac(script), env: { TMPDIR } })
  const first = await start(links)
  t.equal(first.outcome, 'locked')
  t.match(readFileSync(join(dir, 'lock'), 'utf8'), / socket /)
  t.equal((await start(join(links, 'missing'))).outcome, 'DataDirInUse', 'where no link can be made, the pid decides')
  writeFileSync(join(dir, 'lock'), `${process.pid} 1 socket ${pidScope()}\n`)
  t.equal((await start(dir)).outcome, 'DataDirInUse', 'otherwise the socket does, even with a long TMPDIR')
  await first.crash()
  const releases = opens.replace("() => 'locked'", "async (opened) => (await opened.release(), 'released')")
  t.equal((await start(links, releases)).outcome, 'released')
  t.same([readdirSync(dir), readdirSync(links)], [['version'], []], 'neither a crash nor a release leaves anything')
})

t.test('one of many simultaneous starts takes over a stale lock', async (t) => {
  const dir = newDir()
  await (await contender(t, dir)).crash()
  const results = await Promise.allSettled(Array.from({ length: 8 }, () => openDataDir(dir)))
  const winners = results.flatMap(({ value }) => value ?? [])
  t.equal(winners.length, 1)
  t.same(new Set(results.flatMap(({ reason }) => reason?.code ?? [])), new Set(['DataDirInUse']))
  await winners[0].release()
  t.same(readdirSync(dir), ['version'])
})

t.test('a lock file that names a running process is stale unless that process holds it', async (t) => {
  const [dir, copy] = [shortDir(), shortDir()]
  const held = await openDataDir(dir)
  // After a reboot too, a process can have the recorded pid and start time.
  cpSync(dir, copy, { recursive: true, filter: (path) => !path.endsWith('.sock') })
  await t.resolves(openDataDir(copy).then((opened) => opened.release()))
  await held.release()
})

t.test('a second release leaves the next holder alone', async (t) => {
  const dir = newDir()
  const first = await openDataDir(dir)
  await first.release()
  const second = await openDataDir(dir)
  await first.release()
  t.ok(await isLocked(dir))
  await second.release()
})

t.test('the lock of a release that records only a pid', async (t) => {
  const dir = newDir()
  const opened = await openDataDir(dir)
  t.same(readFileSync(join(dir, 'lock'), 'utf8').split(' ').slice(0, 2), [String(process.pid), startOf(process.pid)], 'it can read ours')
  await opened.release()
  const old = await contender(t, dir, { script: locksByPid })
  await t.rejects(openDataDir(dir), { code: 'DataDirInUse', details: { pid: old.pid } })
  await old.crash()
  // Node cannot read a process's start time on Windows.
  const reusedPid = isWindows ? [] : [`${process.pid} 1\n`]
  for (const stale of [readFileSync(join(dir, 'lock')), ...reusedPid, '', '\0\0\0']) {
    writeFileSync(join(dir, 'lock'), stale)
    await t.resolves(openDataDir(dir).then((opened) => opened.release()))
  }

  await t.test('in a container of this host', needsNamespaces, async (t) => {
    await contender(t, dir, { prefix: container, script: locksByPid })
    await t.rejects(openDataDir(dir), { code: 'DataDirInUse' })
  })
  await t.test('in an invisible namespace, with a runtime server', { skip: noSpecialFiles }, async (t) => {
    const short = shortDir()
    writeFileSync(join(short, 'version'), '1\n')
    writeFileSync(join(short, 'state.json'), '{}')
    writeFileSync(join(short, 'lock'), `${old.pid} 1\n`)
    const server = createServer().listen(join(short, 'runtime.sock'))
    await once(server, 'listening')
    await t.rejects(openDataDir(short), { code: 'DataDirInUse' })
    server.close()
  })
})

t.test('a file of the user that is named "lock" is kept', { skip: noLinks() }, async (t) => {
  const [plain, linked, folder] = [newDir(), newDir(), newDir()]
  writeFileSync(join(plain, 'lock'), 'mine')
  writeFileSync(join(root, 'target'), '')
  symlinkSync(join(root, 'target'), join(linked, 'lock'))
  mkdirSync(join(folder, 'lock'))
  for (const dir of [plain, linked, folder]) {
    await t.rejects(openDataDir(dir), { code: 'DataDirUnusable' })
    t.ok(existsSync(join(dir, 'lock')))
  }
  t.equal(readFileSync(join(plain, 'lock'), 'utf8'), 'mine')
  t.equal(readFileSync(join(root, 'target'), 'utf8'), '')
})
