/** A short form of `npm run oracle`: all documents and the requests about releases, but only some of the recorded creates and updates. */
import t from 'tap'
import { noReference } from '../kubernetes/api/reference.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { compare } from './compare.js'
import { noOracle, Servers } from './servers.js'

const skip = noOracle || noReference
// The recorded objects name webhooks, which neither server may reach.
if (!skip) await enterOwnNetwork()
t.setTimeout(300_000)

/** By area: the least number of items to compare, and the names of those that differ. test/bench/methods.md lists them. */
const expected = {
  discovery: [130],
  openApi: [2_500, /admissionregistration\.v1\.(MutatingWebhook|(Named)?RuleWithOperations)$/],
  rbac: [130],
  status: [280],
  message: [150, /notobject:.*\.items\.items$/],
  object: [100],
  warnings: [280],
}

t.test('Troupe responds as the real kube-apiserver does', { skip, timeout: 300_000 }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const scores = await compare(await servers.start(), 20)
  for (const [area, [least, known]] of Object.entries(expected)) {
    const { compared, different } = scores[area]
    t.ok(compared >= least, `${area}: ${compared} compared`)
    t.strictSame(
      different.filter(({ name }) => !known?.test(name)),
      [],
      `${area}: no other differences`,
    )
  }
})
