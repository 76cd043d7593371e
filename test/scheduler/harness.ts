/**
 * A test harness that runs the scheduler against the in-memory API in virtual time. It extends the controllers' harness with the binding
 * subresource, and with builders for nodes and pods.
 */
import { conflict, notFound } from '../../src/api/meta/status.js'
import { formatTime } from '../../src/api/meta/time.js'
import type { Node, Pod } from '../../src/api/types/core-v1.js'
import type { ApiRequest, Transport } from '../../src/client/transport.js'
import type { SchedulerConfig } from '../../src/scheduler/config.js'
import type { PluginChoice } from '../../src/scheduler/framework/runtime.js'
import { type RunningScheduler, runScheduler } from '../../src/scheduler/scheduler.js'
import { type ControllerHarness, createControllerHarness, type TestActor, writeWithStatus } from '../support/controller-harness.js'
import type { MemoryApiOptions } from '../support/memory-api.js'
import type { Loose } from '../support/resource-harness.js'

export interface SchedulerHarness extends ControllerHarness {
  schedule(options?: { config?: SchedulerConfig; plugins?: readonly PluginChoice[]; ports?: Loose }): TestActor & RunningScheduler
  addNode(name: string, more?: Loose): void
  addPod(name: string, more?: Loose): void
  pod(name: string): Loose
  /** Returns the pod's node, if it has one. */
  nodeOf(name: string): string | undefined
  /** Returns the messages of the events with this reason. */
  events(reason: string): string[]
  /** Pods for which a second binding was attempted and rejected. */
  readonly refusedBindings: string[]
}

export function createSchedulerHarness(
  seed: number | string,
  options: Omit<Partial<MemoryApiOptions>, 'clock' | 'random'> = {},
): SchedulerHarness {
  const harness = createControllerHarness(seed, options)
  const { api, clock } = harness
  const refusedBindings: string[] = []

  function bindPod(request: ApiRequest): Loose {
    const [, namespace = '', name = ''] = /\/namespaces\/([^/]+)\/pods\/([^/]+)\/binding/.exec(request.path) ?? []
    const body = JSON.parse(new TextDecoder().decode(request.body))
    const pod = api.get('pods', `${namespace}/${name}`)
    const resource = { group: '', resource: 'pods' }
    if (!pod) throw notFound(resource, name)
    if (body.metadata.uid && body.metadata.uid !== pod.metadata.uid)
      throw conflict(resource, name, 'Precondition failed: UID in precondition')
    if (pod.metadata.deletionTimestamp) throw conflict(resource, name, `pod ${name} is being deleted, cannot be assigned to a host`)
    if (pod.spec.nodeName) {
      refusedBindings.push(name)
      throw conflict(resource, name, `pod ${name} is already assigned to node "${pod.spec.nodeName}"`)
    }
    const conditions = (pod.status.conditions ?? []).filter(({ type }: Loose) => type !== 'PodScheduled')
    writeWithStatus(api, 'pods', {
      ...pod,
      spec: { ...pod.spec, nodeName: body.target.name },
      status: {
        ...pod.status,
        conditions: [...conditions, { type: 'PodScheduled', status: 'True', lastTransitionTime: formatTime(clock.now()) }],
      },
    })
    return { kind: 'Status', apiVersion: 'v1', status: 'Success' }
  }
  const special = api.extra.get.bind(api.extra)
  api.extra.get = (key) => (/^POST .*\/binding$/.test(key.split('?')[0] ?? '') ? bindPod : special(key))
  /** The in-memory API has no field selectors, so the scheduler also sees terminal pods and must handle them. */
  const withoutFields = ({ path, ...rest }: ApiRequest): ApiRequest => ({ ...rest, path: path.replace(/fieldSelector=[^&]*&?/, '') })
  const transport: Transport = {
    request: (request, more) => api.transport.request(withoutFields(request), more),
    open: (request, more) => api.transport.open(withoutFields(request), more),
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
    addPod: (name, more) => void api.put('pods', pod(name, more)),
    pod: (name) => api.get('pods', `default/${name}`),
    nodeOf: (name) => api.get('pods', `default/${name}`)?.spec.nodeName,
    events: (reason) =>
      api
        .all('events.events.k8s.io')
        .filter((event: Loose) => event.reason === reason)
        .map((event: Loose) => event.note),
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
