/** Deletes PodCertificateRequests after 15 minutes, by which time the kubelet has read the result (pkg/controller/certificates/cleaner). */

import { inRelease } from '../../api/meta/promoted.js'
import { parseTime } from '../../api/meta/time.js'
import { podCertificateRequests, splitKey } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { podCertificateCleanerDefinition } from './definition.js'

const lifetimeMs = 15 * 60_000

export const podCertificateCleanerController: Controller = {
  name: podCertificateCleanerDefinition.name,
  workers: 1,
  start(kit) {
    const resource = inRelease(podCertificateRequests, kit.settings)
    const requests = kit.watch(resource, { select: { metadataOnly: true } })
    requests.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const request = requests.cache.get(key)
      if (!request) return undefined
      const { uid, creationTimestamp } = request.metadata
      const left = (parseTime(creationTimestamp) ?? Number.POSITIVE_INFINITY) + lifetimeMs - kit.now()
      if (left > 0) return { requeueAfterMs: left }
      const { namespace, name } = splitKey(key)
      await kit.client.delete(resource, name, { namespace, preconditions: uid ? { uid } : {} }).catch((error) => {
        if (!isNotFound(error)) throw error
      })
      return undefined
    }
  },
}
