/** After an upgrade of Troupe, a cluster that still runs can be listed and stopped, and every other command asks for a restart. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { until } from '../support/cluster.js'
import { startTroupe, troupe } from '../support/troupe.js'

t.setTimeout(300_000)
const dir = t.testdir()
const env = { TROUPE_STATE_DIR: join(dir, 'state'), XDG_DATA_HOME: join(dir, 'data') }
const up = ['up', '--runtime', 'sim', '--nodes', '0', '--ephemeral']
const running = startTroupe([...up, '--name', 'old', '--json'], env)
t.teardown(() => running.child.kill())
await until('the cluster is up', () => running.stdout() !== '', 120_000)

const run = (...args: string[]) => troupe([...args, '--name', 'old'], env)
const recordFile = join(dir, 'state/old.json')
const record = JSON.parse(readFileSync(recordFile, 'utf8'))

t.test('only list and stop work on a cluster of another version', { timeout: 200_000 }, async (t) => {
  t.match(await run('ps'), { code: 0, stdout: /apiserver/ }, 'its own version can use it')

  writeFileSync(recordFile, JSON.stringify({ ...record, troupeVersion: '99.0.0' }))
  t.match(await run('ps'), { stderr: /it runs on Troupe 99\.0\.0.*Restart the cluster/ })

  // Releases up to 0.5.0 recorded no version.
  writeFileSync(recordFile, JSON.stringify({ ...record, troupeVersion: undefined }))
  for (const args of [['status'], ['logs'], ['reset'], up, ['trace', 'export'], ['export', 'logs', join(dir, 'logs')]]) {
    const { code, stderr } = await run(...args)
    t.not(code, 0, args.join(' '))
    t.match(stderr, /an earlier version of Troupe.*Restart the cluster: run "troupe stop --name old"/)
  }

  t.match(await troupe(['list'], env), { code: 0, stdout: /^old +running/m })
  t.match(await run('stop'), { code: 0, stderr: /is down/ })
  t.equal((await running.exited).code, 0)
})
