/** The `kind` command and `troupe node exec`, with real containers and Podman. The cases are in the other files of this folder. */
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { noKubectl } from '../../support/kubectl.js'
import { isolated, missingForOci } from '../../support/oci.js'

const timeout = 600_000
const skip = missingForOci() || noKubectl() || (!findTool('podman') && 'podman is missing: apt-get install podman')

t.setTimeout(3 * timeout)
for (const [identity, cases] of [
  ['subuids', new URL('./command-cases.js', import.meta.url)],
  ['subuids', new URL('./node-exec-cases.js', import.meta.url)],
  ['root', new URL('./node-exec-cases.js', import.meta.url)],
] as const)
  t.test(`${cases.pathname.split('/').at(-1)}, ${identity}`, { skip, timeout }, async (t) => {
    const { args, remove } = isolated(identity, cases)
    t.teardown(remove)
    // The PID namespace ends any detached clusters that a failed case leaves behind. The shell is PID 1 there, and reaps orphans.
    const ownProcesses = ['-pf', '--mount-proc', '--kill-child', 'sh', '-c', '"$@"; exit $?', 'sh']
    await t.spawn('unshare', [...ownProcesses, 'unshare', ...args], { timeout }, 'cases')
  })
