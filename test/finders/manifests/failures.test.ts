/** Well-known failures are found and explained, and their repairs pass. */
import t from 'tap'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import { fixture, rehearse, repaired } from './rehearse.js'

const cases = [
  ['spread-conflict', 'never-ready', /topologySpreadConstraints:/, /constraints that conflict/],
  ['anti-affinity', 'rollout-stuck', /podAntiAffinity:/, /keeps the old Pod/],
  ['tight-budget', 'drain-blocked', /minAvailable: 2/, /PodDisruptionBudget web/],
  ['drain-to-zero', 'drain-outage', /replicas: 2/, /Service web .*ready/],
  ['autoscaled-replicas', 'replicas-conflict', /replicas: 2/, /HorizontalPodAutoscaler web/],
  ['rollout-skew', 'rollout-skew', /topologyKey/, /has a skew of/],
  ['scale-skew', 'scale-skew', /topologyKey/, /has a skew of/],
  ['tainted-node-name', 'pod-churn', /nodeName: gpu/, /gpu:NoExecute/],
  ['preemption', 'preemption', /priorityClassName: high/, /preempted on a\d by pod default\/web/i],
]

for (const [name, rule, line, why] of cases)
  t.test(name, async (t) => {
    const text = fixture(name)
    const { findings, outcome, found } = await rehearse(text)
    t.equal(outcome, 'failed')
    t.same(
      found.filter((one) => one !== 'preemption queue'),
      [`${rule} web`],
    )
    const finding = findings.find(({ object }) => object.name === 'web')
    t.match(text.split('\n')[finding.location.line - 1], line)
    t.match(formatExplanation(finding.why), why)
    if (rule === 'preemption') t.match(finding.message, /queue.* Their replacements preempt .*reports/)
    const replayed = await rehearse(text, finding.replay)
    t.same(replayed.findings.find(({ id }) => id === finding.id).story, finding.story, 'the replay has the same story')
    t.same((await rehearse(repaired(text))).found, [], 'its repair passes')
  })

t.test('the id of a preemption changes with its victim', async (t) => {
  const idIn = async (text) => (await rehearse(text)).findings.find(({ object }) => object.name === 'web').id
  const text = fixture('preemption')
  t.not(await idIn(text.replaceAll('queue', 'database')), await idIn(text))
})
