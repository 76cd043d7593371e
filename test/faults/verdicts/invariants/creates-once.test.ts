/** NoSurplusPodCreated reports a needless pod at once, but not one that a stale spec or an unknown outcome explains. */
import t from 'tap'
import { createsOnce } from '../../../../src/faults/verdicts/invariants/kubernetes/creates-once.js'
import { set } from './cases.js'
import { checkScript, ownedBy, Script, terminating } from './script.js'

const owned = ownedBy('ReplicaSet', 'web')
/** Gives a ReplicaSet of one replica a pod, runs `prepare`, and adds a second pod. Returns the violations as text. */
const surplusAfter = (prepare) => {
  const script = set(new Script(), 'web', 1, { observedGeneration: 1 }).pod('a', owned)
  prepare(script)
  return checkScript(script.pod('b', owned), [createsOnce]).join()
}
/** A fault that lasted `forMs` and ended `agoMs` ago. */
const outage = (id, forMs, agoMs) => (script) => script.fault(id, 'begin').pass(forMs).fault(id, 'end').pass(agoMs)
/** Scales the ReplicaSet to two replicas and back to one, which is generation 3. Its status then has `observedGeneration`. */
const scaled = (observedGeneration) => (script) => {
  set(script, 'web', 2, { observedGeneration: 1 })
  set(script, 'web', 1, { observedGeneration })
}

for (const [title, prepare] of Object.entries({
  'without a fault': () => {},
  'during a short fault': (script) => script.fault('lag', 'begin').pass(5_000),
  'after the crash of another controller': outage('down/job-controller', 100, 100),
  'long after the crash of its controller': outage('down/replicaset-controller', 100, 61_000),
  'after the controller has seen the scale-down': scaled(3),
}))
  t.match(surplusAfter(prepare), /got the new pod b although it had 1 active pods and needs 1/, `a violation ${title}`)

for (const [title, prepare] of Object.entries({
  'the first pod is terminating': (script) => script.pod('a', { ...owned, ...terminating }),
  'the controller may not have seen the scale-down': scaled(2),
  'its controller has crashed': outage('down/replicaset-controller', 100, 100),
  'an API server has crashed': outage('down/apiserver-2', 100, 100),
  'a long fault has made requests time out': outage('partition', 40_000, 100),
}))
  t.equal(surplusAfter(prepare), '', `no violation if ${title}`)

t.test('a DaemonSet is counted by node, and a Job by its parallelism', async (t) => {
  const script = new Script()
    .put('apps/v1', 'DaemonSet', { namespace: 'default', name: 'agent', uid: 'd' }, { spec: {} })
    .put('batch/v1', 'Job', { namespace: 'default', name: 'sum', uid: 'j' }, { spec: { parallelism: 2 } })
  const agent = (name, nodeName) => script.pod(name, { ...ownedBy('DaemonSet', 'd'), spec: { nodeName } })
  const worker = (name) => script.pod(name, ownedBy('Job', 'j', 'batch/v1'))
  for (const name of ['n1', 'n2']) {
    agent(`agent-${name}`, name)
    worker(`worker-${name}`)
  }
  t.strictSame(checkScript(script, [createsOnce]), [])
  agent('again', 'n1')
  worker('third')
  t.match(checkScript(script, [createsOnce]), [/DaemonSet default\/agent.*pod again/, /Job default\/sum.*pod third/])
})

t.test('a pod that a DaemonSet adopts counts only if it has its node by then', async (t) => {
  const violationsWith = (spec) => {
    const agent = ownedBy('DaemonSet', 'd')
    const script = new Script().put('apps/v1', 'DaemonSet', { namespace: 'default', name: 'agent', uid: 'd' }, { spec: {} })
    script.pod('adopted').pod('adopted', { ...agent, spec })
    for (const name of ['adopted', 'new']) script.pod(name, { ...agent, spec: { nodeName: 'n1' } })
    return checkScript(script, [createsOnce])
  }
  t.match(violationsWith({ nodeName: 'n1' }), [/got the new pod new/])
  t.strictSame(violationsWith({}), [])
})
