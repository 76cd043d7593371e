/** A search on one core that busy programs keep overloaded. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { missingPrograms } from '../../support/images.js'

const timeout = 600_000
t.setTimeout(timeout)
const main = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))
const taskset = '/usr/bin/taskset'
const labels = { app: 'web' }
const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
const web = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec: { selector: { matchLabels: labels }, template } }

/** Runs a search with this number of jobs, and starts the busy programs when the last job begins its first try. */
async function overload(t, jobs) {
  const cwd = t.testdir({ 'web.json': JSON.stringify(web), 'plan.json': JSON.stringify({ name: 'p', duration: '25s', stableFor: 0 }) })
  const [, core] = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))
  function start(...command) {
    const child = spawn(taskset, ['-c', core, ...command], { cwd })
    t.teardown(() => child.kill())
    return child
  }
  const flags = `--budget 8m --runtime sim --nodes 1 --manifests web.json --faults pod-kill --jobs ${jobs} --json`
  const search = start(process.execPath, main, 'chaos', 'search', 'plan.json', ...flags.split(' '))
  const ended = Promise.all([json(search.stdout), once(search, 'close')])
  // With several jobs, the overload cancels the try, and the search prints "does not count" in place of an outcome.
  const verdict = jobs === 1 ? /\] (passed|failed|inconclusive)/ : /\(try 2\) (passed|failed|does not count)/
  let hogs = []
  for await (const line of createInterface(search.stderr)) {
    t.comment(line)
    if (line.includes(`Try ${jobs}:`)) hogs = Array.from({ length: 16 }, () => start('sh', '-c', 'while kill -0 $PPID; do :; done'))
    if (verdict.test(line)) for (const child of [...hogs, search]) child.kill()
  }
  const [{ search: found }] = await ended
  t.has(found.tries[jobs - 1], { number: jobs, outcome: 'inconclusive', reasons: ['the machine was overloaded'] })
  t.equal(found.outcome, 'inconclusive')
}

const skip = missingPrograms({ [taskset]: 'util-linux' })
for (const jobs of [1, 2])
  t.test(`with --jobs ${jobs}, an overloaded try neither passes nor fails`, { timeout, skip }, (t) => overload(t, jobs))
