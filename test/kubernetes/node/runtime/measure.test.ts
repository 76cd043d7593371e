import { spawn } from 'node:child_process'
import { once } from 'node:events'
import t from 'tap'
import { measureContainer } from '../../../../src/kubernetes/node/runtime/drivers/measure-container.js'
import { measureFileSystems } from '../../../../src/kubernetes/node/runtime/drivers/measure-disks.js'
import { measureGroup } from '../../../../src/kubernetes/node/runtime/drivers/measure-group.js'

const known = (values) => JSON.parse(JSON.stringify(values))
const skip = process.platform !== 'linux' && 'needs /proc'

t.test('a cgroup v2 group', async (t) => {
  const directory = t.testdir({
    'cpu.stat': 'usage_usec 9\nuser_usec 2000000\nsystem_usec 1000000\nnr_periods 40\nnr_throttled 30\nthrottled_usec 4000000\n',
    'cpu.max': '20000 100000\n',
    'memory.current': '900\n',
    'memory.stat': 'anon_thp 1\nanon 300\nfile_mapped 50\nfile 500\npgfault 7\npgmajfault 2\n',
    'memory.events': 'low 0\nmax 5\noom 2\noom_kill 1\noom_group_kill 9\n',
    'memory.swap.current': '0\n',
    'pids.max': 'max\n',
    'io.stat': '4000:1 rbytes=10 wbytes=20 rios=1 wios=2 dbytes=0\n4000:16 rbytes=30 wbytes=40 rios=3 wios=4 dbytes=0\n',
    'cgroup.procs': '12\n15\n',
  })
  t.strictSame(known(await measureGroup([directory])), {
    counters: {
      ...{ cpuUserSeconds: 2, cpuSystemSeconds: 1, cpuPeriodMicroseconds: 100_000, cpuQuotaMicroseconds: 20_000 },
      ...{ cfsPeriods: 40, cfsThrottledPeriods: 30, cfsThrottledSeconds: 4, threadsMax: 0 },
      ...{ usageBytes: 900, rssBytes: 300, cacheBytes: 500, mappedFileBytes: 50, swapBytes: 0 },
      ...{ limitHits: 5, pageFaults: 7, majorPageFaults: 2, oomKills: 1 },
    },
    disks: [
      { device: '4000:1', readBytes: 10, writtenBytes: 20, reads: 1, writes: 2 },
      { device: '4000:16', readBytes: 30, writtenBytes: 40, reads: 3, writes: 4 },
    ],
    members: [12, 15],
  })
})

t.test('a cgroup v1 group without a CPU limit has no throttling counters, and missing files give no values', async (t) => {
  const root = t.testdir({
    cpu: { 'cpu.stat': 'nr_periods 0\nnr_throttled 0\n', 'cpu.cfs_quota_us': '-1\n', 'cpu.cfs_period_us': '100000\n' },
    memory: { 'memory.stat': 'rss 1\ntotal_rss_huge 2\ntotal_rss 3\n', 'memory.oom_control': 'oom_kill_disable 0\noom_kill 4\n' },
    blkio: { 'blkio.throttle.io_service_bytes': '4000:1 Read 5\n4000:1 Write 6\n4000:1 Total 11\nTotal 11\n' },
  })
  t.strictSame(known(await measureGroup(['cpu', 'memory', 'blkio'].map((name) => `${root}/${name}`))), {
    counters: { cpuPeriodMicroseconds: 100_000, rssBytes: 3, oomKills: 4 },
    disks: [{ device: '4000:1', readBytes: 5, writtenBytes: 6 }],
    members: [],
  })
})

t.test('without a group, the processes are measured, and nothing once they have gone', { skip }, async (t) => {
  const program = 'globalThis.held = Buffer.alloc(64 << 20, 1); console.log(); process.stdin.resume()'
  const child = spawn('sh', ['-c', '"$0" -e "$1"; exit', process.execPath, program])
  await once(child.stdout, 'data')
  const container = { id: 'c', pid: child.pid, group: undefined, directory: t.testdir() }
  const measured = await measureContainer(container)
  child.stdin.end()
  await once(child, 'exit')
  t.match(measured, { processes: 2, cfsPeriods: undefined, oomKills: undefined })
  t.ok(measured.rssBytes > 64 << 20 && measured.usageBytes > measured.rssBytes && measured.threads > 2)
  t.strictSame(measured.interfaces, [], "the machine's traffic is not the container's")
  t.strictSame(known(await measureContainer(container)), { id: 'c', disks: [], interfaces: [] })
})

t.test('only directories have a file system', async (t) => {
  const root = t.testdir({ file: '' })
  const [usage, ...others] = await measureFileSystems([root, `${root}/file`, `${root}/missing`])
  t.ok(usage.capacityBytes >= usage.usedBytes + usage.availableBytes && usage.usedBytes > 0)
  t.strictSame(others, [null, null])
})
