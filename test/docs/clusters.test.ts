/** The guides to clusters, images and troubleshooting, without root or a network. clusters-cases.ts has the cases. */
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { noKubectl } from '../support/kubectl.js'
import { isolated, missingForOci } from '../support/oci.js'

const helm = findTool('helm')
const skip = missingForOci() || noKubectl() || (!helm && 'Helm is missing: micromamba install kubernetes-helm')
const timeout = 600_000

t.setTimeout(timeout)
t.test('the examples, as an ordinary user', { skip, timeout }, async (t) => {
  const { args, remove } = isolated('subuids', new URL('./clusters-cases.js', import.meta.url), { HELM: helm ?? '' })
  t.teardown(remove)
  // The PID namespace ends the detached cluster that a failed example leaves. Its shell reaps orphans.
  const ownProcesses = ['-pf', '--mount-proc', '--kill-child', 'sh', '-c', '"$@"; exit $?', 'sh']
  await t.spawn('unshare', [...ownProcesses, 'unshare', ...args], { timeout }, 'cases')
})
