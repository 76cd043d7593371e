/** measureRunQueue() returns the number of runnable threads per core. This file runs it in a cgroup with a CPU quota, as in a container. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmdirSync, writeFileSync } from 'node:fs'
import t from 'tap'

const [cpu, cpuacct] = ['cpu', 'cpuacct'].map((name) => `/sys/fs/cgroup/${name}`)
const hasCgroups = process.getuid?.() === 0 && existsSync(`${cpu}/cpu.cfs_quota_us`) && !existsSync(`${cpu}/cpuacct.usage`)

const measure = `
  const { measureRunQueue } = await import('${new URL('../../../src/finders/hunt/drivers/machine.js', import.meta.url)}')
  const [read, samples] = [measureRunQueue(), []]
  setInterval(() => samples.push(read()) === 7 && process.stdout.write(String(samples.sort((a, b) => a - b)[3]), () => process.exit()), 500)`

t.test('the run queue is measured relative to a CPU quota', { skip: !hasCgroups && 'needs root and separate v1 cgroups' }, async (t) => {
  const groups = [cpu, cpuacct].map((root) => mkdtempSync(`${root}/troupe-test-`))
  t.teardown(() => groups.map((group) => rmdirSync(group)))
  writeFileSync(`${groups[0]}/cpu.cfs_quota_us`, '50000')
  function queueWith(loops) {
    const enter = groups.map((group) => `echo 0 > ${group}/cgroup.procs; mount --bind ${group} ${group}/..`)
    const script = [...enter, ...Array(loops).fill('while :; do :; done &'), 'exec "$0" --input-type=module -e "$1"'].join('\n')
    return Number(execFileSync('unshare', ['-mnpf', '--mount-proc', '--kill-child', 'sh', '-ec', script, process.execPath, measure]))
  }
  t.same([0, 1, 3].map(queueWith), [1, 2, 6], '0, 1 and 3 busy loops on half a core give 1, 2 and 6 threads per core')
})
