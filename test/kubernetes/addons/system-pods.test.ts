import t from 'tap'
import { hostsOf, mirrorPods } from '../../../src/kubernetes/addons/system/mirror-pods.js'
import { podStatusOf } from '../../../src/kubernetes/addons/system/pod-status.js'
import { podStrategy } from '../../../src/kubernetes/api/kinds/core/pod.js'

const actor = (name, role, more = {}) => ({ name, role, state: 'running', restarts: 0, startedAt: 0, ...more })
const kubelet = (name, isKwok = false) => actor(`kubelet-${name}`, 'kubelet', { node: { name, isKwok } })
const config = { controlPlaneNodes: [], replicaIps: {}, serviceCidr: '10.96.0.0/16', podCidr: '10.244.0.0/16' }
const controlPlane = [...[1, 2, 3].map((i) => actor(`store-${i}`, 'store-replica')), actor('job-controller', 'controller')]

function podsOn(kubelets, own = {}) {
  const actors = [...controlPlane, ...kubelets]
  const nodeOf = (name) => (name === 'deleted' ? undefined : { metadata: { name } })
  return mirrorPods(actors, { ...config, ...own }, hostsOf(actors, { ...config, ...own }, nodeOf))
}
const namesOf = (pods) => pods.map(({ metadata }) => metadata.name)

t.test('the control plane is spread over its nodes, and no two pods claim one port of a node', async (t) => {
  const pods = podsOn([kubelet('worker'), kubelet('a'), kubelet('b')], { controlPlaneNodes: ['a', 'b'] })
  t.strictSame(namesOf(pods), ['etcd-a', 'etcd-b', 'etcd-2-a', 'kube-controller-manager-a'])
  t.strictSame(
    pods.map(({ spec }) => spec.containers[0].ports.length),
    [1, 1, 0, 1],
  )
  t.ok(pods[3].spec.containers[0].command.includes('--cluster-cidr=10.244.0.0/16'))
})

t.test("without a control-plane node, the control plane's pods are on the first existing node that is not a KWOK node", async (t) => {
  const kubelets = [kubelet('deleted'), kubelet('fake', true), kubelet('a'), kubelet('b')]
  t.strictSame(namesOf(podsOn(kubelets, { controlPlaneNodes: ['deleted'] })), [
    'etcd-a',
    'etcd-2-a',
    'etcd-3-a',
    'kube-controller-manager-a',
  ])
  t.strictSame(podsOn(kubelets.slice(0, 2)), [])
})

const pod = podsOn([kubelet('a')])[3]
const statusOf = (actors, given = pod) => podStatusOf(given, { actors, now: 9_000 })
const readyOf = ({ conditions }) => conditions.find(({ type }) => type === 'Ready')

t.test('one failing controller makes the kube-controller-manager pod not Ready', async (t) => {
  const ended = (type, finishedAt) => ({ type, message: 'why', startedAt: 0, finishedAt })
  const status = statusOf([
    actor('a', 'controller', { restarts: 2, last: ended('crashed', 1_000) }),
    actor('b', 'controller', { restarts: 3, last: ended('out-of-memory', 2_000), state: 'degraded' }),
    actor('c', 'controller'),
  ])
  t.match(status.containerStatuses[0], {
    ready: false,
    restartCount: 5,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { reason: 'OOMKilled', message: 'b: why' } },
  })
  t.match(readyOf(status), { status: 'False', message: 'b is degraded' })
})

t.test('a pod is not Ready without its actor, or with a container that nothing runs', async (t) => {
  const running = [actor('a', 'controller')]
  t.equal(readyOf(statusOf(running)).status, 'True')
  t.equal(readyOf(statusOf([])).status, 'False')
  const containers = [{ name: 'sidecar', image: 'envoy' }, ...pod.spec.containers]
  const status = statusOf(running, { ...pod, spec: { containers } })
  t.match(readyOf(status), { status: 'False', message: /sidecar/ })
  t.strictSame(
    status.containerStatuses.map(({ ready }) => ready),
    [false, true],
  )
})

t.test('the pod of an actor is deleted at once, whatever grace period is requested', async (t) => {
  const graceOf = (given) => podStrategy.gracePeriodSeconds?.(given, 30)
  t.equal(graceOf(pod), 0)
  t.equal(graceOf({ ...pod, metadata: { ...pod.metadata, namespace: 'default' } }), 30, 'not a pod with that image in another namespace')
})
