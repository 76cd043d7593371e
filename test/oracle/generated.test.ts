/**
 * The rules of the desired state, which judge the simulator's generated workloads, must hold for upstream's controllers and scheduler. Each
 * theme plays one workload, under names of its own. The test acts as the kubelets and has no provisioner, so it does not confirm the rules
 * for those.
 *
 *   ROUNDS=3 node dist/test/oracle/generated.test.js   play three workloads of each theme at once
 */
import { setTimeout } from 'node:timers/promises'
import t from 'tap'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { drawWorkload } from '../../src/cluster/sim/scenarios/everything/generated/draw.js'
import { prefix } from '../../src/cluster/sim/scenarios/everything/generated/names.js'
import { describeRequest, play, type Request, send } from '../../src/cluster/sim/scenarios/everything/generated/request.js'
import { isGenerated } from '../../src/cluster/sim/scenarios/everything/generated/run.js'
import { kindsOf, type ThemeName, themeNames, themes } from '../../src/cluster/sim/scenarios/everything/generated/themes.js'
import { clientOf } from '../../src/faults/fault-target.js'
import { unmetRules } from '../../src/faults/verdicts/invariants/kubernetes/desired-state/check.js'
import { History } from '../../src/faults/verdicts/invariants/kubernetes/desired-state/history.js'
import { wrongWrites } from '../../src/faults/verdicts/invariants/kubernetes/desired-state/writes.js'
import { inOrder } from '../../src/faults/verdicts/invariants/monitor.js'
import type { ObjectEvent } from '../../src/faults/verdicts/invariants/observed.js'
import type { Client } from '../../src/kubernetes/client/client.js'
import { namespaces, podDisruptionBudgets, pods } from '../../src/kubernetes/client/resources.js'
import { ignoreNotFound } from '../../src/kubernetes/client/status-error.js'
import type { Loose } from '../kubernetes/apiserver/golden/replay.js'
import { addNode, isActive, zoneLabel } from './controllers/kubelet.js'
import { Plane } from './controllers/plane.js'
import { noOracle, Servers } from './servers.js'

const timeout = 900_000
const patienceMs = 70_000
const rounds = Number(process.env['ROUNDS'] ?? 1)
t.setTimeout(timeout)

const historyWithoutKubelets = (): History => Object.assign(new History(), { hasKubelets: false, recoveredMs: 0 })

/** The watches of different kinds overtake each other, so the writes are checked afterwards, in the store's order. */
function wrongWritesOf(events: readonly ObjectEvent[]): string[] {
  // The stand-in kubelet reports exits long ago, and a loaded machine delays the watches, so the rules that compare times are left out.
  const cluster = Object.assign(historyWithoutKubelets(), { hasTrueClocks: false })
  return inOrder(events)
    .flatMap((event: Loose) => wrongWrites({ ...event, previous: cluster.apply(event) }, cluster))
    .map(({ objects, message }) => `${objects}: ${message}`)
}

/** Reports the changes of all kinds that the workloads draw. */
async function follow(client: Client, observe: (event: ObjectEvent) => void, signal: AbortSignal): Promise<void> {
  const followKind = async (resource): Promise<void> => {
    // Without a version, upstream waits for its cache to reach the store's, which an older etcd does not announce for an idle kind.
    const events = await client.watch(resource, { signal, resourceVersion: '0' })
    for await (const { type, object } of events) observe({ type, object, timeMs: performance.now() })
  }
  await Promise.all([...new Set(kindsOf(themeNames))].map(followKind))
}

function touchBudget(client: Client, { name, namespace }: Loose): Promise<unknown> {
  const patch = { metadata: { annotations: { touched: String(Date.now()) } } }
  return client.patch(podDisruptionBudgets, name, 'merge', patch, { namespace }).catch(ignoreNotFound)
}

let addresses = 0

/** Returns the status that a kubelet would report in the end, or undefined if the pod has it. */
function nextStatus({ metadata, spec, status }: Loose): object | undefined {
  const [{ name, image, command, readinessProbe }] = spec.containers
  const exitCode = metadata.deletionTimestamp || spec.activeDeadlineSeconds ? 143 : Number(/exit (\d)/.exec(command.at(-1))?.[1] ?? -1)
  const isTrue = (type: string): boolean => status.conditions?.some((one) => one.type === type && one.status === 'True') ?? false
  const areContainersReady = exitCode < 0 && readinessProbe?.exec?.command[0] !== 'false'
  const isReady = areContainersReady && (spec.readinessGates ?? []).every(({ conditionType }) => isTrue(conditionType))
  const phase = exitCode < 0 ? 'Running' : exitCode === 0 ? 'Succeeded' : 'Failed'
  if (phase === status.phase && isReady === isTrue('Ready') && status.observedGeneration === metadata.generation) return undefined
  const podIP = status.podIP ?? `10.244.${++addresses >> 8}.${addresses & 255}`
  const lastTransitionTime = '2020-01-01T00:00:00Z'
  const conditions = Object.entries({ ContainersReady: areContainersReady, Ready: isReady }).map(([type, is]) => ({
    type,
    status: is ? 'True' : 'False',
    lastTransitionTime,
  }))
  // An exit long ago leaves no back-off to wait for.
  const state = exitCode < 0 ? { running: {} } : { terminated: { exitCode, finishedAt: lastTransitionTime } }
  const containerStatuses = [{ name, image, imageID: '', ready: areContainersReady, restartCount: 0, state }]
  return { phase, podIP, podIPs: [{ ip: podIP }], observedGeneration: metadata.generation, conditions, containerStatuses }
}

async function actAsKubelet(client: Client, pod: Loose): Promise<void> {
  const { name, namespace, uid, resourceVersion, deletionGracePeriodSeconds } = pod.metadata
  const status = isActive(pod) && nextStatus(pod)
  if (status) await client.patch(pods, name, 'strategic', { metadata: { resourceVersion }, status }, { namespace, subresource: 'status' })
  else if (deletionGracePeriodSeconds) await client.delete(pods, name, { namespace, gracePeriodSeconds: 0, preconditions: { uid } })
}

t.test('upstream meets the rules of the desired state', { skip: noOracle, timeout }, async (t) => {
  const servers = new Servers()
  const ended = new AbortController()
  t.teardown(() => servers.stop())
  const { upstream, opens } = await servers.start({}, {})
  const plane = new Plane(upstream, opens[0])
  const clock = createSystemClock()
  const client = clientOf({ clock, transport: servers.upstreamTransport() })
  const cluster = historyWithoutKubelets()
  const events: ObjectEvent[] = []
  const observe = (event: ObjectEvent): void => {
    events.push(event)
    cluster.apply(event)
  }
  await plane.start()
  for (const name of ['node-1', 'node-2'])
    await addNode(plane, { name, labels: { [zoneLabel]: name }, capacity: { cpu: '8', memory: '32Gi', pods: '1000' } })
  follow(client, observe, ended.signal).catch((error) => ended.signal.aborted || t.error(error))
  const kubelets = (async () => {
    for (; !ended.signal.aborted; await setTimeout(100))
      await Promise.allSettled(cluster.all<Loose>('Pod').flatMap((pod) => (pod.spec.nodeName ? actAsKubelet(client, pod) : [])))
  })()

  const playTheme = async (theme: ThemeName, seed: string): Promise<void> => {
    const own = `${prefix}${theme}-${seed}-`
    const drawn = JSON.stringify(drawWorkload(`${seed}/${theme}`, [theme]))
    const requests: Request[] = JSON.parse(drawn.replaceAll(`"${prefix}`, `"${own}`).replaceAll('/host-path', '/no-provisioner'))
    const sent: string[] = []
    const isOwn = (object: Loose): boolean => isGenerated(object) && (object.metadata.namespace ?? object.metadata.name).startsWith(own)
    const untilRest = async (): Promise<void> => {
      for (const deadline = clock.monotonic() + patienceMs; ;) {
        await setTimeout(300)
        const unmet = unmetRules(cluster.everything().filter(isOwn), cluster).map(({ objects, message }) => `${objects}: ${message}`)
        if (unmet.length === 0) return
        // Troupe recounts a budget when a pod leaves it. Upstream does so only at the next change to the budget or one of its other pods.
        for (const { metadata } of cluster.all<Loose>('policy/PodDisruptionBudget').filter(isOwn)) await touchBudget(client, metadata)
        if (clock.monotonic() > deadline) throw new Error([...unmet, ...sent].join('\n'))
      }
    }
    const sendAndRecord = (request: Request): Promise<void> => {
      sent.push(describeRequest(request))
      return send(client, request)
    }
    for (const name of ['a', 'b']) await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: own + name } })
    const failure = await play(requests, { clock, send: sendAndRecord, untilRest }).catch((error) => error.message)
    t.equal(failure, undefined, `${theme}, seed ${seed}: ${requests.length} requests`)
  }
  const seeds = Array.from({ length: rounds }, (_, i) => String(i + 1))
  for (const isDisruptive of [undefined, true]) {
    const chosen = themeNames.filter((theme) => themes[theme].isDisruptive === isDisruptive)
    await Promise.all(chosen.flatMap((theme) => seeds.map((seed) => playTheme(theme, seed))))
  }
  t.strictSame(wrongWritesOf(events), [], 'no write breaks a rule')
  ended.abort()
  plane.stop()
  await kubelets
  servers.check()
})
