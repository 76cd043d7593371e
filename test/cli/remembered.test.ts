/** `troupe up` restarts a cluster with its last options and nodes. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { recall } from '../../src/cli/remembered.js'
import { flagCatalog } from '../../src/kubernetes/flags/catalog.js'
import { createCluster } from '../../src/library/index.js'
import { troupe } from '../support/troupe.js'

t.setTimeout(300_000)
const root = realpathSync(mkdtempSync(join(tmpdir(), 'remembered-')))
process.chdir(root)
t.teardown(() => rmSync(root, { recursive: true, force: true }))

/** A function that does what a successful start does to one data directory, given commander's values and a configuration file. */
function starts() {
  const dir = mkdtempSync(join(root, 'data-'))
  writeFileSync(join(dir, 'version'), '1\n')
  writeFileSync(join(dir, 'state.json'), '{"runtime":"sim"}')
  const start = async (flags = {}, file = undefined) => {
    const recalled = await recall(dir, file ?? {}, file ? { ...flags, config: 'cluster.yaml' } : flags)
    await recalled.save()
    return recalled
  }
  return Object.assign(start, { dir })
}

t.test('flags override remembered options and are remembered in turn', async (t) => {
  const start = starts()
  await start({ nodes: 1, disable: ['dns'], kubeletArg: ['max-pods=5', 'cluster-domain=a'], backupDir: '/b' })
  const second = await start({ nodes: 2, disable: ['proxy'], kubeletArg: ['max-pods=6'], backupKeep: 3 })
  t.same(second.remembered, ['--kubelet-arg cluster-domain=a', '--backup-dir /b'])
  t.strictSame((await start()).options, {
    nodes: 2,
    disable: ['proxy'],
    kubelet: { 'max-pods': '6', 'cluster-domain': 'a' },
    backup: { directory: '/b', keep: 3 },
  })
  await start({ forget: ['nodes', 'backup-dir', 'kubelet-arg=max-pods'] })
  t.strictSame((await start()).options, { disable: ['proxy'], kubelet: { 'cluster-domain': 'a' } })
  t.strictSame((await start({ forget: ['all'], nodes: 4 })).options, { nodes: 4 })
  await t.rejects(start({ forget: ['addon'] }), { code: 'InvalidOption', message: /did you mean addons/ })
})

t.test('removed nodes stay away until the number of nodes is given', async (t) => {
  const start = starts()
  await start({ nodes: 2 })
  writeFileSync(join(start.dir, 'state.json'), '{"runtime":"sim","removedNodes":["node-2","node-5"]}')
  t.strictSame((await start()).options, { nodes: 2, skipNodes: ['node-2'] })
  t.strictSame((await start({ skipNodes: ['node-1'] })).options, { nodes: 2, skipNodes: ['node-1'] })
  t.strictSame((await start({ nodes: 2 })).options, { nodes: 2 })
})

t.test('options for one start are not remembered', async (t) => {
  const start = starts()
  await start(
    { name: 'a', dataDir: 'd', manifests: ['m.yaml'], takeOver: true, detach: true, json: true, restore: 'r' },
    { ephemeral: false },
  )
  t.strictSame((await start()).options, {})
})

t.test('a configuration file replaces what the last one set, and nothing else', async (t) => {
  const start = starts()
  await start({ port: 7000, replicas: 1 }, { nodes: 1, chaos: true })
  t.strictSame((await start({ nodes: 2 })).options, { port: 7000, replicas: 1, nodes: 2, chaos: true })
  t.strictSame((await start({}, { port: 7001 })).options, { port: 7001, replicas: 1, nodes: 2 })
})

t.test('paths are remembered in absolute form', async (t) => {
  const start = starts()
  const apiServer = ['audit-policy-file=p', 'audit-log-path=-', 'cert-dir=c', 'service-account-key-file=a,/b', 'tls-sni-cert-key=c,k:x,y']
  await start({ kubeconfig: 'k', pki: 'p', addons: 'logs', addonOption: ['logs.caFile=ca', 'logs.index=i'], kubeApiserverArg: apiServer })
  t.strictSame((await start()).options, {
    kubeconfig: `${root}/k`,
    pki: `${root}/p`,
    addons: 'logs',
    addonOptions: { logs: { caFile: `${root}/ca`, index: 'i' } },
    kubeApiServer: {
      'audit-policy-file': `${root}/p`,
      'audit-log-path': '-',
      'cert-dir': `${root}/c`,
      'service-account-key-file': `${root}/a,/b`,
      'tls-sni-cert-key': `${root}/c,${root}/k:x,y`,
    },
  })
  for (const [component, { acts }] of Object.entries(flagCatalog))
    for (const name of Object.keys(acts).filter((one) => /(?<!-max)-(files?|dir|path)$/.test(one))) {
      await start({}, { [component]: { [name]: 'x' } })
      t.equal((await start()).options[component][name], `${root}/x`, name)
    }
})

t.test("a password is private, and an add-on's options go with the add-on", async (t) => {
  const start = starts()
  await start({ addons: 'logs', addonOption: ['logs.opensearch=https://admin:se@cret@127.0.0.1:9200'] })
  t.same((await start()).remembered, ['--addons logs', '--addon-option logs.opensearch=https://***@127.0.0.1:9200'])
  t.equal(statSync(join(start.dir, 'options.json')).mode & 0o777, 0o600)
  t.strictSame((await start({ addons: 'cloud' })).options, { addons: 'cloud', addonOptions: {} })
  writeFileSync(join(start.dir, 'options.json'), '{')
  await t.rejects(start(), { code: 'FileUnusable', message: /--forget all/ })
})

t.test('a directory without remembered options keeps its shape, and then the changes to its nodes', async (t) => {
  const dataDir = join(root, 'cluster')
  mkdirSync(dataDir)
  const first = await createCluster({ dataDir, runtime: 'sim', nodes: 4, replicas: 1, addons: 'cloud' })
  await first.nodes.remove('node-1').finally(first.stop)
  const env = { TROUPE_STATE_DIR: join(root, 'state'), XDG_DATA_HOME: join(root, 'share') }
  const run = async (line: string) => {
    const { code, stdout, stderr } = await troupe(line.split(' '), env)
    if (code !== 0) throw new Error(`troupe ${line}: ${stderr}`)
    return stdout + stderr
  }
  const nodes = async () => JSON.parse(await run('node list --json')).map(({ name }) => name)
  t.teardown(() => run('down'))
  t.match(await run('up -d --data-dir cluster'), /^Remembered.*: --nodes 4 .*node-1.* --replicas 1 --addons cloud$/m)
  await run('node remove node-3')
  await run('node add extra')
  await run('down')
  await t.rejects(run('up -d --addons nonsense'), /unknown add-on/)
  t.match(await run('up -d'), `Remembered data directory: ${dataDir}\nRemembered options (drop with --forget): --nodes 4`)
  t.same(await nodes(), ['node-2', 'node-4', 'extra'])
  t.match(await run('instance list'), /extra/)
  await run('down')

  const library = await createCluster({ dataDir, runtime: 'sim', nodes: 1, replicas: 1 })
  t.teardown(library.stop)
  t.same(
    library.nodes.list().map(({ name }) => name),
    ['node-1', 'extra'],
    'the library uses only the options that it is given',
  )
  t.throws(() => library.cloud.instances(), { code: 'AddonDisabled' })
})
