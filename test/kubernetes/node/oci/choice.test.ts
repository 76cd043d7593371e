/** The runtime preference list, the fallback and its explanation. */
import { spawnSync } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findTool } from '../../../../src/base/machine/host-tools.js'
import { parseIdRanges } from '../../../../src/base/machine/user-namespace.js'
import { runtimeBanner } from '../../../../src/cli/runtime-banner.js'
import { candidateRuntimes, parseRuntimes } from '../../../../src/cluster/config/runtime-preference.js'
import { chooseRuntime } from '../../../../src/cluster/threads/drivers/runtime.js'
import { signalNumber } from '../../../../src/kubernetes/node/runtime/drivers/oci/container-process.js'
import { useEnvironment } from '../../../support/environment.js'
import { missingForOci } from '../../../support/oci.js'

t.setTimeout(120_000)

t.test('preference lists and data directories', async (t) => {
  const candidates = (wanted, stored = {}) => candidateRuntimes(parseRuntimes(wanted), stored).join()
  for (const [wanted, stored, expected] of [
    [undefined, {}, 'oci'],
    ['auto', { used: 'sim' }, 'sim'],
    [undefined, { used: 'process' }, 'process'],
    [undefined, { used: 'oci' }, 'oci'],
    [['oci', 'sim'], {}, 'oci,sim'],
    ['oci, process', { used: 'process' }, 'process'],
    ['process,oci', { used: 'oci' }, 'oci'],
    ['oci,process', { ofSnapshot: 'process' }, 'process'],
  ])
    t.equal(candidates(wanted, stored), expected, `${wanted} on ${JSON.stringify(stored)}`)
  for (const [wanted, used] of [
    ['oci', 'process'],
    ['process', 'oci'],
    ['sim', 'process'],
    ['process', 'sim'],
  ])
    t.throws(() => candidates(wanted, { used }), { code: 'InvalidOption', message: `cannot change to ${wanted}. Give --runtime ${used}` })
  for (const ofSnapshot of ['process', 'sim'])
    for (const wanted of [undefined, 'oci'])
      t.throws(() => candidates(wanted, { ofSnapshot }), { code: 'InvalidOption', message: `again with --runtime ${ofSnapshot}` })
  for (const bad of ['', 'docker', 'oci,', [], 7, null]) t.throws(() => parseRuntimes(bad), { code: 'InvalidOption' })
  const dataDir = t.testdir({ 'state.json': '{"loopback":0,"port":6443}' })
  t.match(await chooseRuntime({ runtime: 'oci,process', dataDir }), { name: 'process', skipped: /keeps its runtime/ }, 'an older directory')
})

t.test('a missing engine', { skip: missingForOci() }, async (t) => {
  const bin = t.testdir()
  for (const tool of ['sh', 'mount', 'unshare', 'nsenter', 'apt-get']) symlinkSync(findTool(tool) ?? '/bin/false', join(bin, tool))
  useEnvironment(t, { PATH: bin, TROUPE_OCI_ENGINE: 'crun' })
  const banner = runtimeBanner(await chooseRuntime({ runtime: 'oci,process' })).join('\n')
  t.match(banner, /^Runtime +process.*Skipped +oci: crun is not installed.*To fix +apt-get install crun /s)
  await t.rejects(chooseRuntime({ runtime: 'oci' }), { code: 'RuntimeUnavailable', message: /run: apt-get install crun/ })
  await t.rejects(chooseRuntime({}), {
    code: 'RuntimeUnavailable',
    message: /^.*run: apt-get install crun.*\n.*--in docker.*\n.*--runtime sim.*$/,
  })
  for (const options of [{ nodes: 0 }, { disable: ['kubelet'] }, { advertiseAddress: '192.0.2.1' }])
    t.match(await chooseRuntime(options), { detail: /not used/ }, JSON.stringify(options))
})

t.test('forbidden user namespaces', { skip: missingForOci() }, async (t) => {
  const module = JSON.stringify(new URL('../../../../src/cluster/threads/drivers/runtime.js', import.meta.url))
  const program = `import(${module}).then((m) => m.chooseRuntime({ runtime: 'oci,process' })).then(JSON.stringify).then(console.log)`
  // The limit belongs to the new user namespace, so the machine's own stays as it is.
  const script = 'echo 0 >/proc/sys/user/max_user_namespaces && exec env -u NODE_OPTIONS "$@"'
  const args = ['--map-user=4321', '--map-group=4321', '--keep-caps', 'sh', '-c', script, 'sh', process.execPath, '-e', program]
  t.match(JSON.parse(spawnSync('unshare', args, { encoding: 'utf8' }).stdout), {
    name: 'process',
    skipped: /user namespaces are forbidden by user.max_user_namespaces=0/,
    fix: /sudo sysctl -w user.max_user_namespaces=/,
  })
})

t.test('subuid files and stop signals', async (t) => {
  const text = 'other:1:5\nme:100:10\nme:105:10\n# comment\n1000:200:20\nme:300:0\n'
  t.same(parseIdRanges(text, ['me', '1000']).map(Object.values), [
    [100, 10],
    [200, 20],
  ])
  t.same(['SIGQUIT', 'int', '9', 'SIGRTMIN+3', 'SIGRTMAX-1'].map(signalNumber), [3, 2, 9, 37, 63])
  t.throws(() => signalNumber('SIGSOON'), /invalid stop signal/)
})
