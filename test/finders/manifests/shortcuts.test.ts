/**
 * The manifest check takes shortcuts, which skip simulated work that cannot affect the result. These tests compare runs with and without
 * them. TROUPE_SEED and TROUPE_ROUNDS choose other generated inputs.
 */
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createRandom } from '../../../src/base/random.js'
import { observeObjects } from '../../../src/cluster/sim/scenarios/observer.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { Installer } from '../../../src/finders/manifests/installer.js'
import { affinity, autoscaler, budget, host, object, service, workload, zone } from './objects.js'
import { rehearse } from './rehearse.js'

const seed = process.env['TROUPE_SEED'] ?? '1'
const rounds = Number(process.env['TROUPE_ROUNDS'] ?? 5)

function application(name, random) {
  const sometimes = (...choices) => (random.chance(0.35) ? random.pick(choices) : undefined)
  const kind = random.pick(['Deployment', 'Deployment', 'Deployment', 'StatefulSet', 'StatefulSet', 'DaemonSet', 'Job'])
  const isScaled = kind === 'Deployment' || kind === 'StatefulSet'
  const hasClaim = kind === 'Deployment' && random.chance(0.2)
  const container = {
    readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: random.pick([0, 2, 40]) },
    lifecycle: sometimes({ preStop: { sleep: { seconds: 1 } } }),
    ...(hasClaim && { volumeMounts: [{ name, mountPath: '/data' }] }),
  }
  const pod = {
    ...sometimes(affinity('podAntiAffinity', name), { nodeSelector: { [zone]: 'a' } }, { nodeSelector: { [host]: 'node-1' } }),
    ...(!container.lifecycle && { terminationGracePeriodSeconds: sometimes(0, 1) }),
    ...(hasClaim && { volumes: [{ name, persistentVolumeClaim: { claimName: name } }] }),
  }
  const strategy = sometimes(
    { type: 'Recreate' },
    { rollingUpdate: { maxUnavailable: '100%' } },
    { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
  )
  const claim = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } }
  return [
    workload(name, {
      kind,
      container,
      pod,
      ...(isScaled && { replicas: hasClaim ? 1 : random.between(1, 3) }),
      ...(kind === 'Deployment' && { strategy }),
    }),
    service(name),
    hasClaim && object('v1', 'PersistentVolumeClaim', name, claim),
    isScaled && random.chance(0.6) && budget(name, sometimes({ minAvailable: 1 }, { minAvailable: 2 }, { maxUnavailable: 0 })),
    kind === 'Deployment' && !hasClaim && sometimes(autoscaler(name, 2, 3)),
  ].filter(Boolean)
}

t.test('generated manifests have the same findings with and without shortcuts', async (t) => {
  const rules = new Set()
  for (let round = 0; round < rounds; round++) {
    const random = createRandom(`${seed}/${round}`)
    const input = ['a', 'b', 'c'].flatMap((name) => application(name, random))
    const [short, full] = [await rehearse(input), await rehearse(input, { takesNoShortcuts: true })]
    t.same([short.outcome, short.found], [full.outcome, full.found], `round ${round}`, { input: JSON.stringify(input) })
    for (const { rule } of full.findings) rules.add(rule)
  }
  t.ok(rules.size >= 3, `they break ${[...rules].join(', ')}`)
})

t.test("a StatefulSet's pod that is recreated at once under the same name does not block a drain", async (t) => {
  const sets = [...'abcd'].flatMap((name) => [
    workload(name, { kind: 'StatefulSet', replicas: 2, pod: { terminationGracePeriodSeconds: 0 } }),
    budget(name),
  ])
  t.same((await rehearse(sets, { steps: ['drain'], seeds: 2 })).found, [])
})

t.test('skipping the validation of built-in status writes stores the same objects, apart from managedFields', async (t) => {
  async function historyOf(trustsOwnStatus) {
    const objects = []
    const { message } = await simulate({ seed, turn: nextTurn, isLean: true, replicas: 1, apiServer: { trustsOwnStatus } }, async (sim) => {
      observeObjects(sim, ({ object }) => objects.push(object))
      const installer = new Installer(sim.client, sim.client, sim.context.clock)
      await installer.discover()
      for (const version of ['1', '2']) {
        const more = { replicas: 2, annotations: { version, decoy: ',"status":{' } }
        for (const one of [workload('web', more), workload('db', { kind: 'StatefulSet', ...more }), budget('web')])
          t.equal(await installer.apply({ ...one, metadata: { ...one.metadata, namespace: 'default' } }), undefined)
        await new Promise((resolve) => sim.context.clock.after(10_000, resolve))
      }
    })
    t.equal(message, '')
    return objects
  }
  const [trusted, validated] = [await historyOf(true), await historyOf(false)]
  const textOf = (one) => JSON.stringify({ ...one, metadata: { ...one.metadata, managedFields: undefined } })
  t.notSame(trusted, validated, 'only the usual path records managedFields')
  t.same(trusted.map(textOf), validated.map(textOf))
})
