/** The parsing and validation of the options `publish` and `nodeMounts`. No runtime is started. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { join, resolve } from 'node:path'
import t from 'tap'
import { recall } from '../../../src/cli/remembered.js'
import { readConfigFile } from '../../../src/cluster/config/config-file.js'
import { withAbsolutePaths } from '../../../src/cluster/config/drivers/absolute-paths.js'
import { parseNodeMount } from '../../../src/cluster/config/node-mounts.js'
import { resolveOptions } from '../../../src/cluster/config/options.js'
import { describePorts, mergePublish, parsePublish } from '../../../src/cluster/config/published-ports.js'
import { openMountSources } from '../../../src/cluster/threads/drivers/mount-sources.js'
import { probePublished } from '../../../src/cluster/threads/drivers/probe-published.js'

t.test('ports and mounts are parsed', async (t) => {
  const ports = {
    '80': '127.0.0.1:80 -> 80',
    '127.0.0.1:8080:80/tcp': '127.0.0.1:8080 -> 80',
    '8081:127.254.0.2:80': '127.0.0.1:8081 -> 127.254.0.2:80',
    '[::]:0:53/UDP@node-2': '[::]:0 -> 53/udp@node-2',
  }
  for (const [text, described] of Object.entries(ports)) t.equal(describePorts([parsePublish(text)]), described)
  const mounts = {
    'a:/b//c/': ['a', '/b/c', false, undefined],
    'C:/a@b:/c:ro,rslave@node-1': ['C:/a@b', '/c', true, 'node-1'],
    'a:/b@node-1': ['a', '/b', false, 'node-1'],
    'a:/b/@scope:rw': ['a', '/b/@scope', false, undefined],
  }
  for (const [text, expected] of Object.entries(mounts)) {
    const { hostPath, nodePath, readOnly, node } = parseNodeMount(text)
    t.strictSame([hostPath, nodePath, readOnly, node], expected, text)
  }
})

t.test('invalid or conflicting ports and mounts are refused', async (t) => {
  const refuses = (options, message) => t.throws(() => resolveOptions({ runtime: 'oci', ...options }), { code: 'InvalidOption', message })
  for (const text of ['', '0', '65536:80', '80:', 'web', '80:10.0.0.1:80', '80:127.1:80', '1-2', '80/sctp', '[x]:1:2', '80@node-4'])
    refuses({ publish: [text] }, `Cannot publish "${text}"`)
  for (const text of [
    'a',
    'a:b',
    'a:/',
    'a:/b:z',
    'a:/b:ro,rw',
    'a:/b:rshared',
    'a:/b/..',
    'a:/sys/b',
    'a:/var/lib/kubelet',
    'a:/b@server:0',
    'a:/b@node-1:ro',
  ])
    refuses({ nodeMounts: [text] }, `Cannot mount "${text}"`)
  refuses({ publish: ['80', '0.0.0.0:80:81'] }, /same port/)
  refuses({ nodeMounts: ['a:/b', 'c:/b/'] }, /same NODE_PATH/)
  for (const other of [{ runtime: 'sim' }, { runtime: 'process' }, { nodes: 0 }, { advertiseAddress: '192.0.2.1' }])
    for (const given of [{ publish: ['80'] }, { nodeMounts: ['a:/b'] }]) refuses({ ...given, ...other }, /must be omitted/)
  t.equal(resolveOptions({ runtime: 'oci', publish: ['80', '80/udp', '[::]:80', '0:1', '0:1'] }).publish.length, 5)
})

t.test('a busy port is refused', async (t) => {
  const busy = { tcp: createServer().listen(0, '127.0.0.1'), udp: createSocket('udp4').bind(0, '127.0.0.1') }
  await Promise.all(Object.values(busy).map((socket) => once(socket, 'listening')))
  const probe = (text) => probePublished([parsePublish(text)], '0.0.0.0', [6443])
  for (const [protocol, socket] of Object.entries(busy)) {
    await t.rejects(probe(`${socket.address().port}:80/${protocol}`), { code: 'ListenFailed', message: /in use.*--publish 0:80/ })
    socket.close()
  }
  await t.rejects(probe('6443:80'), /API server/)
})

t.test('a missing mount source is created, and a source in the data directory is refused', async (t) => {
  const dir = t.testdir({ data: {} })
  const warnings = []
  const open = (path) => openMountSources([parseNodeMount(`${join(dir, path)}:/a`)], join(dir, 'data'), (text) => warnings.push(text))
  t.throws(() => open('data/nodes/a'), /data directory/)
  open('data2/a')
  t.strictSame([existsSync(join(dir, 'data/nodes')), existsSync(join(dir, 'data2/a')), warnings.length], [false, true, 1])
})

t.test('files and flags combine', async (t) => {
  const file = ['80@a', '80/udp@a', '443@a', '81:80']
  t.strictSame(mergePublish(['8080:80'], file), [...file.slice(1), '8080:80'])
  t.strictSame(await withAbsolutePaths({ nodeMounts: ['a:/b:ro@c'] }), { nodeMounts: [`${resolve('a')}:/b:ro@c`] })
})

t.test('remembered options with container.publish are migrated, and a configuration file with it is refused', async (t) => {
  const options = { container: { engine: 'docker', publish: ['8080:80'] } }
  const current = { container: { engine: 'docker' }, publish: ['8080:80'] }
  t.throws(() => readConfigFile('file', JSON.stringify(options)), { code: 'FileUnusable', message: /container: unknown field "publish"/ })
  const dir = t.testdir({ version: '1\n', 'state.json': '{"runtime":"oci"}', 'options.json': JSON.stringify({ options }) })
  t.strictSame((await recall(dir, {}, {})).options, { ...current, addons: 'none' })
  t.strictSame((await recall(dir, {}, { publish: ['90'] })).options.publish, ['90'])
  t.equal((await recall(dir, {}, { forget: ['publish'] })).options.publish, undefined)
})
