/** A short seeded run of `npm run oracle`, and proof that it notices a server that differs. */
import t from 'tap'
import { builtinRegistry } from '../../src/kubernetes/api/registry.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { casesOf } from './seeded/cases.js'
import { knownReasonOf } from './seeded/known.js'
import { compareMutations } from './seeded/mutations.js'
import { prepare, samplesOf } from './seeded/samples.js'
import { compareSequences } from './seeded/sequences.js'
import { noOracle, type Send, Servers } from './servers.js'

// The samples name webhooks, which neither server may reach.
if (!noOracle) await enterOwnNetwork()
t.setTimeout(300_000)

t.test('generated writes have the same results as on the real kube-apiserver', { skip: noOracle, timeout: 300_000 }, async (t) => {
  const servers = new Servers()
  t.teardown(() => servers.stop())
  const { version, ...both } = await servers.start()
  const samples = samplesOf(version)
  await Promise.all([prepare(both.upstream, samples), prepare(both.troupe, samples)])

  const sampled = samples.map(({ kind }) => kind.schema.name)
  const kinds = [...builtinRegistry({ kubernetesVersion: version }).kinds()].filter(({ verbs }) => verbs.includes('update'))
  t.strictSame(
    kinds.map(({ schema }) => schema.name).filter((name) => !sampled.includes(name)),
    [],
    'every stored kind has a sample',
  )

  const mutations = await compareMutations(both, casesOf(samples, '1', 10))
  const sequences = await compareSequences(both, casesOf(samples, '1', 1), samples)
  for (const [area, { compared, different }] of Object.entries({ ...mutations, sequences })) {
    if (area !== 'panic') t.ok(compared > 60, `${area}: ${compared} compared`)
    t.strictSame(
      different.filter(({ text }) => !knownReasonOf(text)),
      [],
      `${area}: only known differences`,
    )
  }

  let revision = 0
  const alwaysWrites: Send = async (...request) => {
    const answer = await both.troupe(...request)
    if (answer.status === 200 && request[0] === 'GET') answer.body.metadata.resourceVersion = String(++revision)
    return answer
  }
  const roles = casesOf(
    samples.filter(({ title }) => title === 'role'),
    '1',
    5,
  )
  const { different } = await compareSequences({ ...both, troupe: alwaysWrites }, roles, samples)
  t.ok(
    different.some(({ text }) => /^1\. .*\n2\. .*\nwrote: false → true$/.test(text) && !knownReasonOf(text)),
    'a needless write is shown in two steps',
  )
})
