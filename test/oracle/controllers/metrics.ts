/** Serves the usage of a sequence's pods as metrics.k8s.io, behind an APIService. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { caseFor, clientOptions } from '../../support/certificate-cases.js'
import { until } from '../../support/until.js'
import { pathOf } from './kinds.js'
import type { Plane } from './plane.js'
import type { Space } from './space.js'
import { labels } from './steps.js'

const groupVersion = 'metrics.k8s.io/v1beta1'

function podMetrics(space: Space | undefined): object[] {
  return Object.entries(space?.usage ?? {}).map(([name, cpu]) => ({
    metadata: { name, namespace: space.namespace, labels },
    timestamp: new Date().toISOString(),
    window: '30s',
    containers: [{ name: 'c', usage: { cpu, memory: '10Mi' } }],
  }))
}

/** Returns the function that stops the server. */
export async function serveMetrics(plane: Plane): Promise<() => void> {
  const { cert, key } = clientOptions(caseFor('localhost').sent)
  const server = createServer({ cert, key }, ({ url }, response) => {
    const namespace = /\/namespaces\/(\w+)\/pods/.exec(url)?.[1]
    const resources = [{ name: 'pods', singularName: '', namespaced: true, kind: 'PodMetrics', verbs: ['get', 'list'] }]
    const body = namespace
      ? { apiVersion: groupVersion, kind: 'PodMetricsList', metadata: {}, items: podMetrics(plane.observers.get(namespace) as Space) }
      : url.split('?')[0] === `/apis/${groupVersion}` && { apiVersion: 'v1', kind: 'APIResourceList', groupVersion, resources }
    response.writeHead(body ? 200 : 404, { 'content-type': 'application/json' }).end(JSON.stringify(body || {}))
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const service = { namespace: 'kube-system', name: 'metrics', port: (server.address() as AddressInfo).port }
  const external = { metadata: { name: service.name }, spec: { type: 'ExternalName', externalName: 'localhost' } }
  await plane.request('POST', pathOf('Service', service.namespace), external)
  await plane.request('POST', '/apis/apiregistration.k8s.io/v1/apiservices', {
    metadata: { name: 'v1beta1.metrics.k8s.io' },
    spec: {
      group: 'metrics.k8s.io',
      version: 'v1beta1',
      service,
      insecureSkipTLSVerify: true,
      groupPriorityMinimum: 100,
      versionPriority: 100,
    },
  })
  await until('metrics are served', () => plane.request('GET', `/apis/${groupVersion}/namespaces/default/pods`))
  return () => server.close().closeAllConnections()
}
