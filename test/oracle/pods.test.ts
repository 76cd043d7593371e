/** A short run of the part `pods` of `npm run oracle`, and proof that it notices a kubelet that differs. */
import t from 'tap'
import { createRandom } from '../../src/base/random.js'
import { missingContainerd } from '../support/containerd.js'
import { enterHostNetwork } from '../support/hosts.js'
import { missingUpstream } from '../support/upstream-kubelet.js'
import { comparePods } from './pods/compare.js'
import type { Sequence } from './pods/sequences.js'
import { type Step, stepKinds } from './pods/steps.js'
import { Testbed } from './pods/testbed.js'
import { missingImage, type Trait } from './pods/traits.js'

await enterHostNetwork(missingUpstream || missingContainerd)
t.setTimeout(600_000)
const testbed = new Testbed()
t.teardown(() => testbed.stop())
const nodes = await testbed.start()

const web = (text: string, fields: object): Trait => ({ text, apply: (draft) => Object.assign(draft.container('web'), fields) })
const never: Trait = { text: 'Never', apply: (draft) => (draft.spec.restartPolicy = 'Never') }
const deletion: Step = { text: 'delete', run: (run) => run.delete() }
const sequence = (name: string, traits: Trait[], steps: Step[], isSimulated = false): Sequence => ({ name, traits, steps, isSimulated })

await t.test('pods have the same statuses and events as on the real kubelet', { timeout: 600_000 }, async (t) => {
  const unknownPort = web('unknown port', { readinessProbe: { httpGet: { port: 'health' }, periodSeconds: 2 } })
  const longMessage: Step = { text: 'exit', run: (run) => run.command('web', 'seq 2000 >/dev/termination-log; exit 3') }
  const sequences = [
    sequence('missing program', [web('probe', { livenessProbe: { exec: { command: ['/missing'] }, periodSeconds: 2 } })], [deletion]),
    sequence('missing image', [web('image', { image: missingImage })], [deletion]),
    sequence('long message', [never], [longMessage]),
    sequence('dead sandbox', [], [stepKinds['sandbox'](createRandom(1), {}), deletion]),
    sequence('unknown port', [unknownPort], [deletion], true),
  ]
  // Troupe's node gets this one without its failing hook.
  const hook = web('preStop', { lifecycle: { preStop: { exec: { command: ['false'] } } } })
  const { client } = nodes.troupe
  const create = (object) => {
    delete object.spec?.containers[0].lifecycle
    return client.create(object)
  }
  const ignoresHooks = { ...nodes, troupe: { ...nodes.troupe, client: { ...client, create } as typeof client } }
  const [scores, planted] = await Promise.all([
    comparePods(nodes, sequences, 0),
    comparePods(ignoresHooks, [sequence('planted', [never, hook], [deletion])], 1),
  ])
  t.strictSame(scores, { pods: { compared: 4, different: [] }, simulated: { compared: 1, different: [] } })
  const text = '- preStop\n1. delete\nevent: "Warning FailedPreStopHook spec.containers{web}: PreStopHook failed" → none'
  t.strictSame(planted['pods'].different, [{ name: 'planted', text }], 'an ignored hook is noticed, and shrunk')
  t.strictSame(await testbed.leaks(), [])
})
