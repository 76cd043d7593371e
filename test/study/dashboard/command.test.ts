import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { until } from '../../support/cluster.js'
import { docExamples } from '../../support/doc-examples.js'
import { startTroupe, troupe } from '../../support/troupe.js'

t.test('troupe dashboard prints a URL, opens a browser and stops', async (t) => {
  const dir = t.testdir()
  const env = { TROUPE_STATE_DIR: dir, BROWSER: join(dir, 'browser') }
  const opened = `${env.BROWSER}.url`
  writeFileSync(env.BROWSER, '#!/bin/sh\necho "$1" > "$0.url"\n', { mode: 0o755 })
  const dashboard = (...args) => troupe(['dashboard', ...args], env)
  t.match(await dashboard(), { stdout: /^$/, stderr: /not running; start it with "troupe start"/ })

  const up = startTroupe(['up', '--ephemeral', '--runtime', 'sim', '--nodes', '1'], env)
  t.teardown(() => up.child.kill() && up.exited)
  await until('the cluster is registered', () => existsSync(join(dir, 'troupe.json')))
  const first = await dashboard('--no-open')
  t.match(first, { code: 0, stdout: /^http:\/\/127\.0\.0\.1:\d+\/#token=[\w-]{32}\n$/ })
  t.notOk(existsSync(opened))

  const { url, port } = JSON.parse((await dashboard('--json')).stdout)
  t.equal(url, first.stdout.trim(), 'a running dashboard is reused')
  const ticket = await until('the browser has started', () => readFileSync(opened, 'utf8').trim().split('=')[1])
  t.notMatch(url, ticket, 'the token is on no command line')
  const session = await fetch(new URL('/api/session', url), { method: 'POST', headers: { authorization: `Bearer ${ticket}` } })
  t.equal((await session.json()).result, url.split('=')[1])

  t.equal((await dashboard('--stop')).code, 0)
  await t.rejects(fetch(url))
  const again = await troupe(['dashboard', '--port', String(port)], { ...env, BROWSER: join(dir, 'missing') })
  t.match(again, { code: 0, stdout: `:${port}/`, stderr: 'Cannot start a browser' })
  t.not(again.stdout, first.stdout, 'the token is new')
})

t.test("the reference's library example prints a URL and exits", async (t) => {
  t.match((await docExamples(t, 'docs/reference/study-tools.md').sh('node dashboard.mjs')).stdout, /^http:.*#token=/)
})
