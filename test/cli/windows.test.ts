/** The command line under an imitation of Windows. fixtures/windows.cjs lists what is imitated. */
import { statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { until } from '../support/cluster.js'
import { startTroupe, troupe } from '../support/troupe.js'

const dir = t.testdir({ 'steps.yaml': '- delete: pod/a' })
const preload = resolve(import.meta.dirname, '../../../test/cluster/threads/fixtures/windows.cjs')
const env = { NODE_OPTIONS: `--require ${JSON.stringify(preload)}`, TROUPE_STATE_DIR: dir }

for (const flags of ['--runtime=sim --nodes=1', '--runtime=process --nodes=0'])
  t.test(`up ${flags} takes commands through a named pipe`, async (t) => {
    const up = startTroupe(['up', '--ephemeral', '--json', ...flags.split(' ')], env)
    t.teardown(() => up.child.kill())
    await until('the cluster is up', () => up.stdout().endsWith('\n') || up.child.exitCode !== null)
    if (!up.stdout()) throw new Error(up.stderr())
    t.match(JSON.parse(up.stdout()).socket, /^\\\\\.\\pipe\\troupe-/)
    t.match(await troupe(['ps'], env), { code: 0, stdout: /apiserver/ })
    const snapshot = join(dir, `${up.pid}.snapshot`)
    t.match(await troupe(['store', 'snapshot', 'save', snapshot], env), { code: 0 })
    t.ok(statSync(snapshot).size > 0)
    t.match(await troupe(['down'], env), { code: 0 })
    t.match(await up.exited, { code: 0 })
  })

t.test('what needs Unix is refused with an alternative', async (t) => {
  t.match(await troupe(['up', '--ephemeral', '--runtime=process'], env), { code: 5, stderr: /on Windows. Use the sim runtime/ })
  t.match(await troupe(['up', '--ephemeral', '--runtime=oci'], env), { code: 5, stderr: /troupe up --in docker/ })
  t.match(await troupe(['envtest'], env), { code: 2, stderr: /WSL 2/ })
  const offline = { ...env, TROUPE_IMAGE_DIR: join(dir, 'images'), TROUPE_REGISTRY_MIRRORS: '*=off' }
  t.match(await troupe(['image', 'pull', 'redis'], offline), { stderr: /needs Unix.*--in docker/ })
  t.match(await troupe(['hunt', '--workload', join(dir, 'steps.yaml'), '--', 'true'], env), { code: 2, stderr: /Windows lacks; use WSL/ })
})
