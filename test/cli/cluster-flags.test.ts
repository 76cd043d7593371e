/** How the flags of `troupe up` and the configuration file become cluster options. No cluster starts here. */
import { resolve } from 'node:path'
import { Command } from 'commander'
import t from 'tap'
import { applyClusterFlags, clusterFlags } from '../../src/cli/program/cluster-flags.js'
import { readConfigFile } from '../../src/cluster/config/config-file.js'
import { resolveOptions } from '../../src/cluster/config/options.js'

function optionsOf(line, yaml = '') {
  const command = new Command().exitOverride()
  for (const flag of clusterFlags()) command.addOption(flag)
  return applyClusterFlags(readConfigFile('c.yaml', yaml), command.parse(line.split(' ').filter(Boolean), { from: 'user' }).opts())
}

t.test('flags and the file give the same options', async (t) => {
  for (const [line, options] of [
    ['', {}],
    ['--api-servers 2 --replicas 5 --spares 0 --etcd-port 0', { apiServers: 2, replicas: 5, spares: 0, etcdPort: 0 }],
    ['--hang-timeout 2s --start-timeout 1m30s', { hangMs: 2000, startTimeoutMs: 90_000 }],
    ['--hang-timeout 2s --start-timeout 1m --raft-profile fast', { hangMs: 2000, startTimeoutMs: 60_000, raftProfile: 'fast' }],
    ['--tls-san a --tls-san b --processes x,y --shared-threads=', { tlsSans: ['a', 'b'], processes: ['x', 'y'], sharedThreads: [] }],
    ['--backup-keep 2 --backup-dir b', { backup: { directory: resolve('b'), keep: 2 } }],
    ['--store etcd=u,v --etcd-prefix /a --take-over', { store: { etcd: { endpoints: ['u', 'v'], prefix: '/a' } }, takeOver: true }],
    ['--federation', { federation: true }],
    ['--federation --cluster-failure-threshold 2s', { federation: { failureThresholdMs: 2000 } }],
    [
      '--kubelet-arg max-pods=1 --addon-option logs.maxSize=1Gi',
      { kubelet: { 'max-pods': '1' }, addonOptions: { logs: { maxSize: '1Gi' } } },
    ],
  ]) {
    t.strictSame(await optionsOf(line), options, line)
    t.strictSame(await optionsOf('', JSON.stringify(options)), options, `${line} as a file`)
  }
})

t.test("a flag replaces only its own part of the file's options", async (t) => {
  for (const [line, yaml, options] of [
    ['--nodes 1', 'nodes: 999\nname: a', { nodes: 1, name: 'a' }],
    ['--manifests b --disable dns', 'manifests: [a]\ndisable: [proxy]', { manifests: ['b'], disable: ['proxy', 'dns'] }],
    ['--backup-keep 2', 'backup: { directory: d, keep: 9 }', { backup: { directory: 'd', keep: 2 } }],
    ['--federation', 'federation: { failureThresholdMs: 5000 }', { federation: { failureThresholdMs: 5000 } }],
    ['--cluster-failure-threshold 2s', 'federation: true', { federation: { failureThresholdMs: 2000 } }],
    ['--kubeconfig=', 'kubeconfig: k', { kubeconfig: 'k' }],
  ])
    t.strictSame(await optionsOf(line, yaml), options, line)
})

t.test('a flag of a group needs the flag that turns the group on', async (t) => {
  for (const [line, message] of [
    ['--backup-keep 1', '--backup-interval and --backup-keep need --backup-dir'],
    ['--etcd-cafile ca', '--etcd-cafile, --etcd-certfile, --etcd-keyfile and --etcd-prefix need --store'],
    ['--cluster-failure-threshold 1s', '--cluster-failure-threshold needs --federation'],
  ])
    await t.rejects(optionsOf(line, 'federation: false'), { code: 'InvalidOption', message })
})

t.test('a wrong type in the file names the field, and a value out of range names the option', async (t) => {
  for (const [yaml, field, message] of [
    ['backup: { keep: 1 }', 'backup.directory', 'it must be a string'],
    ['federation: { threshold: 1 }', 'federation', 'unknown field "threshold"'],
    ['processes: [a, 1]', 'processes[1]', 'it must be a string'],
    ['kubelet: { max-pods: }', 'kubelet.max-pods', 'it has no value'],
    ['constructor: 1', '', 'unknown field "constructor"'],
    ['onLog: x', '', 'unknown field "onLog"'],
  ])
    t.throws(() => readConfigFile('c.yaml', yaml), { code: 'FileUnusable', details: { path: 'c.yaml', field }, message })
  const options = await optionsOf('', 'backup: { directory: d, keep: 0 }')
  t.throws(() => resolveOptions(options), { code: 'InvalidOption', details: { option: 'backup.keep' } })
})
