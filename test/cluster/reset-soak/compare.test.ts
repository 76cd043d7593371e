/** The soak's comparison accepts a disturbed pod that ran again, and reports other changes. */
import t from 'tap'
import { differences } from './compare.js'

const keys = ['Pod', 'Endpoints', 'EndpointSlice', 'Event'].map((kind) => `v1 ${kind} default/web`)
const [podKey, endpointsKey, sliceKey, eventKey] = keys

function listing(run) {
  const [uid, ip] = [`uid-${run}`, `10.0.0.${run}`]
  const metadata = () => ({ namespace: 'default', name: 'web', resourceVersion: String(run) })
  const reference = () => ({ kind: 'Pod', namespace: 'default', name: 'web', uid })
  const status = { phase: 'Running', podIP: ip, containerStatuses: [{ containerID: uid, ready: true, restartCount: 0 }] }
  return new Map([
    [podKey, { kind: 'Pod', metadata: { ...metadata(), uid }, status }],
    [endpointsKey, { kind: 'Endpoints', metadata: metadata(), subsets: [{ addresses: [{ ip, targetRef: reference() }] }] }],
    [
      sliceKey,
      {
        kind: 'EndpointSlice',
        metadata: metadata(),
        endpoints: [{ addresses: [ip], conditions: { ready: true }, targetRef: reference() }],
      },
    ],
    [eventKey, { kind: 'Event', metadata: metadata(), involvedObject: reference(), count: 1 }],
  ])
}

const differingKeys = (actual, disturbed = ['default/web']) => differences(listing(1), actual, disturbed).map(({ key }) => key)

t.strictSame(differingKeys(listing(2)), [], 'a disturbed pod may run again')
t.strictSame(differingKeys(listing(2), []), keys, 'another pod may not')

function actorPod(uid, status) {
  const spec = { containers: [{ image: 'troupe.local/actors/scheduler' }] }
  const containerStatuses = [{ ready: true, restartCount: 0, ...status }]
  return new Map([['pod', { kind: 'Pod', metadata: { uid }, spec, status: { containerStatuses } }]])
}
const countDifferences = (actual) => differences(actorPod('a'), actual).length
t.equal(countDifferences(actorPod('a', { restartCount: 1 })), 0, "an actor's pod may show more restarts")
t.equal(countDifferences(actorPod('a', { ready: false })), 1, 'but must be ready')
t.equal(countDifferences(actorPod('b')), 1, 'and keep its UID')

for (const [what, key, change] of [
  ['phase', podKey, ({ status }) => (status.phase = 'Pending')],
  ['readiness', podKey, ({ status }) => (status.containerStatuses[0].ready = false)],
  ['restart count', podKey, ({ status }) => status.containerStatuses[0].restartCount++],
  ['lost address', endpointsKey, ({ subsets }) => subsets[0].addresses.pop()],
  ['stale Endpoints', endpointsKey, (_, all) => all.set(endpointsKey, listing(1).get(endpointsKey))],
  ['stale address', sliceKey, ({ endpoints }) => (endpoints[0].addresses = ['10.0.0.1'])],
  ['endpoint readiness', sliceKey, ({ endpoints }) => (endpoints[0].conditions.ready = false)],
  ['event count', eventKey, (event) => event.count++],
  ['managedFields', eventKey, ({ metadata }) => (metadata.managedFields = [{ manager: 'other' }])],
  ['missing object', eventKey, (_, all) => all.delete(eventKey)],
  ['extra object', 'extra', (_, all) => all.set('extra', all.get(eventKey))],
]) {
  const actual = listing(2)
  change(actual.get(key), actual)
  t.strictSame(differingKeys(actual), [key], what)
}
