import {
  existsSync,
  lutimesSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import t from 'tap'
import { volumeMountsFor } from '../../../../src/base/node-layout.js'
import { pathsToInherit } from '../../../../src/cluster/threads/drivers/inherit-paths.js'
import { expandNodeMounts, locateNodePath, prepareNodePath } from '../../../../src/kubernetes/node/runtime/drivers/node-files.js'
import { isOwnEntry, setPlaceholders } from '../../../../src/kubernetes/node/runtime/drivers/placeholders.js'

const skip = process.platform !== 'linux' && 'only Linux runs containers'

/** An oci node, beside a folder of the user's. */
function ociNode(t, more = (_mine: string) => ({})) {
  const directory = `${t.testdir({ node: { logs: { pod: { '0.log': '' } } } })}/node`
  // Not in the checkout, which may be below a folder that a test replaces with a link to this one, such as /var.
  const parent = mkdtempSync('/tmp/troupe-mine-')
  t.teardown(() => rmSync(parent, { recursive: true }))
  const mine = `${parent}/mine`
  mkdirSync(mine)
  writeFileSync(`${mine}/key`, 'private')
  const onNode = (path: string) => ({ directory, path, hasOwnRoot: true, ...more(mine) })
  return {
    directory,
    root: `${directory}/root`,
    mine,
    onNode,
    prepare: (path: string, type = '') => prepareNodePath(onNode(path), { type }),
    mountsOf: (path: string, mount = {}) =>
      expandNodeMounts([{ hostPath: '/stale', containerPath: '/v', readOnly: false, onNode: onNode(path), ...mount }]),
  }
}

t.test("paths resolve in the node's file system", { skip }, async (t) => {
  const { directory, root, mine, prepare } = ociNode(t)
  t.equal(await prepare('/'), root)
  t.equal(await prepare('/var/lib//kubelet/plugins/x/'), `${directory}/plugins/x`)
  t.equal(await prepare('/var/run/a'), `${root}/run/a`)
  t.equal(await prepare('/dev/shm'), `${root}/dev/shm`)
  t.equal(await prepare('/dev/null', 'CharDevice'), '/dev/null')
  t.match(readFileSync(await prepare('/etc/hosts', 'File'), 'utf8'), /^127\.0\.0\.1\tlocalhost/)
  await t.rejects(prepare(`${mine}/key`, 'File'), {
    message: `is not a file. A node has its own files. To use this machine's, start the cluster with --node-mount ${mine}/key:`,
  })
  for (const path of [mine, '/usr/share/troupe-app/a', '/dev/troupe-app', `${directory}/a`]) t.equal(await prepare(path), root + path)
  symlinkSync('/var/log/pods/pod/0.log', `${directory}/log-links/a.log`)
  t.equal(await prepare('/var/log/containers/a.log', 'File'), `${directory}/logs/pod/0.log`)
  symlinkSync('loop', `${root}/loop`)
  await t.rejects(prepare('/loop'), /too many levels/)
  await t.rejects(prepare('/etc/hosts/a'), { code: 'ENOTDIR' })
  await t.rejects(prepare('/sys/troupe-missing'))
  await t.rejects(prepare('/var/log/troupe-missing/a', 'FileOrCreate'), { code: 'ENOENT' })
  for (const type of ['Directory', 'File', 'Socket', 'CharDevice', 'BlockDevice'])
    await t.rejects(prepare('/var/log/troupe-missing', type), /hostPath type check failed: \/var\/log\/troupe-missing is not a/)
  t.notOk(existsSync(`${root}/var/log/troupe-missing`) || existsSync(`${root}/sys/troupe-missing`))
})

t.test("no link leads out of the node's files", { skip }, async (t) => {
  const { directory, root, mine, onNode, prepare, mountsOf } = ociNode(t)
  await prepare(mine)
  symlinkSync(mine, `${root}/absolute`)
  symlinkSync(`${'../'.repeat(40)}${mine}`, `${root}/relative`)
  symlinkSync(mine, `${directory}/in-kubelet`)
  for (const path of ['/absolute', '/relative', '/var/lib/kubelet/in-kubelet', `/../..${mine}`, `/proc/self/root${mine}`]) {
    t.equal(await prepare(`${path}/new`, 'FileOrCreate'), `${root}${mine}/new`, path)
    t.equal(locateNodePath(onNode(`${path}/key`)).location, `${root}${mine}/key`)
    t.match(mountsOf(path), [{ hostPath: root + mine }])
  }
  t.match(mountsOf('/', { subPath: 'absolute' }), [{ hostPath: root, subPath: mine.slice(1) }])
  t.throws(() => mountsOf('/var/lib/kubelet', { subPath: 'in-kubelet' }), { code: 'CreateContainerConfig' })

  // A pod reaches these through /var/lib/kubelet/root, where no mount covers them.
  for (const path of ['/usr/share', '/var', '/etc']) {
    rmSync(root + path, { recursive: true, force: true })
    symlinkSync(mine, root + path)
  }
  t.equal(await prepare('/var/made'), `${root}${mine}/made`)
  t.equal(await prepare('/usr/share/other'), `${root}${mine}/other`)
  renameSync(root, `${root}.old`)
  symlinkSync(mine, root)
  await t.rejects(prepare('/a'), /root must be a directory/)
  t.strictSame(readdirSync(mine), ['key'])
})

t.test("the node's root shows only system folders of the machine, read-only", { skip }, async (t) => {
  const { directory, mountsOf } = ociNode(t)
  const ofMachine = mountsOf('/').filter(({ hostPath }) => !hostPath.startsWith(directory))
  t.has(new Set(ofMachine.map(({ containerPath }) => containerPath)), new Set(['/v/proc', '/v/sys', '/v/dev', '/v/usr/bin']))
  t.strictSame(
    ofMachine.filter(({ readOnly }) => !readOnly),
    [],
  )
  t.strictSame(
    ofMachine.filter(({ containerPath }) => /^\/v\/(home|root|tmp|var|opt|usr\/(local|src))/.test(containerPath)),
    [],
  )
  t.match(mountsOf('/', { subPath: 'sys' }), [{ hostPath: '/sys', readOnly: true }])
  t.match(mountsOf('/dev', { propagation: 'Bidirectional' }), [{ hostPath: '/dev', readOnly: true }])
})

t.test("an older node's root loses its mount points, and keeps its files", { skip }, async (t) => {
  const { root, mine, prepare } = ociNode(t)
  mkdirSync(`${root}/etc`, { recursive: true })
  writeFileSync(`${root}/etc/own`, '')
  writeFileSync(`${mine}/hosts`, '')
  setPlaceholders(mine, `${root}/etc`)
  t.match(readFileSync(await prepare('/etc/hosts', 'File'), 'utf8'), 'localhost')
  t.strictSame(
    ['own', 'key'].map((name) => existsSync(`${root}/etc/${name}`)),
    [true, false],
  )
})

t.test("an inherited path is the machine's, together with the node's entries in it", { skip }, async (t) => {
  const { root, mine, prepare, mountsOf } = ociNode(t, (path) => ({ inherited: [{ path, readOnly: false }] }))
  t.equal(await prepare(`${mine}/new`), `${mine}/new`)
  t.equal(await prepare(`${mine}/../beside`), `${root}${mine}/../beside`.replace('mine/../', ''))
  mkdirSync(`${root}${mine}/own`, { recursive: true })
  t.match(mountsOf(mine), [{ hostPath: root + mine }, { hostPath: `${mine}/key`, containerPath: '/v/key', readOnly: false }])
})

t.test('a data directory inherits the fewest paths, and never the root or the kernel', { skip }, async (t) => {
  const dir = t.testdir({ a: { inner: {}, link: t.fixture('symlink', '../b') }, b: { inner: {} }, mounted: {} })
  const writable = (path: string) => ({ path, readOnly: false })
  const readOnly = (path: string) => ({ path, readOnly: true })
  const needless = ['/', '/var/log', '/proc', '/dev/null', '/var/lib/kubelet/pods', `${dir}/missing`, `${dir}/mounted`, `${dir}/a/inner`]
  const needed = [writable(`${dir}/a`), readOnly(`${dir}/b`), writable(`${dir}/a/link`), writable(`${dir}/b/inner`)]
  const uses = [...needless.map(writable), readOnly('/usr/bin'), readOnly(`${dir}/a`), ...needed]
  t.strictSame(pathsToInherit(uses, [{ hostPath: '/site', nodePath: `${dir}/mounted`, readOnly: false }]), needed)
})

t.test("only a provisioned volume's own path leads to it", async (t) => {
  const volume = `/data/volumes/pvc-${'a'.repeat(36)}`
  const paths = ['/data/volumes', '/data/volumes/../pki', `${volume}x`, volume, `${volume}/file`]
  t.strictSame(volumeMountsFor(paths, ['/data/volumes']), [{ hostPath: volume, nodePath: volume, readOnly: false }])
})

t.test('a cri node is the machine', { skip }, async (t) => {
  const { directory, mine } = ociNode(t)
  t.equal(await prepareNodePath({ directory, path: `${mine}/new` }, { type: '' }), `${mine}/new`)
  t.equal(await prepareNodePath({ directory, path: '/var/lib/kubelet/plugins' }, { type: '' }), `${directory}/plugins`)
})

t.test("a container's own mounts win over the node's, and a Bidirectional mount gets none", { skip }, async (t) => {
  const { directory, onNode } = ociNode(t)
  const logs = { hostPath: '/var/log', containerPath: '/logs', readOnly: true, onNode: onNode('/var/log') }
  const sourcesOf = (mounts, at) => expandNodeMounts(mounts).flatMap((mount) => (mount.containerPath === at ? mount.hostPath : []))
  t.strictSame(sourcesOf([logs], '/logs/pods'), [`${directory}/logs`])
  t.strictSame(sourcesOf([{ hostPath: '/own', containerPath: '/logs/pods/' }, logs], '/logs/pods'), [])
  t.strictSame(sourcesOf([{ ...logs, propagation: 'Bidirectional' }], '/logs/pods'), [])
  t.match(expandNodeMounts([{ ...logs, subPath: 'pods/a' }]), [{ hostPath: `${directory}/logs`, subPath: 'a' }])
})

t.test("placeholders go with the host's files, and the node's own files stay", { skip }, async (t) => {
  const root = t.testdir({ host: { kept: '', gone: '', changed: '', filled: {}, link: t.fixture('symlink', 'kept') }, copy: { own: '' } })
  setPlaceholders(`${root}/host`, `${root}/copy`)
  for (const name of ['gone', 'changed', 'filled']) rmSync(`${root}/host/${name}`, { recursive: true })
  mkdirSync(`${root}/host/changed`)
  writeFileSync(`${root}/copy/filled/data`, '')
  lutimesSync(`${root}/copy/filled`, 86_399, 86_399)
  const own = readdirSync(`${root}/copy`).filter((name) => isOwnEntry(`${root}/copy/${name}`, `${root}/host/${name}`))
  t.strictSame(own, ['filled', 'own'])
  t.strictSame(readdirSync(`${root}/copy`), ['filled', 'kept', 'link', 'own'])
})
