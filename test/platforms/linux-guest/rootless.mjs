import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { testCgroups } from './cgroups.mjs'
import { testFaults } from './faults.mjs'
import { run } from './pods.mjs'

test("doctor finds only the missing kubectl and the machine's AppArmor profile for MySQL", async () => {
  const { runtime, checks } = JSON.parse((await promisify(execFile)('troupe', ['doctor', '--no-registry', '--json'])).stdout)
  const problems = checks.filter(({ fix }) => fix)
  assert.deepEqual([runtime, ...problems.map(({ name }) => name)], ['oci', 'apparmor', 'kubectl'], JSON.stringify(problems))
  assert.match(problems[0].message, /\/usr\/sbin\/mysqld/)
})

test('a container runs as a subordinate user', async () => {
  assert.equal((await run('user', 'id -u', { securityContext: { runAsUser: 999 } })).log, '999')
})

testCgroups(['crun', 'runc'])
testFaults()
