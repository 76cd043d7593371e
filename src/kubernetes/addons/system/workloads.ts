/** The Deployment coredns and the DaemonSet kube-proxy, under kubeadm's names. The ordinary controllers make their pods. */

import { forEachLimited } from '../../../base/limiter.js'
import {
  actorWorkloads,
  eachProxy,
  imageOfSubject,
  isActorPod,
  actorNamespace as namespace,
  subjectOfWorkload,
} from '../../api/pods/actor-pods.js'
import type { Container, PodSpec } from '../../api/types/core-v1.js'
import type { Client } from '../../client/client.js'
import { daemonSets, deployments, nodes, pods, type ResourceType, serviceAccounts } from '../../client/resources.js'
import { isAlreadyExists, isNotFound } from '../../client/status-error.js'
import { addonLabel, type SystemConfig } from '../framework/definition.js'
import { ownAnnotation } from './dormancy.js'

/** Labels the Nodes whose kubelet is an actor of this process. The workloads select it, as other kubelets would try to run their pods. */
export const localNodeLabel = 'troupe.dev/local-node'
export const concurrency = 16

/** The container that shows an actor. It requests zero resources explicitly, or the scheduler would score nodes with default requests. */
export const containerFor = (name: string, subject: string): Container => ({
  name,
  image: imageOfSubject(subject),
  imagePullPolicy: 'IfNotPresent',
  resources: { requests: { cpu: '0', memory: '0' } },
})

interface Workload {
  readonly resource: ResourceType
  readonly name: string
  readonly app: string
  readonly spec: object
  readonly pod: PodSpec
}

const coreDns: Workload = {
  resource: deployments,
  name: actorWorkloads.dns.name,
  app: 'kube-dns',
  // The DNS actor has a single IP, so a rollout deletes the old pod before it creates the new pod.
  spec: { replicas: 1, strategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } } },
  pod: {
    priorityClassName: 'system-cluster-critical',
    dnsPolicy: 'Default',
    tolerations: [
      { key: 'CriticalAddonsOnly', operator: 'Exists' },
      { key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' },
    ],
    volumes: [{ name: 'config-volume', configMap: { name: 'coredns', items: [{ key: 'Corefile', path: 'Corefile' }] } }],
    containers: [
      {
        ...containerFor('coredns', 'dns'),
        args: ['-conf', '/etc/coredns/Corefile'],
        volumeMounts: [{ name: 'config-volume', mountPath: '/etc/coredns', readOnly: true }],
        ports: [
          { name: 'dns', containerPort: 53, protocol: 'UDP' },
          { name: 'dns-tcp', containerPort: 53, protocol: 'TCP' },
          { name: 'metrics', containerPort: 9153, protocol: 'TCP' },
        ],
      },
    ],
  },
}

const kubeProxy: Workload = {
  resource: daemonSets,
  name: actorWorkloads[eachProxy].name,
  app: 'kube-proxy',
  spec: {},
  pod: {
    priorityClassName: 'system-node-critical',
    hostNetwork: true,
    tolerations: [{ operator: 'Exists' }],
    containers: [containerFor('kube-proxy', eachProxy)],
  },
}

const unless = (isExpected: (error: unknown) => boolean) => (error: unknown) => {
  if (!isExpected(error)) throw error
  return undefined
}

export const labelNode = (client: Client, name: string, value: 'true' | null): Promise<unknown> =>
  client.patch(nodes, name, 'merge', { metadata: { labels: { [localNodeLabel]: value } } }).catch(unless(isNotFound))

/** Creates the workloads that the cluster needs and removes the others. It never overwrites an object, which the user may have edited. */
export async function installWorkloads(client: Client, { dnsIp, hasProxies, isPassive, firstNode }: SystemConfig): Promise<void> {
  if (isPassive) return
  // The add-on's actor labels the nodes later. The first node is labelled now, or the scheduler would report coredns as unschedulable.
  if (dnsIp && firstNode) await labelNode(client, firstNode, 'true')
  await Promise.all([(dnsIp ? create : remove)(client, coreDns), (hasProxies ? create : remove)(client, kubeProxy)])
}

async function create(client: Client, { resource, name, app, spec, pod }: Workload): Promise<void> {
  const labels = { 'k8s-app': app }
  const own = { [addonLabel]: 'system' }
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace, labels: own } }
  await client.create(serviceAccounts, account).catch(unless(isAlreadyExists))
  // With a grace period of 0, a pod can be deleted without the help of the add-on, which may have been disabled by then.
  const common = { serviceAccountName: name, terminationGracePeriodSeconds: 0, nodeSelector: { [localNodeLabel]: 'true' } }
  const workload = {
    apiVersion: 'apps/v1',
    kind: resource.kind,
    metadata: { name, namespace, labels: { ...labels, ...own }, annotations: Object.fromEntries([ownAnnotation]) },
    spec: { ...spec, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { ...common, ...pod } } },
  }
  await client.create(resource, workload).catch(unless(isAlreadyExists))
}

/**
 * Deletes the workload and its ServiceAccount, and leaves the pods to the garbage collector. If the user has changed the workload to run a
 * real image, it deletes nothing and returns false.
 */
async function remove(client: Client, { resource, name }: Workload): Promise<boolean> {
  const workload = await client.get(resource, name, { namespace }).catch(unless(isNotFound))
  if (workload && subjectOfWorkload(workload) === undefined) return false
  if (workload) await client.delete(resource, name, { namespace }).catch(unless(isNotFound))
  const account = await client.get(serviceAccounts, name, { namespace }).catch(unless(isNotFound))
  if (account?.metadata.labels?.[addonLabel] === 'system') await client.delete(serviceAccounts, name, { namespace })
  return true
}

export async function removeEverything(client: Client): Promise<void> {
  const areRemoved = await Promise.all([coreDns, kubeProxy].map((one) => remove(client, one)))
  await forEachLimited((await client.list(pods, { namespace })).items.filter(isActorPod), concurrency, async ({ metadata }) => {
    await client.delete(pods, metadata.name, { namespace, gracePeriodSeconds: 0 }).catch(unless(isNotFound))
  })
  // A workload that was kept may still select nodes by `localNodeLabel`, so the nodes keep that label.
  if (areRemoved.includes(false)) return
  const { items } = await client.list(nodes, { labelSelector: localNodeLabel, metadataOnly: true })
  await forEachLimited(items, concurrency, async ({ metadata }) => {
    await labelNode(client, metadata.name, null)
  })
}
