/** What `troupe up` and `troupe doctor` do on machines that lack something. Stand-ins on the PATH refuse what the machine would. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { findTool } from '../../../../src/base/machine/host-tools.js'
import { enterOwnNetwork } from '../../../support/own-network.js'
import { troupe } from '../../../support/troupe.js'

await enterOwnNetwork({ tools: ['nft', 'crun'] })
t.setTimeout(600_000)

function machine(t, standIns = {}) {
  const home = mkdtempSync(join(tmpdir(), 'troupe-first-'))
  t.teardown(() => rmSync(home, { recursive: true, force: true }))
  mkdirSync(join(home, 'bin'))
  const replace = (tool, script) => writeFileSync(join(home, 'bin', tool), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  for (const [tool, script] of Object.entries(standIns)) replace(tool, script)
  const env = {
    PATH: `${home}/bin:${process.env.PATH}`,
    XDG_DATA_HOME: home,
    TROUPE_STATE_DIR: join(home, 'state'),
    TROUPE_REGISTRY_MIRRORS: '*=off',
  }
  const run = (line) => troupe(line.split(' '), env)
  return {
    home,
    replace,
    run,
    async doctor() {
      const { code, stdout } = await run('doctor --json')
      const { runtime, checks } = JSON.parse(stdout)
      for (const { name, status, fix } of checks)
        t.equal(Boolean(fix), ['warning', 'failed'].includes(status), `${name} has a fix if it needs one`)
      return { code, runtime, ...Object.fromEntries(checks.map((check) => [check.name, check])) }
    },
    async upAndDown(runtime) {
      const result = await run(`up -d --nodes 1 --replicas 1 --start-timeout 300s --runtime ${runtime}`)
      await run('down')
      return result
    },
  }
}

const nftWithout = (word) =>
  `input=$(cat); case $input in *${word}*) echo 'Error: Could not process rule: No such file or directory' >&2; exit 1;; esac
echo "$input" | exec ${findTool('nft')} "$@"`
const brokenEngine = 'echo "unknown version specified" >&2; exit 1'

t.test('a working machine', async (t) => {
  const { doctor, home } = machine(t)
  t.match(await doctor(), {
    code: 0,
    runtime: 'oci',
    nftables: { status: 'ok' },
    oci: { status: 'ok' },
    cgroups: Object,
    egress: Object,
    chaos: { status: 'ok' },
  })
  t.same(readdirSync(home), ['bin'], 'the doctor leaves nothing behind')
})

t.test('a kernel without an nftables feature', async (t) => {
  t.match(await machine(t, { nft: nftWithout('fib') }).doctor(), {
    code: 1,
    runtime: 'process',
    nftables: { status: 'failed', message: /^nftables lacks fib \(Could not process rule/, fix: /^modprobe -a nft_fib_ipv4\n/ },
  })
  t.match(await machine(t, { nft: nftWithout('dynamic') }).doctor(), {
    code: 0,
    runtime: 'oci',
    nftables: { status: 'warning', message: /session affinity/ },
  })
})

t.test('without namespaces, the banner says what pods lack', async (t) => {
  const { run } = machine(t, { unshare: 'echo "unshare: Operation not permitted" >&2; exit 1' })
  t.match(await run('up --nodes 1 --replicas 1 --start-timeout 300s --runtime process -- true'), {
    code: 0,
    stderr: /Lacks +volumes, service account tokens.*not permitted\)\n +To fix +"troupe doctor"/,
  })
})

t.test('an engine that passes the probe and runs nothing', async (t) => {
  const { doctor, upAndDown, home } = machine(t, { crun: brokenEngine })
  t.match(await doctor(), { code: 1, runtime: 'process', oci: { status: 'failed', message: /crun: .*unknown version/ } })
  t.match(await upAndDown('oci,process'), {
    code: 0,
    stdout: /Runtime +process.*\n +Warning .*\n +Skipped +oci: it failed to start \(crun: .*unknown version[\s\S]*"troupe delete"/,
  })
  t.notMatch(readFileSync(join(home, 'troupe/troupe/state.json'), 'utf8'), /oci|ranges/, 'nothing of the first attempt is kept')
})

t.test('a default that fails to start names the alternatives, and leaves no cluster', async (t) => {
  const { run, upAndDown } = machine(t, { crun: brokenEngine })
  t.match(await run('up -d -q --nodes 1 --replicas 1 --start-timeout 300s'), {
    stderr: /^troupe: Cannot use the oci runtime: it failed to start \(crun: .*unknown version.*\n.*--in docker.*\n.*--runtime sim.*\n$/,
  })
  t.match(await upAndDown('sim'), { code: 0, stdout: /Runtime +sim/ })
})

t.test('no other cluster starts in place of one whose runtime has stopped working', async (t) => {
  const { upAndDown, replace, home } = machine(t)
  t.match(await upAndDown('oci,process'), { code: 0, stdout: /Runtime +oci/ })
  const keys = () => readFileSync(join(home, 'troupe/troupe/state.json'), 'utf8') + readdirSync(join(home, 'troupe/troupe/pki'))
  const before = keys()
  t.match(await upAndDown('process'), { code: 2, stderr: /cannot change.*troupe delete/ })
  replace('nft', nftWithout('fib'))
  const failed = await upAndDown('oci,process')
  t.not(failed.code, 0)
  t.match(failed.stderr, /Cannot use the oci runtime: nftables lacks fib/)
  t.equal(keys(), before)
  t.notOk(readdirSync(join(home, 'troupe')).includes('troupe.process'))
})
