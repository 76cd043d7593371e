/**
 * Publishes the CA bundle of the API server's serving certificate as the ClusterTrustBundle of the signer
 * kubernetes.io/kube-apiserver-serving, and deletes that signer's other bundles (pkg/controller/certificates/clustertrustbundlepublisher).
 */

import { inRelease } from '../../api/meta/promoted.js'
import type { ClusterTrustBundle } from '../../api/types/certificates-v1beta1.js'
import { clusterTrustBundles } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { Controller } from '../framework/controller.js'
import { trustBundlePublisherDefinition } from './definition.js'

const signerName = 'kubernetes.io/kube-apiserver-serving'
/** How many bytes of the bundle's hash go into its name. */
const hashBytes = 12

export const trustBundlePublisherController: Controller = {
  name: trustBundlePublisherDefinition.name,
  workers: 1,
  start(kit) {
    const { rootCa: trustBundle, apisOn = [] } = kit.settings
    const version = apisOn.includes('certificates.k8s.io/v1beta1') ? 'v1beta1' : 'v1alpha1'
    const resource = inRelease({ ...clusterTrustBundles, version }, kit.settings)
    const bundles = kit.watch(resource, { select: { fieldSelector: `spec.signerName=${signerName}` } })
    const enqueue = () => kit.queue.add(signerName)
    bundles.addHandler({ add: enqueue, update: enqueue, delete: enqueue })
    enqueue()
    return async (key, kit) => {
      // The simulator's CA is a placeholder, which the API server would refuse.
      if (!trustBundle?.includes('-----BEGIN')) return undefined
      const digest = (await kit.crypto()).digest(trustBundle).subarray(0, hashBytes)
      const name = `${signerName.replace('/', ':')}:${Array.from(digest, (byte) => byte.toString(16).padStart(2, '0')).join('')}`
      const current = bundles.cache.get(name)
      const next: ClusterTrustBundle = {
        apiVersion: `certificates.k8s.io/${resource.version}`,
        kind: 'ClusterTrustBundle',
        metadata: { ...current?.metadata, name },
        spec: { signerName, trustBundle },
      }
      if (current?.spec.trustBundle !== trustBundle)
        kit.writes.wrote(key, bundles, await (current ? kit.client.update(resource, next) : kit.client.create(resource, next)))
      for (const { metadata } of bundles.cache.list()) {
        if (metadata.name === name) continue
        await kit.client.delete(resource, metadata.name).catch((error) => {
          if (!isNotFound(error)) throw error
        })
      }
      return undefined
    }
  },
}
