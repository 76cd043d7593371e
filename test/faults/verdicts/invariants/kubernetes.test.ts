/**
 * Every built-in invariant accepts a valid history and detects a planted violation. None reports anything for random valid histories.
 *
 *   CHECK_SEED=7 node dist/test/faults/verdicts/invariants/kubernetes.test.js    replay one seed
 */
import t from 'tap'
import { createRandom, type Random } from '../../../../src/base/random.js'
import { kubernetesInvariants } from '../../../../src/faults/verdicts/invariants/kubernetes/catalog.js'
import { compareEndStates, sameEndState } from '../../../../src/faults/verdicts/invariants/kubernetes/same-end-state.js'
import { createMonitor, inOrder } from '../../../../src/faults/verdicts/invariants/monitor.js'
import type { Observed } from '../../../../src/faults/verdicts/invariants/observed.js'
import type { KubeObject } from '../../../../src/kubernetes/api/meta/object.js'
import { cases, deployment, node, set } from './cases.js'
import { checkScript, type Fields, ownedBy, requesting, running, Script, terminating } from './script.js'

const only = process.env['CHECK_SEED']
const seeds = only === undefined ? Array.from({ length: 40 }, (_, at) => at + 1) : [Number(only)]

t.test('every invariant has its cases, and a description', async (t) => {
  t.same(kubernetesInvariants.map(({ name }) => name).sort(), Object.keys(cases).sort())
  for (const { name, description, source } of kubernetesInvariants) t.ok(description.length > 40 && source.length > 10, name)
})

for (const [name, { rightly, planted }] of Object.entries(cases))
  t.test(name, async (t) => {
    const invariants = kubernetesInvariants.filter((one) => one.name === name)
    const script = new Script()
    rightly(script)
    t.same(checkScript(script, invariants), [], 'the valid history is accepted')
    for (const [what, [plant, says]] of Object.entries(planted)) {
      const corrupted = new Script()
      plant(corrupted)
      const found = checkScript(corrupted, invariants)
      t.match(found[0] ?? 'nothing', says, what)
    }
  })

t.test('a controller is not blamed for a spec that it has not observed', async (t) => {
  const script = new Script()
  deployment(script, 5)
  set(script, 'old', 5, { availableReplicas: 5 })
  // Scaled down, and the controller has not seen it yet.
  deployment(script, 1)
  set(script, 'new', 1)
  t.same(checkScript(script), [])
  deployment(script, 1, { observedGeneration: 2 })
  set(script, 'new', 2)
  t.match(checkScript(script), [/DeploymentWithinBounds.*scaled up to 7 replicas in total; the maximum is 2/])
})

t.test('after a fault, a Job may count a surplus pod that has really succeeded', async (t) => {
  const count = (hasFault, owners) => {
    const script = new Script()
    const job = (uid, status) =>
      script.put('batch/v1', 'Job', { namespace: 'default', name: uid, uid }, { spec: { completions: 1 }, status })
    for (const uid of ['own', 'other']) job(uid, {})
    if (hasFault) script.fault('kill', 'begin').fault('kill', 'end')
    for (const [name, owner] of owners) script.pod(name, { ...ownedBy('Job', owner), status: { phase: 'Succeeded' } })
    return checkScript(
      job('own', { succeeded: 2 }),
      kubernetesInvariants.filter(({ name }) => name === 'JobCompletesOnce'),
    )
  }
  const twoPods = Object.entries({ a: 'own', b: 'own' })
  t.same(count(true, twoPods), [])
  t.match(count(false, twoPods), [/succeeded is 2/], 'not without a fault')
  t.match(count(true, [twoPods[0], twoPods[0]]), [/succeeded is 2/], 'not for one pod that was seen twice')
  t.match(count(true, Object.entries({ a: 'own', b: 'other' })), [/succeeded is 2/], "not for another Job's pod")
})

t.test('after a fault, one write for an outdated spec may still arrive', async (t) => {
  const scaleLate = (hasFault) => {
    const script = new Script()
    deployment(script, 5)
    set(script, 'old', 1)
    if (hasFault) script.fault('delay', 'begin').fault('delay', 'end')
    deployment(script, 1, { observedGeneration: 2 })
    set(script, 'old', 4)
    return script
  }
  t.match(checkScript(scaleLate(false)), [/scaled up to 4 replicas in total; the maximum is 2/])
  const script = scaleLate(true)
  t.same(checkScript(script), [])
  set(script, 'old', 5)
  t.match(checkScript(script), [/scaled up to 5 replicas in total; the maximum is 2/])
})

t.test('a scale-down may race with the loss of pods in another ReplicaSet', async (t) => {
  const invariants = kubernetesInvariants.filter(({ name }) => name === 'DeploymentWithinBounds')
  // Three pods are available, and the minimum is two.
  const rollout = (...steps: ((script: Script) => unknown)[]) => {
    const script = new Script()
    deployment(script, 3)
    set(script, 'old', 2, { availableReplicas: 2 })
    set(script, 'new', 1, { availableReplicas: 1 })
    for (const step of steps) step(script)
    return checkScript(script, invariants)
  }
  const oldTo = (replicas: number) => (script: Script) => set(script, 'old', replicas, { availableReplicas: 2 })
  const lose = (script: Script) => set(script, 'new', 1)
  const wait = (script: Script) => script.pass(11_000)
  const waitInFault = (script: Script) => script.fault('delay', 'begin').pass(11_000).fault('delay', 'end')
  const removeNew = (script: Script) => script.remove('ReplicaSet', 'new')
  const scaleNewDown = (script: Script) => set(script, 'new', 0, { availableReplicas: 1 })
  const tooFew = [/scaled down from 2 to [01] available replicas; the minimum is 2/]

  t.same(rollout(lose, oldTo(1)), [])
  t.same(rollout(removeNew, oldTo(1)), [], 'or with its deletion')
  t.same(rollout(lose, waitInFault, oldTo(1)), [], 'a fault can delay the news')
  t.match(rollout(lose, wait, oldTo(1)), tooFew, 'not long after the loss')
  t.match(rollout(lose, oldTo(0)), tooFew, 'not by more than the lost pods allowed')
  t.match(rollout(lose, oldTo(2), oldTo(1)), tooFew, 'not if the write is based on a version from after the loss')
  t.match(rollout(lose, scaleNewDown, oldTo(1)), tooFew, "not with the controller's own scale-down")
})

/** Generates a random history of a ReplicaSet's pods, as a kubelet, a scheduler and a controller would write it. */
function randomHistory(random: Random): Script {
  const script = new Script()
  node(script, { cpu: '64', pods: '100' })
  const uid = 'r'
  const replicas = random.between(1, 4)
  const status = { observedGeneration: 1, replicas, availableReplicas: replicas }
  script.put('apps/v1', 'ReplicaSet', { namespace: 'default', name: 'r', uid }, { spec: { replicas }, status })
  const alive: { name: string; stage: number; ip: string }[] = []
  let made = 0
  for (let step = 0; step < 120; step++) {
    script.pass(random.below(4000))
    if (alive.filter(({ stage }) => stage < 4).length < replicas) {
      made++
      alive.push({ name: `r-${made}`, stage: 0, ip: `10.0.0.${made}` })
    }
    const pod = random.pick(alive)
    const owner = { ...ownedBy('ReplicaSet', uid), generation: 1 }
    const spec = pod.stage === 0 ? requesting('1') : { ...requesting('1'), nodeName: 'n1' }
    const podStatus = pod.stage < 2 ? {} : { ...running, podIPs: [{ ip: pod.ip }] }
    if (pod.stage < 3) script.pod(pod.name, { ...owner, spec, status: podStatus })
    else if (pod.stage === 3) script.pod(pod.name, { ...owner, ...terminating, spec, status: podStatus })
    else {
      script.remove('Pod', pod.name)
      alive.splice(alive.indexOf(pod), 1)
    }
    if (pod.stage < 2 || random.chance(0.3) || pod.stage > 2) pod.stage++
  }
  return script
}

t.test('random valid histories are accepted, and each planted violation is detected', async (t) => {
  const faults: Readonly<Record<string, (script: Script, random: Random) => readonly Observed[] | undefined>> = {
    PodBoundOnce: ({ events }, random) =>
      corruptPod(events, random, (pod) =>
        (pod['spec'] as { nodeName?: string }).nodeName ? { ...pod, spec: { nodeName: 'n2' } } : undefined,
      ),
    PodIpUnique: ({ events }, random) => corruptPod(events, random, (pod) => ((pod['status'] as Fields)['podIPs'] ? twin(pod) : undefined)),
    ObjectVersionsRise: ({ events }, random) =>
      corruptPod(events, random, (pod) => ({ ...pod, metadata: { ...pod.metadata, resourceVersion: '3' } })),
    GenerationCountsSpec: ({ events }, random) =>
      corruptPod(events, random, (pod) => ({ ...pod, metadata: { ...pod.metadata, generation: 0 } })),
  }
  const caught: Record<string, number> = {}
  for (const seed of seeds) {
    const random = createRandom(`life ${seed}`)
    const script = randomHistory(random)
    const found = checkScript(script, kubernetesInvariants, { emptyWritesMax: 1000 })
    if (found.length > 0) t.fail(`seed ${seed}: ${found[0]}`)
    for (const [name, plant] of Object.entries(faults)) {
      const events = plant(script, random)
      if (!events) continue
      const monitor = createMonitor({ bounds: { emptyWritesMax: 1000 } })
      for (const event of events) monitor.observe(event)
      monitor.finish()
      if (monitor.violations.some(({ invariant }) => invariant === name)) caught[name] = (caught[name] ?? 0) + 1
      else t.fail(`seed ${seed}: ${name} was not detected`)
    }
  }
  if (only === undefined) for (const name of Object.keys(faults)) t.ok((caught[name] ?? 0) > seeds.length / 3, `${name}: ${caught[name]}`)
})

/** Corrupts one update of a bound pod, and leaves the other events unchanged. */
function corruptPod(
  events: readonly Observed[],
  random: Random,
  corrupt: (pod: KubeObject) => KubeObject | undefined,
): readonly Observed[] | undefined {
  const places = events.flatMap((event, at) =>
    event.type === 'MODIFIED' && event.object.kind === 'Pod' && boundBefore(events, at) ? [at] : [],
  )
  for (const at of random.shuffle(places)) {
    const event = events[at]
    if (event?.type !== 'MODIFIED') continue
    const object = corrupt(event.object)
    if (!object) continue
    const isTwin = object.metadata.name !== event.object.metadata.name
    return isTwin
      ? events.toSpliced(at + 1, 0, { type: 'ADDED', object, timeMs: event.timeMs })
      : events.toSpliced(at, 1, { ...event, object })
  }
  return undefined
}

function boundBefore(events: readonly Observed[], at: number): boolean {
  const event = events[at]
  const uid = event && 'object' in event ? event.object.metadata.uid : undefined
  return events
    .slice(0, at)
    .some(
      (one) => 'object' in one && one.object.metadata.uid === uid && (one.object['spec'] as Fields | undefined)?.['nodeName'] !== undefined,
    )
}

function twin(pod: KubeObject): KubeObject {
  return { ...pod, metadata: { ...pod.metadata, name: 'twin', uid: 'twin' } }
}

t.test('inOrder merges the streams of several watches', async (t) => {
  const script = new Script().pod('a').pass(10).pod('b').pass(10)
  const [first, time, second] = script.events
  const shuffled = [second, time, first].flatMap((event) => (event ? [event] : []))
  t.same(
    inOrder(shuffled).map((event) => ('object' in event ? event.object.metadata.name : event.type)),
    ['a', 'TIME', 'b'],
  )
})

t.test('end states are compared without the values that differ in every run', async (t) => {
  const end = (random: Random, replicas = 2): KubeObject[] => {
    const uid = random.bytes(4).join('')
    const web: KubeObject = {
      apiVersion: 'apps/v1',
      kind: 'ReplicaSet',
      metadata: { name: 'web', namespace: 'default', uid, resourceVersion: uid },
      spec: { replicas },
    }
    const pods = Array.from({ length: replicas }, (_, at): KubeObject => {
      const name = `web-${random.below(100_000)}-${at}`
      const metadata = { name, generateName: 'web-', namespace: 'default', uid: name, ...ownedBy('ReplicaSet', uid) }
      return {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata,
        spec: { nodeName: `n${random.below(3)}`, restartPolicy: 'Always' },
        status: { phase: 'Running', podIP: name },
      }
    })
    return random.shuffle([web, ...pods])
  }
  const random = createRandom('end states')
  const reference = end(random)
  t.same(compareEndStates(reference, end(random)), [])
  t.match(compareEndStates(reference, end(random, 3)), [
    { object: 'Pod default/web-*', message: 'found 3 at the end, but 2 in the run without faults' },
    { object: 'ReplicaSet default/web', message: 'differs from the run without faults: spec.replicas is 3, not 2' },
  ])
  const failed = reference.map((one) => (one.kind === 'Pod' ? { ...one, status: { phase: 'Failed' } } : one))
  t.match(compareEndStates(reference, failed), [
    { message: 'differs from the run without faults: status.phase is "Failed", not "Running"' },
  ])
  // A Job's uid appears in its labels and its selector.
  const job = (uid: string): KubeObject => {
    const labels = { app: 'once', 'controller-uid': uid, 'batch.kubernetes.io/controller-uid': uid }
    const selector = { matchLabels: { 'batch.kubernetes.io/controller-uid': uid } }
    const metadata = { name: 'once', namespace: 'default', uid, labels }
    return { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { selector, template: { metadata: { labels } } } }
  }
  t.same(compareEndStates([job('one')], [job('other')]), [])
  // A Service's address is random, and is the name of its IPAddress.
  const address = (name: string, of: string): KubeObject => {
    const parentRef = { group: '', resource: 'services', namespace: 'default', name: of }
    return { apiVersion: 'networking.k8s.io/v1', kind: 'IPAddress', metadata: { name }, spec: { parentRef } }
  }
  t.same(compareEndStates([address('10.96.0.7', 'web')], [address('10.96.0.8', 'web')]), [])
  t.match(compareEndStates([address('10.96.0.7', 'web')], []), [{ object: 'IPAddress of services default/web' }])
  const script = new Script().pod('a')
  t.match(checkScript(script, [sameEndState([])]), [/SameEndState: Pod default\/a: found 1 at the end, but 0 in the run without faults/])
})
