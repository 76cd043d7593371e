/** The DNS actor's informers. */

import type { Context } from '../../../kernel/context.js'
import type { ConfigMap, Namespace, Node, Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { Ingress } from '../../api/types/networking-v1.js'
import type { Client } from '../../client/client.js'
import { createInformer, type Informer } from '../../client/informer.js'
import { configMaps, endpointSlices, ingresses, namespaces, nodes, services } from '../../client/resources.js'
import { canonicalAddress } from './addresses.js'
import { configMapNames } from './corefile/files.js'
import { ingressHosts, type MachineSource, nodeKeys } from './machine-names.js'
import { serviceNameLabel, type ZoneSource } from './targets.js'

export interface ClusterState {
  readonly zone: ZoneSource
  readonly machines: MachineSource
  /** One informer for each name, because RBAC allows no others. */
  readonly configMaps: readonly Informer<ConfigMap>[]
  readonly zoneSynced: Promise<unknown>
  readonly allSynced: Promise<unknown>
}

export function watchCluster(context: Context, client: Client): ClusterState {
  const serviceInformer = createInformer<Service>(context, client, services, {
    indexes: { address: ({ spec }) => (spec?.clusterIPs ?? []).flatMap((one) => canonicalAddress(one) || []) },
  })
  const slices = createInformer<EndpointSlice>(context, client, endpointSlices, {
    indexes: {
      service: ({ metadata }) => [`${metadata.namespace}/${metadata.labels?.[serviceNameLabel]}`],
      address: ({ endpoints }) => [...new Set((endpoints ?? []).flatMap((one) => one.addresses.map(canonicalAddress)))],
    },
  })
  const namespaceInformer = createInformer<Namespace>(context, client, namespaces, { select: { metadataOnly: true } })
  const nodeInformer = createInformer<Node>(context, client, nodes, { indexes: { key: nodeKeys } })
  const ingressInformer = createInformer<Ingress>(context, client, ingresses, { indexes: { host: ingressHosts } })
  const configInformers = configMapNames.map((name) =>
    createInformer<ConfigMap>(context, client, configMaps, {
      select: { namespace: 'kube-system', fieldSelector: `metadata.name=${name}` },
    }),
  )
  const ofZone = [serviceInformer, slices, namespaceInformer]
  const all = [...ofZone, nodeInformer, ingressInformer, ...configInformers]
  for (const informer of all) context.spawn(informer.resource.resource, () => informer.run())
  return {
    zoneSynced: Promise.all(ofZone.map((informer) => informer.synced())),
    allSynced: Promise.all(all.map((informer) => informer.synced())),
    configMaps: configInformers,
    zone: {
      hasNamespace: (name) => namespaceInformer.cache.get(name) !== undefined,
      service: (namespace, name) => serviceInformer.cache.get(`${namespace}/${name}`),
      slices: (namespace, service) => slices.cache.byIndex('service', `${namespace}/${service}`),
      servicesAt: (address) => serviceInformer.cache.byIndex('address', address),
      slicesAt: (address) => slices.cache.byIndex('address', address),
    },
    machines: {
      nodes: (key) => nodeInformer.cache.byIndex('key', key),
      ingresses: (host) => ingressInformer.cache.byIndex('host', host),
    },
  }
}
