/** The guide to Tilt, without root or a network. dev-loop-cases.ts has the cases. */
import { dirname } from 'node:path'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { isolated, missingForOci } from '../support/oci.js'

const tools = ['tilt', 'docker', 'podman', 'busybox']
const missing = tools.find((name) => !findTool(name))
const skip = missingForOci() || (missing && `${missing} is missing: .ci/run --full installs it`)
const timeout = 600_000

t.setTimeout(timeout)
t.test('the examples, as an ordinary user', { skip, timeout }, async (t) => {
  const PATH = tools.map((name) => dirname(findTool(name))).join(':')
  const { args, remove } = isolated('subuids', new URL('./dev-loop-cases.js', import.meta.url), { PATH })
  t.teardown(remove)
  // The PID namespace ends any detached cluster that a failed example leaves behind. The shell is PID 1 there, and reaps orphans.
  const ownProcesses = ['-pf', '--mount-proc', '--kill-child', 'sh', '-c', '"$@"; exit $?', 'sh']
  await t.spawn('unshare', [...ownProcesses, 'unshare', ...args], { timeout }, 'cases')
})
