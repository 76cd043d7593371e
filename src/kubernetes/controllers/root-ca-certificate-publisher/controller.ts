/**
 * Publishes the ConfigMap 'kube-root-ca.crt' in every namespace, which pods mount to verify the API server
 * (pkg/controller/certificates/rootcacertpublisher). The CA is the setting `rootCa`, or else the client CA in the ConfigMap
 * extension-apiserver-authentication.
 */

import { rootCaConfigMap } from '../../api/meta/controller-defaults.js'
import type { ConfigMap } from '../../api/types/core-v1.js'
import { configMaps, namespaces as namespacesResource } from '../../client/resources.js'
import { isAlreadyExists, isNamespaceTerminating, isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { rootCaCertificatePublisherDefinition } from './definition.js'

const { name: configMapName, descriptionAnnotation, description } = rootCaConfigMap
/** The retry delay while no CA is available. */
const caRetryMs = 1000

export const rootCaCertificatePublisherController: Controller = {
  name: rootCaCertificatePublisherDefinition.name,
  component: 'root-ca-cert-publisher',
  start(kit) {
    const namespaces = kit.watch(namespacesResource)
    const published = kit.watch(configMaps, { select: { fieldSelector: `metadata.name=${configMapName}` } })
    namespaces.addHandler(enqueueSelf(kit.queue))
    const changed = ({ metadata }: ConfigMap) => kit.queue.add(metadata.namespace ?? '')
    published.addHandler({ add: changed, update: (_old, one) => changed(one), delete: changed })
    let rootCa = kit.settings.rootCa

    return async (key, kit) => {
      const namespace = namespaces.cache.get(key)
      if (!namespace || namespace.metadata.deletionTimestamp || namespace.status?.phase === 'Terminating') return undefined
      rootCa ??= await findCa(kit)
      if (rootCa === undefined) return { requeueAfterMs: caRetryMs }
      const current = published.cache.get(`${key}/${configMapName}`)
      const data = { 'ca.crt': rootCa }
      if (
        current &&
        current.data?.['ca.crt'] === rootCa &&
        Object.keys(current.data).length === 1 &&
        current.metadata.annotations?.[descriptionAnnotation]
      )
        return undefined
      const annotations = { ...current?.metadata.annotations, [descriptionAnnotation]: description }
      const next: ConfigMap = {
        apiVersion: 'v1',
        kind: 'ConfigMap',
        ...current,
        metadata: { ...current?.metadata, name: configMapName, namespace: key, annotations },
        data,
      }
      try {
        kit.writes.wrote(key, published, await (current ? kit.client.update(configMaps, next) : kit.client.create(configMaps, next)))
      } catch (error) {
        if (!isAlreadyExists(error) && !isNamespaceTerminating(error)) throw error
      }
      return undefined
    }
  },
}

async function findCa({ client }: ControllerKit): Promise<string | undefined> {
  try {
    const { data } = await client.get(configMaps, 'extension-apiserver-authentication', { namespace: 'kube-system' })
    return data?.['client-ca-file']
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}
