/** The changes that hunt makes to the objects of an installation. docs/reference/hunt.md lists them. */

import { apiServerNames, routerAddresses } from '../../../base/cluster-names.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { Container, PodSpec } from '../../../kubernetes/api/types/core-v1.js'

/** The node that runs the installation's pods, and no others. */
export const operatorNode = 'operator-node'

export interface Redirection {
  readonly port: number
  /** The address of a Service that leads from port 443 to the gateway. */
  readonly serviceIp: string
  readonly env: Readonly<Record<string, string>>
  readonly replicas: number
}

export function podSpecOf({ apiVersion, kind, spec }: Unstructured): PodSpec | undefined {
  if (apiVersion === 'v1' && kind === 'Pod') return spec
  return ['apps/v1', 'batch/v1'].includes(apiVersion) ? spec?.template?.spec : undefined
}

/** The container that is the operator. The others are its sidecars. */
export function operatorContainer({ spec }: Unstructured): Container | undefined {
  const containers: readonly Container[] = spec?.template?.spec?.containers ?? []
  const names = [spec?.template?.metadata?.annotations?.['kubectl.kubernetes.io/default-container'], 'manager']
  const named = names.flatMap((name) => containers.find((one) => one.name === name) ?? [])
  return named[0] ?? containers.find(({ name }) => /operator|controller/.test(name)) ?? containers[0]
}

/** Binds the object's pods to the real node, and lets them use imported images. */
export function onOperatorNode(object: Unstructured): Unstructured {
  const copy = structuredClone(object)
  const spec = podSpecOf(copy)
  if (!spec) return object
  for (const container of [...(spec.containers ?? []), ...(spec.initContainers ?? [])])
    if (container.imagePullPolicy !== 'Never') Object.assign(container, { imagePullPolicy: 'IfNotPresent' })
  const tolerations = [...(spec.tolerations ?? []), { key: operatorNode, operator: 'Exists' }]
  Object.assign(spec, { nodeName: operatorNode, tolerations })
  return copy
}

/** Sends the operator's requests to the gateway, and removes what would slow a restart down or end a pause. */
export function redirected(deployment: Unstructured, { port, serviceIp, env, replicas }: Redirection): Unstructured {
  const copy = structuredClone(deployment)
  const container = operatorContainer(copy) as Unstructured['spec']
  const added = { ...env, KUBERNETES_SERVICE_HOST: routerAddresses.host, KUBERNETES_SERVICE_PORT: String(port) }
  container.env = [
    ...Object.entries(added).map(([name, value]) => ({ name, value })),
    ...(container.env ?? []).filter(({ name }: { name: string }) => !Object.hasOwn(added, name)),
  ]
  delete container.tty
  delete container.livenessProbe
  delete container.startupProbe
  delete container.resources?.limits?.cpu
  if (container.readinessProbe) Object.assign(container.readinessProbe, { initialDelaySeconds: 0, periodSeconds: 1 })
  const pod = copy.spec.template.spec
  pod.hostAliases = [{ ip: serviceIp, hostnames: apiServerNames }, ...(pod.hostAliases ?? [])]
  copy.spec.replicas = replicas
  return copy
}

/** Whether the object is a Service for the Deployment's pods. Both must name their namespace. */
export function selects({ apiVersion, kind, metadata, spec }: Unstructured, deployment: Unstructured): boolean {
  const selector = Object.entries(apiVersion === 'v1' && kind === 'Service' ? (spec?.selector ?? {}) : {})
  const labels = deployment.spec.template.metadata?.labels ?? {}
  return (
    metadata.namespace === deployment.metadata.namespace && selector.length > 0 && selector.every(([key, value]) => labels[key] === value)
  )
}

/** The ports of the Deployment's pods that admission and conversion webhooks among `objects` lead to. */
export function webhookPorts(objects: readonly Unstructured[], deployment: Unstructured): number[] {
  const webhooks = objects.flatMap((object) => {
    if (object.kind === 'CustomResourceDefinition') return object.spec?.conversion?.webhook ?? []
    return object.kind.endsWith('WebhookConfiguration') ? (object.webhooks ?? []) : []
  })
  const services = objects.filter((object) => selects(object, deployment))
  const declared = podSpecOf(deployment)?.containers.flatMap(({ ports }) => ports ?? []) ?? []
  const ports = webhooks.flatMap(({ clientConfig }) => {
    const { namespace, name, port = 443 } = clientConfig?.service ?? {}
    const service = services.find(({ metadata }) => metadata.name === name && metadata.namespace === namespace)
    const target = service?.spec.ports?.find((one: { port: number }) => one.port === port)?.targetPort
    return typeof target === 'number' ? target : (declared.find((one) => target && one.name === target)?.containerPort ?? [])
  })
  return [...new Set(ports)]
}

/** A Service without a selector, for clients that connect to kubernetes.default.svc instead of reading their environment. */
export function gatewayService(port: number): object[] {
  const metadata = { name: 'troupe-hunt-gateway', namespace: 'kube-system' }
  return [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ name: 'https', port: 443 }] } },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { ...metadata, labels: { 'kubernetes.io/service-name': metadata.name } },
      addressType: 'IPv4',
      ports: [{ name: 'https', port }],
      endpoints: [{ addresses: [routerAddresses.host] }],
    },
  ]
}
