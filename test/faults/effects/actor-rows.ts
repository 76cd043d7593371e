/**
 * The faults that the simulator can inject. `before` runs ahead of the plan. `isNoticed` runs while the fault is active, and returns
 * whether the victim noticed it. In the idle run nothing calls `isNoticed`, and the actors in `stopped` are down.
 */
import { mine, path } from '../sim-support.js'

const incarnationOf = ({ sim }, name) => sim.supervisor.incarnation(name)?.address.incarnation

const restarts = (actor, times, fault = {}) => ({
  fault: { actors: actor, ...fault },
  stopped: [actor],
  before: (tools) => incarnationOf(tools, actor),
  async isNoticed(tools, first) {
    await tools.create('restarts')
    await tools.pause(7_000)
    return incarnationOf(tools, actor) >= first + times
  },
})

/** The witnesses are two actors that do nothing unless they are called. */
const onWitness = (fault, isNoticed) => ({ fault: { actors: 'witness-a', ...fault }, isNoticed })
const onLink = (fault, isAffected) => ({
  fault: { from: 'witness-a', to: 'witness-b', ...fault },
  isNoticed: async ({ relay }) => isAffected(await relay()),
})
const onRequests = (fault, isNoticed) => ({ fault: { requests: mine, ...fault }, isNoticed })
const onWatch = (fault, isAffected) => ({
  fault: { requests: mine, ...fault },
  before: ({ watch }) => watch('timeoutSeconds=8&allowWatchBookmarks=true'),
  async isNoticed({ create, pause }, open) {
    const { object } = await create('watched')
    await pause(1_000)
    return isAffected({ ...open, hasEvent: open.seen.includes(`ADDED ${object.metadata.name}`) })
  },
})
/** With no change to hide, an open watch is not enough. */
const hidesEvent = (fault) => ({ ...onWatch(fault, ({ hasEvent, ended }) => !hasEvent && !ended), alsoWhenIdle: true })

/** The replica is restarted alone, so that it has only its own disk to go by. */
const losesAppends = {
  fault: { actors: 'store-1' },
  stopped: ['store-1'],
  async isNoticed({ sim, create, pause }) {
    const lastIndex = async () => (await sim.context.actor('store-1').call('status', {})).lastIndex
    for (let i = 0; i < 3; i++) await create('appended')
    await pause(200)
    const written = await lastIndex()
    for (const name of ['store-2', 'store-3']) await sim.supervisor.stopChild(name)
    sim.kill('store-1')
    await pause(1_000)
    const found = await lastIndex().catch(() => 0)
    await Promise.all(['store-2', 'store-3'].map((name) => sim.supervisor.restart(name)))
    return found < written
  },
  ownCluster: true,
}

export const actorRows = {
  kill: restarts('scheduler', 1),
  'restart-storm': restarts('scheduler', 3, { kills: 3 }),
  hang: restarts('scheduler', 1),
  'out-of-memory': restarts('scheduler', 1),
  pause: onWitness({}, ({ aheadMs }) =>
    aheadMs().then(
      () => false,
      ({ code }) => code === 'DeadlineExceeded',
    ),
  ),
  slow: onWitness({ perMessageMs: 500 }, async ({ aheadMs }) => (await aheadMs()) >= 499),

  delay: onLink({ delayMs: 500 }, (received) => received.length === 10 && received[0].ms >= 499),
  reorder: onLink({ probability: 1 }, (received) => received.length === 10 && received.some(({ n }, i) => n !== i)),
  drop: onLink({ probability: 1 }, (received) => received.length === 0),
  duplicate: onLink({ probability: 1 }, (received) => received.length === 20),
  clog: onLink({}, (received) => received.length === 0),
  partition: { fault: { a: 'witness-a', b: 'witness-b' }, isNoticed: async ({ relay }) => (await relay()).length === 0 },

  'api-error': onRequests({ code: 500 }, async ({ create }) => (await create('refused')).status === 500),
  'api-latency': onRequests({ delayMs: 500 }, async ({ create }) => (await create('late')).ms >= 500),
  'api-response-lost': onRequests({}, async ({ create }) => (await create('lost')).status === 'ActorDown'),
  'api-applied-twice': onRequests({}, async ({ create }) => (await create('twice')).status === 409),
  'api-watch-cut': onWatch({}, ({ ended }) => ended),
  'api-bookmark-withheld': onRequests({}, async ({ watch, pause }) => {
    const { seen } = await watch('allowWatchBookmarks=true&timeoutSeconds=3')
    await pause(3_500)
    return !seen.includes('BOOKMARK')
  }),
  'view-frozen': hidesEvent({}),
  'view-lagging': hidesEvent({ lagMs: 2_000 }),
  'view-hidden': hidesEvent({}),
  'view-past': onRequests({ revisions: 2 }, async ({ create, send }) => {
    const { object } = await create('present')
    return (await send('GET', `${path}/${object.metadata.name}`)).status === 404
  }),

  'disk-lost-fsync': losesAppends,
  'disk-bit-flip': { ...losesAppends, forMs: 150 },
  'disk-misdirected-write': losesAppends,
  'disk-torn-write': { ...restarts('store-1', 1), forMs: 300 },
  'disk-full': { ...restarts('store-1', 1), forMs: 300 },
  'disk-slow': {
    fault: { actors: ['store-1', 'store-2'], delayMs: 100 },
    idleFault: { actors: 'store-1', delayMs: 100, calls: 'read' },
    isNoticed: async ({ create }) => (await create('slow')).ms >= 100,
  },

  'clock-skew': onWitness({ offsetMs: -60_000 }, async ({ aheadMs }) => (await aheadMs()) < -59_000),
  'clock-drift': onWitness({ rate: 2 }, ({ aheadMs, pause }) => pause(2_000).then(async () => (await aheadMs()) >= 1_999)),
  'clock-jump': {
    ...onWitness({ byMs: 60_000 }, async ({ aheadMs }) => (await aheadMs()) >= 59_999),
    idleFault: { actors: 'scheduler', byMs: 60_000 },
    stopped: ['scheduler'],
  },

  'pod-kill': {
    fault: { selector: { namespaces: ['default'] } },
    before: ({ send }) =>
      send('POST', '/api/v1/namespaces/default/pods', { metadata: { name: 'victim' }, spec: { containers: [{ name: 'a', image: 'a' }] } }),
    isNoticed: async ({ send }, { status }) =>
      status === 201 && (await send('GET', '/api/v1/namespaces/default/pods/victim')).status === 404,
  },
  'node-partition': {
    fault: { nodes: 'node-1' },
    stopped: ['kubelet-node-1', 'proxy-node-1'],
    async isNoticed({ send, pause }) {
      const lease = async () => String((await send('GET', '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/node-1')).body)
      const first = await lease()
      await pause(11_000)
      return first === (await lease())
    },
    forMs: 12_000,
  },
}
