/** The probe of the oci runtime on slow or unusual machines, with stand-ins on the PATH. */
import { execFileSync } from 'node:child_process'
import { existsSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findTool } from '../../../../src/base/machine/host-tools.js'
import { trialTimeoutMs } from '../../../../src/base/trial-timeout.js'
import { checkKubectl } from '../../../../src/cli/doctor/kubectl.js'
import { chooseRuntime } from '../../../../src/cluster/threads/drivers/runtime.js'
import { whyRelayed } from '../../../../src/kubernetes/node/faults/drivers/support.js'
import { probeOci } from '../../../../src/kubernetes/node/runtime/drivers/oci/probe.js'
import { until } from '../../../support/cluster.js'
import { useEnvironment } from '../../../support/environment.js'
import { watchTimers } from '../../../support/long-timers.js'
import { enterOwnNetwork } from '../../../support/own-network.js'

await enterOwnNetwork({ tools: ['nft', 'crun', 'tc'] })

const hang = 'touch "$0.started"; sleep 9999'

function useStandIns(t, scripts: Record<string, string>, env: Record<string, string> = {}): string {
  const bin = t.testdir()
  for (const [tool, script] of Object.entries(scripts)) writeFileSync(join(bin, tool), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  useEnvironment(t, { PATH: `${bin}:${process.env.PATH}`, ...env })
  return bin
}

function mountOver(t, path: string, ...source: string[]): void {
  const umount = findTool('umount')
  execFileSync('mount', [...source, path])
  t.teardown(() => void execFileSync(umount, [path]))
}

async function probeWithHanging(t, tool: string, timeoutMs: number) {
  const bin = useStandIns(t, { [tool]: hang })
  const fire = watchTimers(t, timeoutMs)
  const probe = probeOci()
  await until(`${tool} runs`, () => existsSync(join(bin, `${tool}.started`)))
  t.equal(fire(), 1)
  return probe
}

t.test('a trial of namespaces that times out', async (t) => {
  const { findings, setup, fix } = await probeWithHanging(t, 'nft', trialTimeoutMs)
  t.match(findings, [{ check: 'namespaces', problem: /timed out after 60 s/, advice: /less busy/ }])
  t.same([setup, fix], [undefined, undefined])
})

t.test('a systemd session that does not respond', async (t) => {
  mountOver(t, '/sys/fs/cgroup', '-t', 'tmpfs', 'tmpfs')
  writeFileSync('/sys/fs/cgroup/cgroup.controllers', '')
  t.capture(process, 'getuid', () => 1000)
  const { findings, setup } = await probeWithHanging(t, 'systemd-run', 24_000)
  t.match(
    findings.find(({ check }) => check === 'cgroups'),
    { problem: /systemd-run --user timed out/, advice: /less busy/ },
  )
  t.same(setup.scope, [])
})

t.test('a kubectl that does not respond', async (t) => {
  useStandIns(t, { kubectl: 'exec sleep 9999' })
  t.match(await checkKubectl(50), { status: 'warning', message: /timed out/, fix: /less busy/ })
})

t.test("a container engine's kernel without an nftables feature", async (t) => {
  useStandIns(t, { nft: '! grep -q numgen' }, { TROUPE_CONTAINER: '1' })
  await t.rejects(chooseRuntime({ runtime: 'oci' }), { message: /lacks numgen.*Docker Desktop must be 4.35.*nft_numgen/ })
})

t.test("the machine's AppArmor profiles for servers", async (t) => {
  const profiles = {
    'usr.sbin.mysqld.1': { name: '/usr/sbin/mysqld', mode: 'enforce' },
    'named.2': { name: 'named', mode: 'complain' },
    'tcpdump.3': { name: 'tcpdump', mode: 'enforce' },
  }
  mountOver(t, '/sys/kernel', '--bind', t.testdir({ security: { apparmor: { policy: { profiles } } } }))
  const [found, ...others] = (await probeOci()).findings.filter(({ check }) => check === 'apparmor')
  t.match(found, { isFatal: false, advice: 'printf %s /usr/sbin/mysqld | sudo tee' })
  t.same([found.command, others], [undefined, []])
})

t.test('Fedora has tc in a package of its own', async (t) => {
  const bin = useStandIns(t, { dnf: '' })
  mountOver(t, findTool('tc'), '--bind', '/dev/null')
  for (const tool of ['sh', 'mount', 'unshare']) symlinkSync(findTool(tool), join(bin, tool))
  process.env.PATH = bin
  const { findings } = await probeOci()
  t.match(
    findings.find(({ problem }) => problem.startsWith('bandwidth')),
    { isFatal: false, command: /^dnf install .*\biproute-tc\b/ },
  )
})

t.test('duplication takes the packet relay only where its netem would exclude others', async (t) => {
  const strict = `case $(cat) in *netem*netem*duplicate*) echo 'Error: netem: cannot mix duplicating netems with other netems in tree.' >&2; exit 1;; esac`
  const duplicate = { duplicate: { duplicate: 5 }, peers: [] }
  for (const [name, standIns, effect, isRelayed] of [
    ['such a kernel', { tc: strict }, duplicate, true],
    ['no peers', { tc: strict }, { ...duplicate, peers: undefined }, false],
    ['a delay', { tc: strict }, { delay: { latency: 1 }, peers: [] }, false],
    ['no relay', { tc: strict, nft: 'exit 1' }, duplicate, false],
    ['another kernel', { tc: 'cat' }, duplicate, false],
  ])
    await t.test(name, async (t) => {
      useStandIns(t, standIns)
      t.equal((await whyRelayed({ type: 'traffic', ...effect }, '/proc/self/ns/net')) !== undefined, isRelayed)
    })
})
