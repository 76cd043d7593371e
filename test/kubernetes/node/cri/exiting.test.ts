/** Stops and removals of a container that is exiting by itself. The scripted responses are those of containerd 1.6. */
import t from 'tap'
import { CodedError } from '../../../../src/base/errors.js'
import { CriConnection } from '../../../../src/kubernetes/node/runtime/drivers/cri/connection.js'
import { CriContainers } from '../../../../src/kubernetes/node/runtime/drivers/cri/containers.js'
import { containerStates } from '../../../../src/kubernetes/node/runtime/drivers/cri/messages.js'
import { recordAnnotation } from '../../../../src/kubernetes/node/runtime/drivers/cri/requests.js'
import { CriSandboxes } from '../../../../src/kubernetes/node/runtime/drivers/cri/sandboxes.js'

const shimGone = 'failed to kill container "c": ttrpc: closed: unknown'
const stillRunning = 'failed to set removing state for container "c": container is still running, to stop first'

/** The first two calls of `method` have no effect, and fail if there is a `message`. The third sees the exit. */
function exitingDuring(t, method, message?) {
  const directory = t.testdir()
  const cri = new CriConnection({ socket: `${directory}/unused.sock`, node: 'n', directory })
  t.teardown(() => cri.close())
  const annotations = { [recordAnnotation]: JSON.stringify({ uid: 'exiting', directory: `${directory}/c` }) }
  let calls = 0
  cri.call = async (name) => {
    if (name === method && ++calls < 3 && message) throw new CodedError('Unknown', message)
    return { items: [], status: { annotations, state: calls < 3 ? containerStates.running : containerStates.exited, exitCode: 3 } }
  }
  const states = []
  const containers = new CriContainers(cri, ({ state }) => states.push(state))
  return { containers, sandboxes: new CriSandboxes(cri), states, calls: () => calls }
}

for (const message of [shimGone, undefined])
  t.test(`a stop that ${message ? 'fails' : 'returns'} early ends with the container's own exit code`, async (t) => {
    const { containers, states } = exitingDuring(t, 'StopContainer', message)
    await containers.stop('c', 30_000)
    t.match(states, [{ type: 'running' }, { type: 'exited', code: 3 }])
  })

for (const [method, table, messages] of [
  ['RemoveContainer', 'containers', [shimGone, stillRunning]],
  ['StopPodSandbox', 'sandboxes', [shimGone]],
  ['RemovePodSandbox', 'sandboxes', [shimGone, stillRunning]],
])
  for (const message of messages)
    t.test(`${method} is repeated after: ${message}`, async (t) => {
      const runtime = exitingDuring(t, method, message)
      await runtime[table].remove('c')
      t.equal(runtime.calls(), 3)
    })

t.test('other failures are reported at once', async (t) => {
  const { containers, calls } = exitingDuring(t, 'StopContainer', 'permission denied')
  await t.rejects(containers.stop('c', 0), /permission denied/)
  t.equal(calls(), 1)
})
