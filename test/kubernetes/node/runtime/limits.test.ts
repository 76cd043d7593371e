/** Id ranges, and the cgroup settings of hierarchies that this machine may not have. Directories stand in for cgroupfs. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { containerWeightOf, createControlGroups, podWeightOf } from '../../../../src/kubernetes/node/runtime/drivers/cgroups.js'
import { cgroupParent, configurePodCgroup } from '../../../../src/kubernetes/node/runtime/drivers/cri/pod-cgroup.js'
import { resourcesRequest } from '../../../../src/kubernetes/node/runtime/drivers/cri/requests.js'
import { hostRanges, subordinateRanges } from '../../../../src/kubernetes/node/runtime/drivers/oci/id-ranges.js'
import { useEnvironment } from '../../../support/environment.js'
import { noShellScripts } from '../../../support/platform.js'

t.test("pods' id ranges fit in one line of the server's maps, and leave out its root", async (t) => {
  const map = (...counts) =>
    `0 1000 1\n${counts.map((count, i) => `${1 + counts.slice(0, i).reduce((a, b) => a + b, 0)} 5 ${count}`).join('\n')}`
  const starts = (...counts) => subordinateRanges(map(...counts), map(...counts)).map(({ uid }) => uid)
  t.same(starts(), [])
  t.same(starts(65_535), [])
  t.same(starts(65_536), [1])
  t.same(starts(40_000, 40_000), [])
  t.same(starts(100_000, 131_072), [165_537, 100_001, 1])
  t.same(subordinateRanges(map(131_072), map(65_536)), [{ uid: 65_537, gid: 1 }])
  const asRoot = hostRanges().map(({ uid }) => uid)
  t.equal(new Set(asRoot).size, 4094)
  t.ok(asRoot.every((uid) => uid % 65_536 === 0 && uid > 600_100_000 && uid + 65_536 < 2 ** 31))
})

t.test('on cgroup v2, a container has the weight of runc and a pod that of the kubelet', async (t) => {
  t.same([2, 102, 1024, 262_144].map(containerWeightOf), [1, 17, 100, 10_000])
  t.same([2, 102, 1024, 262_144].map(podWeightOf), [1, 4, 39, 10_000])
  const root = t.testdir()
  const files = ['cpu.weight', 'pids.max', 'memory.oom.group']
  for (const group of ['troupe-1/pod', 'troupe-1/pod/c']) {
    mkdirSync(join(root, group), { recursive: true })
    for (const file of files) writeFileSync(join(root, group, file), '0')
  }
  const places = ['memory', 'cpu', 'pids'].map((controller) => ({ controller, directory: root, mountPoint: root }))
  const resources = { cpuRequestMillis: 1000 }
  createControlGroups({ version: 2, places }, 1).makePod('pod', { resources, pidsLimit: 50 }).make('c', resources)
  const read = (group) => files.map((file) => readFileSync(join(root, 'troupe-1', group, file), 'utf8'))
  t.same(read('pod'), ['39', '50', '0'])
  t.same(read('pod/c'), ['100', '50', '1'])
})

t.test('cri containers get no swap where the kernel accounts for it', async (t) => {
  const root = t.testdir({
    v1: { memory: { 'memory.memsw.limit_in_bytes': '' } },
    v1Without: { memory: {} },
    v2: { 'cgroup.controllers': '', 'init.scope': { 'memory.swap.max': '' } },
    v2Without: { 'cgroup.controllers': '', 'init.scope': {} },
  })
  const swapOn = (name) => {
    const { memorySwapLimitInBytes, unified } = resourcesRequest({ memoryLimitBytes: 4096 }, join(root, name))
    return memorySwapLimitInBytes ?? unified?.['memory.swap.max']
  }
  t.same(['v1', 'v1Without', 'v2', 'v2Without'].map(swapOn), [4096, undefined, '0', undefined])
})

t.test('under the systemd driver, a pod has a slice with its limits', { skip: noShellScripts }, async (t) => {
  const bin = t.testdir()
  const install = (script) => writeFileSync(join(bin, 'systemctl'), `#!/bin/sh\n${script}`, { mode: 0o755 })
  useEnvironment(t, { PATH: bin })
  const info = { cgroupDriver: 'systemd' }
  t.equal(cgroupParent(info, 'a-b'), '/kubepods.slice/kubepods-poda_b.slice')
  install('echo "$@" >> "$0.log"')
  const limited = { resources: { cpuRequestMillis: 1000, cpuLimitMillis: 1505, memoryLimitBytes: 4096 }, pidsLimit: 9 }
  for (const limits of [limited, {}]) await configurePodCgroup(info, 'a-b', limits)
  t.same(readFileSync(join(bin, 'systemctl.log'), 'utf8').trim().split('\n'), [
    'set-property --runtime kubepods-poda_b.slice CPUWeight=39 CPUQuota=150.5% MemoryMax=4096 TasksMax=9',
    'set-property --runtime kubepods-poda_b.slice CPUWeight=1 CPUQuota= MemoryMax=infinity TasksMax=infinity',
  ])
  install('echo no bus >&2; exit 1')
  await t.rejects(configurePodCgroup(info, 'a-b', limited), /Cannot apply spec.resources.limits: no bus/)
  await t.resolves(configurePodCgroup(info, 'a-b', { pidsLimit: 9 }))
})
