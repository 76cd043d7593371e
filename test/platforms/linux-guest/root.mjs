import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { testCgroups } from './cgroups.mjs'
import { testFaults } from './faults.mjs'
import { exec, onEngine, start } from './pods.mjs'

const engines = ['crun', 'runc']
const load = (input) => execFileSync('apparmor_parser', ['--replace'], { input })
load('profile own flags=(attach_disconnected) { file, capability, signal (receive), signal peer=own, ptrace (readby), ptrace peer=own, }')
// As an earlier version may have left it.
load('profile troupe-default flags=(attach_disconnected) { file, signal (receive), ptrace (readby), }')

const profiles = { 'troupe-default': { type: 'RuntimeDefault' }, own: { type: 'Localhost', localhostProfile: 'own' } }
for (const engine of engines)
  for (const [profile, appArmorProfile] of Object.entries(profiles))
    test(`${engine}: under the AppArmor profile ${profile}, processes signal and inspect only each other`, async () => {
      const name = `${engine}-${profile}`
      const securityContext = { allowPrivilegeEscalation: false, appArmorProfile }
      const script = 'sleep 99 & kill $!; echo $? > /tmp/killed; sleep 9999 & echo $! > /tmp/pid; wait'
      await start(name, script, { securityContext }, { ...(await onEngine(engine)), shareProcessNamespace: true })
      const inspect = `until [ -s /tmp/pid ]; do sleep 1; done; read pid < /tmp/pid
        cat /tmp/killed /proc/$pid/attr/current /proc/self/attr/current; kill -CONT $pid; readlink /proc/$pid/cwd`
      assert.equal(await exec(name, inspect), `0\n${profile} (enforce)\n${profile} (enforce)\n/`)
      assert.match(await exec(name, 'kill -CONT 1'), /Permission denied/, "the pod's pause process has another profile")
    })

test("exec has a Guaranteed pod's OOM score", async () => {
  await start('guaranteed', 'sleep 9999', { resources: { limits: { memory: '64Mi', cpu: '500m' } } })
  assert.equal(await exec('guaranteed', 'cat /proc/1/oom_score_adj /proc/self/oom_score_adj'), '-997\n-997')
})

testCgroups(engines)
testFaults()
