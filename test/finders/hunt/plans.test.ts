/** Random plans, shards, shortened workloads, drift edits and masking, without a cluster. */
import t from 'tap'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'
import { editablePaths, editPatch } from '../../../src/finders/hunt/faults/drift-edits.js'
import { Hurry } from '../../../src/finders/hunt/hurry.js'
import { maskEvidence } from '../../../src/finders/hunt/mask-evidence.js'
import { isInShard, withoutChanges } from '../../../src/finders/hunt/search/plans.js'
import { planOfAll, randomPlans } from '../../../src/finders/hunt/search/random.js'

const candidates = ['restart', 'stale-view', 'missed-event', 'unready-pods'].flatMap((fault) =>
  [1, 2, 3].map((change) => ({ description: `${fault} ${change}`, point: { fault, change } })),
)
const pointsOf = ({ point, morePoints = [] }) => [point, ...morePoints]

t.test('random plans', async (t) => {
  const plans = randomPlans(candidates, 50, 7)
  t.same(plans, randomPlans(candidates, 50, 7), 'a seed repeats')
  t.notSame(plans, randomPlans(candidates, 50, 8))
  t.equal(new Set(plans.map(({ description }) => description)).size, 50)
  t.same(new Set(plans.map((plan) => pointsOf(plan).length)), new Set([2, 3, 4]))
  t.ok(plans.every((plan) => pointsOf(plan).filter(({ fault }) => /stale|missed/.test(fault)).length < 2))
  t.equal(randomPlans(candidates.slice(0, 2), 50, 1).length, 1, 'two points have one combination')
  t.same(randomPlans([], 50, 1), [])
})

t.test('a request of the start can fail again after a restart', async (t) => {
  const describeDuring = (change) => `error ${change}`
  const error = { description: describeDuring(0), describeDuring, point: { fault: 'api-error', change: 0 } }
  const plan = randomPlans([candidates[1], error], 50, 1).find(({ description }) => description === 'error 2; restart 2')
  t.same(plan?.point, { fault: 'api-error', change: 2 })
})

t.test('each point is in exactly one shard', async (t) => {
  const plans = [...candidates.map((one) => planOfAll([one])), ...randomPlans(candidates, 50, 1)]
  const shards = ['1/3', '2/3', '3/3'].map((shard) => plans.filter((plan) => isInShard(plan, shard)))
  t.same(
    shards
      .flat()
      .map(({ description }) => description)
      .sort(),
    plans.map(({ description }) => description).sort(),
  )
  t.ok(shards.every(({ length }) => length > 10))
})

t.test('a change is left out with its waits, and the others keep their numbers', async (t) => {
  const steps = ['a', 'wait a', 'b', 'wait b', 'c'].map((description) => ({
    description,
    ...(description.length === 1 && { names: ['x'] }),
  }))
  t.same(
    withoutChanges({ steps }, [2]).steps.map(({ description }) => description),
    ['a', 'wait a', 'left out', 'c'],
  )
  t.throws(() => withoutChanges({ steps }, [4]), { code: 'InvalidPlan' })
  t.throws(() => withoutChanges({ command: ['true'] }, [1]), { code: 'InvalidPlan' })
})

t.test('drift edits', async (t) => {
  const containers = [
    { name: 'a', image: 'x' },
    { name: 'b', image: 'y' },
  ]
  const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: {}, spec: { replicas: 2, template: { spec: { containers } } } }
  t.same(
    editablePaths(deployment, () => true).map((path) => editPatch(deployment, path)),
    [{ spec: { replicas: 3 } }, { spec: { template: { spec: { containers: [{ name: 'a', image: 'x-edited' }, containers[1]] } } } }],
  )
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: {}, data: { password: btoa('random'), 'app.conf': btoa('a') } }
  t.same(
    editablePaths(secret, (path) => path !== 'data.password'),
    ['data.app.conf'],
    'a generated value is not edited',
  )
  t.same(editPatch(secret, 'data.app.conf'), { data: { 'app.conf': btoa('a-edited') } })
  const scaled = (replicas) => editPatch({ kind: 'StatefulSet', spec: { replicas } }, 'spec.replicas').spec.replicas
  t.same([3, 1, 0].map(scaled), [2, 0, 1], 'a StatefulSet gets no new member, whose claim would stay')
  t.equal(editPatch(secret, 'data.absent'), undefined)
  t.same(
    editablePaths({ apiVersion: 'v1', kind: 'Pod', metadata: {}, spec: { containers } }, () => true),
    [],
  )
})

t.test('the values of Secrets are masked wherever they appear', async (t) => {
  const secrets = new SecretValues()
  const data = { password: btoa('pa"ss$&word'), pin: btoa('123'), key: btoa('first line\nsecond line\n') }
  secrets.learn({ apiVersion: 'v1', kind: 'Secret', metadata: {}, data })
  secrets.learn({ apiVersion: 'v1', kind: 'ConfigMap', metadata: {}, data: { a: btoa('visible') } })
  const differences = [
    {
      object: 'Secret default/a',
      fields: [
        { path: 'data.pin', expected: `"${data.pin}"` },
        { path: 'type', actual: '"Opaque"' },
      ],
    },
    { object: 'ConfigMap default/a', fields: [{ path: 'data.url', actual: JSON.stringify('u:pa"ss$&word@h') }] },
  ]
  const texts = {
    failures: [{ message: data.password }],
    timeline: [{ subject: 'pa"ss$&word', message: 'pa"ss$&word' }],
    output: ['second line', 'visible 123'],
  }
  t.same(maskEvidence(secrets, { differences, ...texts }), {
    differences: [
      {
        object: 'Secret default/a',
        fields: [
          { path: 'data.pin', expected: '"<secret>"' },
          { path: 'type', actual: '"Opaque"' },
        ],
      },
      { object: 'ConfigMap default/a', fields: [{ path: 'data.url', actual: '"u:<secret>@h"' }] },
    ],
    failures: [{ message: '<secret>' }],
    timeline: [{ subject: '<secret>', message: '<secret>' }],
    output: ['<secret>', 'visible 123'],
  })
})

t.test('a hurried wait ends without an error, and a held write is released if no change follows', async (t) => {
  const hurry = new Hurry()
  const { signal } = new AbortController()
  const waiting = hurry.unlessWanted(signal, (own) => new Promise((_, reject) => own.addEventListener('abort', () => reject(own.reason))))
  const held = hurry.request()
  t.equal(await waiting, undefined)
  hurry.end()
  await t.resolves(held)
  await t.resolves(hurry.request())
  await t.rejects(
    hurry.unlessWanted(signal, () => Promise.reject(new Error('step failed'))),
    /step failed/,
  )
})
