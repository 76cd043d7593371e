import assert from 'node:assert/strict'
import { test } from 'node:test'
import { exec, onEngine, run, start, underFault } from './pods.mjs'

/** What Docker's and k3s's images do at their start. */
const enableControllers = 'cd /sys/fs/cgroup && mkdir init && echo 0 > init/cgroup.procs && echo +memory +pids > cgroup.subtree_control'

export function testCgroups(engines) {
  test('cgroup v2 enforces limits', async () => {
    const script = 'cd /sys/fs/cgroup; cat memory.max cpu.max; exec dd if=/dev/zero of=/dev/null bs=80M count=1'
    const { reason, exitCode, log } = await run('hog', script, { resources: { limits: { memory: '32Mi', cpu: '900m' } } })
    assert.deepEqual([reason, exitCode, log], ['OOMKilled', 137, '33554432\n90000 100000'])
  })

  for (const engine of engines)
    test(`${engine}: a privileged container can nest cgroups, and then takes probes, exec and stress`, async () => {
      const name = `nested-${engine}`
      const readinessProbe = { exec: { command: ['cat', '/tmp/tried'] }, initialDelaySeconds: 2, periodSeconds: 3, timeoutSeconds: 30 }
      const container = { securityContext: { privileged: true }, readinessProbe }
      await start(name, `${enableControllers}; echo $? > /tmp/tried; sleep 9999`, container, await onEngine(engine))
      assert.equal(await exec(name, 'cat /tmp/tried /proc/self/cgroup /proc/self/oom_score_adj'), '0\n0::/init\n1000')
      const stress = { type: 'pod-stress', stressors: { memory: { workers: 1, size: '1MiB' } } }
      const threads = await underFault(name, stress, () => exec(name, 'cat /sys/fs/cgroup/init/pids.current'))
      assert.ok(Number(threads) > 5, `${threads} threads include the worker's`)
    })
}
