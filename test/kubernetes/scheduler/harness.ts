/** A test harness that runs the scheduler in virtual time, with builders for nodes and pods. */
import type { Node, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import type { Transport } from '../../../src/kubernetes/client/transport.js'
import type { SchedulerConfig } from '../../../src/kubernetes/scheduler/config.js'
import type { PluginChoice } from '../../../src/kubernetes/scheduler/framework/runtime.js'
import { type RunningScheduler, runScheduler } from '../../../src/kubernetes/scheduler/scheduler.js'
import type { ApiFixtureOptions } from '../../support/api-fixture.js'
import { type ControllerHarness, createControllerHarness, type TestActor, writeWithStatus } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'

export interface SchedulerHarness extends ControllerHarness {
  schedule(options?: { config?: SchedulerConfig; plugins?: readonly PluginChoice[]; ports?: Loose }): TestActor & RunningScheduler
  addNode(name: string, more?: Loose): Promise<void>
  addPod(name: string, more?: Loose): Promise<void>
  pod(name: string): Loose
  /** Returns the pod's node, if it has one. */
  nodeOf(name: string): string | undefined
  /** Returns the messages of the events with this reason. */
  events(reason: string): string[]
  /** Pods for which a second binding was attempted and rejected. */
  readonly refusedBindings: string[]
}

/** The API stores every field of PodGroups. Each test gives the scheduler its own gates. */
const withPodGroups = {
  apisOn: ['scheduling.k8s.io/v1alpha2'],
  gatesOn: ['GenericWorkload', 'GangScheduling', 'TopologyAwareWorkloadScheduling', 'WorkloadAwarePreemption', 'DRAWorkloadResourceClaims'],
}

export function createSchedulerHarness(seed: number | string, options: ApiFixtureOptions = {}): SchedulerHarness {
  const harness = createControllerHarness(seed, { served: withPodGroups, ...options })
  const { api } = harness
  const refusedBindings: string[] = []
  const transport: Transport = {
    open: api.transport.open,
    async request(request, more) {
      const response = await api.transport.request(request, more)
      const [, name] = /pod (\S+) is already assigned/.exec(response.status === 409 ? new TextDecoder().decode(response.body) : '') ?? []
      if (name) refusedBindings.push(name)
      return response
    },
  }
  return {
    ...harness,
    refusedBindings,
    schedule({ config, plugins, ports } = {}) {
      const actor = harness.actor('scheduler', transport)
      const running = runScheduler({
        context: actor.context,
        client: actor.client,
        ports,
        ...(config ? { config } : {}),
        ...(plugins ? { plugins } : {}),
      })
      return { ...actor, ...running }
    },
    addNode: (name, more) => writeWithStatus(api, 'nodes', node(name, more)),
    addPod: (name, more) => writeWithStatus(api, 'pods', pod(name, more)),
    pod: (name) => api.get('pods', `default/${name}`),
    nodeOf: (name) => api.get('pods', `default/${name}`)?.spec.nodeName,
    events: (reason) =>
      api
        .all('events')
        .filter((event: Loose) => event.reason === reason)
        .map((event: Loose) => event.message),
  }
}

/** Removes terminating pods after `ms`, as a kubelet would. */
export function kubelets({ api, clock }: SchedulerHarness, ms = 500): void {
  const uidOf = (name: string): string | undefined => api.get('pods', `default/${name}`)?.metadata.uid
  api.onChange(({ collection, type, object }) => {
    const { name, uid, deletionTimestamp } = object.metadata
    if (collection !== 'pods' || type === 'DELETED' || !deletionTimestamp) return
    clock.after(ms, () => uidOf(name) === uid && api.remove('pods', `default/${name}`))
  })
}

/** Builds a node, by default with 4 CPUs, 8Gi and room for 110 pods. */
export function node(
  name: string,
  { cpu = '4', memory = '8Gi', pods = '110', extended = {}, labels = {}, taints, unschedulable, zone, images }: Loose = {},
): Node {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels: { 'kubernetes.io/hostname': name, ...(zone ? { 'topology.kubernetes.io/zone': zone } : {}), ...labels } },
    spec: { ...(taints ? { taints } : {}), ...(unschedulable ? { unschedulable } : {}) },
    status: { allocatable: { cpu, memory, pods, ...extended }, ...(images ? { images } : {}) },
  }
}

/** Builds a pod with one container that requests `cpu` and `memory`, if given. */
export function pod(
  name: string,
  { cpu, memory, requests = {}, labels = {}, priority, metadata = {}, status, uid, ...spec }: Loose = {},
): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default', labels, ...(uid ? { uid } : {}), ...metadata },
    spec: {
      schedulerName: 'default-scheduler',
      containers: [
        { name: 'c', image: 'i', resources: { requests: { ...(cpu ? { cpu } : {}), ...(memory ? { memory } : {}), ...requests } } },
      ],
      ...(priority === undefined ? {} : { priority }),
      ...spec,
    },
    ...(status ? { status } : {}),
  }
}
