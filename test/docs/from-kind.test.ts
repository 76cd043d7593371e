/** kind's configuration files on real containers, without root or a network. from-kind-cases.ts has the cases. */
import t from 'tap'
import { noKubectl } from '../support/kubectl.js'
import { isolated, missingForOci } from '../support/oci.js'
import { missingRegistry } from '../support/registry.js'

const timeout = 600_000

t.setTimeout(timeout)
t.test('the examples, as an ordinary user', { skip: missingForOci() || noKubectl() || missingRegistry, timeout }, async (t) => {
  const { args, remove } = isolated('subuids', new URL('./from-kind-cases.js', import.meta.url))
  t.teardown(remove)
  // The PID namespace ends any detached cluster that a failed example leaves behind. The shell is PID 1 there, and reaps orphans.
  const ownProcesses = ['-pf', '--mount-proc', '--kill-child', 'sh', '-c', '"$@"; exit $?', 'sh']
  await t.spawn('unshare', [...ownProcesses, 'unshare', ...args], { timeout }, 'cases')
})
