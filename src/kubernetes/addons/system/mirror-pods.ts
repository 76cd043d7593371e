/** The control plane's pods, in the form of the mirror pods of kubeadm's static pods. */
import { actorNamespace, allControllers } from '../../api/pods/actor-pods.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ApiObject } from '../../client/resources.js'
import type { SystemConfig } from '../framework/definition.js'
import type { ActorReport } from './protocol.js'
import { containerFor } from './workloads.js'

interface Component {
  readonly name: string
  readonly port: number
  /** The component has one pod for each subject. A subject is the name of the actor that the pod shows, or `allControllers`. */
  readonly subjects: readonly string[]
  /** Flags in the container's command. They are included because scripts read the cluster's address ranges from them. */
  readonly flags?: readonly string[]
}

function componentsOf(actors: readonly ActorReport[], { serviceCidr, podCidr }: SystemConfig): Component[] {
  const named = (role: string): string[] => actors.flatMap((actor) => (actor.role === role ? actor.name : []))
  const services = `--service-cluster-ip-range=${serviceCidr}`
  return [
    { name: 'etcd', port: 2381, subjects: named('store-replica') },
    { name: 'kube-apiserver', port: 6443, subjects: named('apiserver'), flags: [services] },
    { name: 'kube-scheduler', port: 10259, subjects: named('scheduler') },
    {
      name: 'kube-controller-manager',
      port: 10257,
      subjects: named('controller').length > 0 ? [allControllers] : [],
      flags: [...(podCidr ? [`--cluster-cidr=${podCidr}`] : []), services],
    },
  ]
}

/** Returns the nodes that host the mirror pods: the control-plane nodes, or else the first node. `nodeOf` looks up a Node by name. */
export function hostsOf(
  actors: readonly ActorReport[],
  { controlPlaneNodes }: SystemConfig,
  nodeOf: (name: string) => ApiObject | undefined,
): ApiObject[] {
  const local = actors.flatMap(({ node }) => (node && !node.isKwok && nodeOf(node.name)) || [])
  const labelled = local.filter(({ metadata }) => controlPlaneNodes.includes(metadata.name))
  return labelled.length > 0 ? labelled : local.slice(0, 1)
}

/** Assigns each component's pods to the hosts round-robin. A host's first etcd pod is named etcd-NODE, and its second etcd-2-NODE. */
export function mirrorPods(actors: readonly ActorReport[], config: SystemConfig, hosts: readonly ApiObject[]): Pod[] {
  return componentsOf(actors, config).flatMap((component) =>
    component.subjects.flatMap((subject, i) => {
      const host = hosts[i % hosts.length]
      return host ? mirrorPod(component, subject, host, Math.floor(i / hosts.length), !(subject in config.replicaIps)) : []
    }),
  )
}

function mirrorPod({ name, port, flags = [] }: Component, subject: string, host: ApiObject, turn: number, hostNetwork: boolean): Pod {
  const { name: nodeName, uid = '' } = host.metadata
  // With the host network, a port can belong to only one pod of a node, so only the component's first pod there declares it.
  const ports = hostNetwork && turn > 0 ? [] : [{ name: 'probe-port', containerPort: port, protocol: 'TCP' as const }]
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `${name}${turn > 0 ? `-${turn + 1}` : ''}-${nodeName}`,
      namespace: actorNamespace,
      labels: { component: name, tier: 'control-plane' },
      annotations: { 'kubernetes.io/config.source': 'file', 'kubernetes.io/config.hash': subject, 'kubernetes.io/config.mirror': subject },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: nodeName, uid, controller: true }],
    },
    spec: {
      nodeName,
      ...(hostNetwork && { hostNetwork }),
      priorityClassName: 'system-node-critical',
      terminationGracePeriodSeconds: 0,
      tolerations: [{ operator: 'Exists', effect: 'NoExecute' }],
      containers: [{ ...containerFor(name, subject), command: [name, ...flags], ports }],
    },
  }
}
