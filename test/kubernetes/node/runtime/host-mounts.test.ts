/** What the process runtime and removeTree() do with the host's mounts. The file runs again in a mount namespace of its own. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { removeTree } from '../../../../src/base/machine/user-namespace.js'
import { startProcess } from '../../../../src/kubernetes/node/runtime/drivers/process/container-process.js'
import { probeLevel } from '../../../../src/kubernetes/node/runtime/drivers/process/level.js'
import { prepareRootfs } from '../../../../src/kubernetes/node/runtime/drivers/process/rootfs.js'

const base = process.env['TROUPE_TEST_MOUNTS']

function tmpfs(path, files = {}) {
  mkdirSync(path, { recursive: true })
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', path])
  for (const [name, content] of Object.entries(files)) writeFileSync(join(path, name), content)
  return path
}

function bind(source, target) {
  execFileSync('mount', ['--bind', source, target])
  return target
}

const security = { supplementalGroups: [], addCapabilities: [], dropCapabilities: [] }

/** The container's directory has a name that mount options cannot hold. */
async function outputOf(script, args, { mounts = [], readOnly = false, hidden = [] } = {}) {
  const directory = mkdtempSync(join(base, 'state', 'a b,c:d-'))
  const level = probeLevel(directory)
  const rootfs = prepareRootfs({ directory, kind: level.root, readOnly, mounts, hidden: [join(base, 'state'), ...hidden], files: {} })
  const argv = ['sh', '-c', `exec 2>&1; ${script}`, 'sh', ...args]
  const container = await startProcess({ argv, env: { PATH: process.env['PATH'] }, cwd: '/', hostname: 'c', security, rootfs }, level)
  return (await Promise.all([text(container.stdout), container.started]))[0].trim().split('\n')
}

if (base) {
  tmpfs(join(base, 'state'))

  t.test('a container reads every mounted file system, and its writes reach none', async (t) => {
    const names = ['plain', 'plain/nested', 'plain/nested/a/deeper', 'with space', 'a,b', 'a:b', 'back\\slash', 'new\nline', '"é\'#']
    const dirs = names.map((name) => tmpfs(join(base, 'all', name), { file: 'host\n', gone: '' }))
    tmpfs(join(base, 'all/covered/inner'))
    dirs.push(tmpfs(join(base, 'all/covered'), { file: 'host\n', gone: '' }))
    const script = 'for d; do cat "$d/file"; echo pod > "$d/file"; cat "$d/file"; rm "$d/gone"; mkdir "$d/made"; done'
    t.same(
      await outputOf(script, dirs),
      dirs.flatMap(() => ['host', 'pod']),
    )
    for (const dir of dirs)
      t.same(
        [readFileSync(join(dir, 'file'), 'utf8'), existsSync(join(dir, 'gone')), existsSync(join(dir, 'made'))],
        ['host\n', true, false],
      )
    t.match(await outputOf('touch "$1/x"', [dirs[1]], { readOnly: true }), [/Read-only file system/])
  })

  t.test('a mounted file is a copy, or read-only if it is large', async (t) => {
    const dir = tmpfs(join(base, 'files'), { small: 'host\n', large: 'x'.repeat(2 << 20), a: '', b: '' })
    const files = [bind(join(dir, 'small'), join(dir, 'a')), bind(join(dir, 'large'), join(dir, 'b'))]
    t.match(await outputOf('echo pod >> "$1"; cat "$1"; wc -c < "$2"; echo pod > "$2"', files), ['host', 'pod', '2097152', /Read-only/])
    t.same(
      files.map((file) => readFileSync(file).length),
      [5, 2 << 20],
    )
  })

  t.test('a file system that overlayfs refuses is read-only', async (t) => {
    const dir = join(base, 'refused')
    mkdirSync(dir)
    bind('/proc/sys/kernel/random', dir)
    t.same(await outputOf('ls "$1/boot_id"; grep " $1 " /proc/mounts | grep -c " ro,"', [dir]), [`${dir}/boot_id`, '1'])
  })

  t.test('volumes, owners and hidden directories work inside a mounted file system', async (t) => {
    const dir = tmpfs(join(base, 'home'))
    chownSync(dir, 1234, 5678)
    chmodSync(dir, 0o1751)
    const secret = tmpfs(join(dir, 'secret'), { key: 'key' })
    const volume = tmpfs(join(base, 'volume'))
    const mounts = [{ hostPath: volume, containerPath: join(dir, 'app/data'), readOnly: false }]
    const script = 'echo pod > "$1/app/data/file"; stat -c "%u %g %a" "$1"; ls "$1/secret"'
    t.same(await outputOf(script, [dir], { mounts, hidden: [secret] }), ['1234 5678 1751'])
    t.same(readdirSync(volume), ['file'])
    t.same(readdirSync(dir), ['secret'])
  })

  t.test('removeTree() follows no link and enters no mount', async (t) => {
    const mine = tmpfs(join(base, 'mine'), { precious: '' })
    const tree = join(base, 'state', 'tree')
    mkdirSync(join(tree, 'a/mount point'), { recursive: true })
    writeFileSync(join(tree, 'a/junk'), '')
    symlinkSync(mine, join(tree, 'link'))
    symlinkSync(join(base, 'state'), join(base, 'alias'))
    bind(mine, join(tree, 'a/mount point'))
    await t.rejects(removeTree(join(base, 'alias', 'tree')), /a file system is mounted at ".*mount point"/)
    t.same(readdirSync(mine), ['precious'])
    t.same([readdirSync(tree), readdirSync(join(tree, 'a'))], [['a'], ['mount point']])
  })

  // The shell that creates the containers' pipes would keep this process alive.
  t.on('complete', ({ ok }) => setImmediate(() => process.exit(ok ? 0 : 1))).end()
} else {
  const skip = (process.getuid?.() !== 0 || spawnSync('unshare', ['-m', 'true']).status !== 0) && 'needs overlayfs: run as root'
  if (skip) t.pass('in a mount namespace', { skip })
  else {
    // Containers have their own /tmp.
    const dir = mkdtempSync('/var/tmp/troupe-mounts-')
    const env = { ...process.env, TROUPE_TEST_MOUNTS: dir }
    const { status } = spawnSync('unshare', ['-m', process.execPath, ...process.argv.slice(1)], { env, stdio: 'inherit' })
    rmSync(dir, { recursive: true })
    process.exit(status ?? 1)
  }
}
