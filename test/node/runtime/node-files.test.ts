import { existsSync, lutimesSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { expandNodeMounts, prepareNodePath } from '../../../src/node/runtime/drivers/node-files.js'
import { isOwnEntry, setPlaceholders } from '../../../src/node/runtime/drivers/placeholders.js'

const options = { ownsVarLog: true }
const skip = process.platform !== 'linux' && 'only Linux runs containers'

t.test("paths resolve in the node's file system", { skip }, async (t) => {
  const root = t.testdir({ node: { logs: { pod: { '0.log': '' } } }, file: '' })
  const directory = `${root}/node`
  const prepare = (path, type = '') => prepareNodePath({ directory, path }, { type }, options)
  t.equal(await prepare('/var/lib//kubelet/plugins/x/'), `${directory}/plugins/x`)
  t.equal(await prepare('/var/log/troupe-app/a'), `${directory}/root/var/log/troupe-app/a`)
  t.equal(await prepare(`${root}/new/a`), `${root}/new/a`)
  symlinkSync('/var/log/pods/pod/0.log', `${directory}/log-links/a.log`)
  t.equal(await prepare('/var/log/containers/a.log', 'File'), `${directory}/logs/pod/0.log`)
  symlinkSync('loop', `${root}/loop`)
  await t.rejects(prepare(`${root}/loop`), /too many levels/)
  await t.rejects(prepare(`${root}/file/a`), { code: 'ENOTDIR' })
  await t.rejects(prepare('/sys/troupe-missing'))
  await t.rejects(prepare('/var/log/troupe-missing/a', 'FileOrCreate'), { code: 'ENOENT' })
  for (const type of ['Directory', 'File', 'Socket', 'CharDevice', 'BlockDevice'])
    await t.rejects(prepare('/var/log/troupe-missing', type), /hostPath type check failed: \/var\/log\/troupe-missing is not a/)
  t.notOk(existsSync(`${directory}/root/var/log/troupe-missing`) || existsSync(`${directory}/root/sys`))
})

t.test("a container's own mounts win over the node's, and a Bidirectional mount gets none", { skip }, async (t) => {
  const directory = t.testdir()
  const logs = { hostPath: '/var/log', containerPath: '/logs', readOnly: true, onNode: { directory, path: '/var/log' } }
  const sourcesOf = (mounts, at) => expandNodeMounts(mounts, options).flatMap((mount) => (mount.containerPath === at ? mount.hostPath : []))
  t.strictSame(sourcesOf([logs], '/logs/pods'), [`${directory}/logs`])
  t.strictSame(sourcesOf([{ hostPath: '/own', containerPath: '/logs/pods/' }, logs], '/logs/pods'), [])
  t.strictSame(sourcesOf([{ ...logs, propagation: 'Bidirectional' }], '/logs/pods'), [])
  t.match(expandNodeMounts([{ ...logs, subPath: 'pods/a' }], options), [{ hostPath: `${directory}/logs`, subPath: 'a' }])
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
