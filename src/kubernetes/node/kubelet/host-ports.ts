/** Forwards a pod's hostPorts from the node to the pod. */

import { asHeartbeat, sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import type { Context } from '../../../kernel/context.js'
import type { ContainerPort, Pod } from '../../api/types/core-v1.js'
import type { EventRecorder } from '../../client/events.js'
import { createBalancer } from '../network/balancer.js'
import { type Forward, type ForwardProtocol, forwardKey } from '../network/forward.js'
import type { Forwarder, ForwardProblem } from '../network/forwarder.js'
import { isAnyAddress } from '../network/node-tables.js'
import type { NetworkClient } from '../network/protocol.js'
import { podReference } from './pod-state.js'
import type { Prober } from './probes.js'

export interface HostPortsOptions {
  readonly context: Context
  readonly node: string
  readonly nodeIp: string
  readonly forwarder: Forwarder
  readonly prober: Prober
  readonly recorder: EventRecorder
}

export interface HostPorts {
  /** Opens the hostPorts of the pod at this IP address. Calling it again is harmless. */
  open(pod: Pod, ip: string): void
  close(pod: Pod): void
  /** Closes the ports of all pods. */
  terminate(): Promise<void>
}

interface PodForwards {
  readonly pod: Pod
  readonly forwards: Set<Forward>
}

type Problems = ReadonlyMap<Forward, readonly ForwardProblem[]>

/** A hostPort without a hostIP is also served here, as users of a local cluster expect. */
const loopback = '127.0.0.1'
const pollMsMin = 100
const pollMsMax = 5_000

export function createHostPorts(options: HostPortsOptions): HostPorts {
  const { podNetwork } = options.forwarder
  return podNetwork ? mappedHostPorts(podNetwork, options.recorder) : forwardedHostPorts(options)
}

function hostPortsOf({ spec }: Pod): ContainerPort[] {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  return [...sidecars, ...(spec?.containers ?? [])].flatMap(({ ports = [] }) => ports.filter(({ hostPort }) => hostPort))
}

/** The pod network keeps the mappings until the sandbox stops, even while the kubelet is down. */
function mappedHostPorts(network: NetworkClient, recorder: EventRecorder): HostPorts {
  async function open(pod: Pod): Promise<void> {
    const mappings = hostPortsOf(pod).map(({ protocol = 'TCP', hostIP = '', hostPort = 0, containerPort }) => ({
      protocol,
      hostIP,
      hostPort,
      containerPort,
    }))
    if (mappings.length === 0) return
    const failures = await network
      .request('hostPorts', { uid: pod.metadata.uid ?? '', mappings })
      .catch((error) => [{ address: 'hostPorts', message: messageOf(error) }])
    for (const { address, message } of failures)
      recorder.event(podReference(pod), 'Warning', 'FailedToBindAddress', `Cannot serve ${address} on this machine: ${message}`)
  }
  return { open: (pod) => void open(pod), close() {}, async terminate() {} }
}

/** A port is opened only after the pod listens, so that a program that binds every address of the machine finds none taken. */
function forwardedHostPorts({ context, node, nodeIp, forwarder, prober, recorder }: HostPortsOptions): HostPorts {
  const { clock, signal } = context
  const pods = new Map<string, PodForwards>()
  let lastUpdate: Promise<unknown> = Promise.resolve()
  let nextUpdate: Promise<Problems> | undefined
  const balancer = createBalancer(context.random.fork('host-ports'))

  /** Polls until the container port accepts connections. Returns false if the pod is removed first. */
  async function waitUntilListening(uid: string, { protocol, containerPort }: ContainerPort, ip: string): Promise<boolean> {
    for (let waitMs = pollMsMin; pods.has(uid); waitMs = Math.min(waitMs * 2, pollMsMax)) {
      if (protocol === 'UDP' || (await prober.tcp({ host: ip, port: containerPort, timeoutMs: 1_000 })).ok) return pods.has(uid)
      await sleep(clock, waitMs, signal, asHeartbeat)
    }
    return false
  }
  async function open(opened: PodForwards, port: ContainerPort, ip: string): Promise<void> {
    const { pod, forwards } = opened
    const { hostIP, hostPort = 0, containerPort } = port
    if (!(await waitUntilListening(pod.metadata.uid ?? '', port, ip))) return
    const protocol = (port.protocol ?? 'TCP') as ForwardProtocol
    const own = addressesOf(hostIP).map(
      (at): Forward => ({
        protocol,
        ip: at,
        port: hostPort,
        service: `${pod.metadata.namespace}/${pod.metadata.name}`,
        targets: [{ ip, port: containerPort, node }],
        reach: 'all',
        affinitySeconds: 0,
      }),
    )
    for (const forward of own) forwards.add(forward)
    const problems = await apply()
    for (const problem of own.flatMap((forward) => problems.get(forward) ?? [])) reportBindFailure(opened, problem, hostIP)
  }
  const addressesOf = (hostIP: string | undefined): string[] => (isAnyAddress(hostIP) ? [...new Set([nodeIp, loopback])] : [hostIP ?? ''])
  /** The ports that become ready during one update of the forwarder share the next one. */
  function apply(): Promise<Problems> {
    nextUpdate ??= lastUpdate.then(update, update)
    lastUpdate = nextUpdate
    return nextUpdate
  }

  async function update(): Promise<Problems> {
    nextUpdate = undefined
    const all = [...pods.values()].flatMap(({ forwards }) => [...forwards])
    return grouped(await forwarder.apply(all, balancer), ({ forward }) => forward)
  }
  function reportBindFailure({ pod, forwards }: PodForwards, { forward, code, message }: ForwardProblem, hostIP: string | undefined): void {
    forwards.delete(forward)
    // EADDRINUSE is expected if the pod's own program listens on all addresses, or if another node on this machine already has the loopback
    // port.
    const isServed =
      code === 'EADDRINUSE' && (forward.targets[0]?.port === forward.port || (isAnyAddress(hostIP) && forward.ip === loopback))
    if (!isServed)
      recorder.event(podReference(pod), 'Warning', 'FailedToBindAddress', `Cannot serve ${forwardKey(forward)} on this machine: ${message}`)
  }
  return {
    open(pod, ip) {
      const uid = pod.metadata.uid ?? ''
      const ports = hostPortsOf(pod)
      if (!ports.length || pods.has(uid) || pod.spec?.hostNetwork) return
      const opened: PodForwards = { pod, forwards: new Set() }
      pods.set(uid, opened)
      for (const port of ports)
        if (port.protocol !== 'SCTP')
          open(opened, port, ip).catch((error: unknown) => {
            if (!signal.aborted) context.crash(error)
          })
    },
    close({ metadata: { uid = '' } }) {
      if (pods.delete(uid)) void apply()
    },
    terminate: () => forwarder.close(),
  }
}
