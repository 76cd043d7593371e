/** Deletes a finished Job once spec.ttlSecondsAfterFinished has passed (pkg/controller/ttlafterfinished). */

import { parseTime } from '../../api/meta/time.js'
import type { Job } from '../../api/types/batch-v1.js'
import { dueTo, versionOf } from '../../client/causes.js'
import { jobs as jobsResource, splitKey } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { finishedCondition } from '../framework/jobs.js'
import { ttlAfterFinishedDefinition } from './definition.js'

const deadlineFields = ['spec.ttlSecondsAfterFinished', 'status.conditions[Complete]', 'status.conditions[Failed]']

/** Returns the milliseconds until the Job expires, or undefined if it does not. */
function leftMs(job: Job, now: number): number | undefined {
  const ttl = job.spec?.ttlSecondsAfterFinished
  const ended = parseTime(finishedCondition(job)?.lastTransitionTime)
  return job.metadata.deletionTimestamp || ttl === undefined || ended === undefined ? undefined : ended + ttl * 1000 - now
}

export const ttlAfterFinishedController: Controller = {
  name: ttlAfterFinishedDefinition.name,
  start(kit) {
    const jobs = kit.watch(jobsResource, {
      trim: (job) => {
        // Of the spec, only the TTL is read.
        if (job.spec) job.spec = { ttlSecondsAfterFinished: job.spec.ttlSecondsAfterFinished, template: {} }
      },
    })
    const { add, update } = enqueueSelf<Job>(kit.queue)
    jobs.addHandler({ add, update })
    return async (key, kit) => {
      const job = jobs.cache.get(key)
      const left = job && leftMs(job, kit.now())
      if (left === undefined) return undefined
      if (left > 0) return { requeueAfterMs: left }
      const { name, namespace } = splitKey(key)
      try {
        // The cached TTL may be stale and a deletion cannot be undone, so check the latest version.
        const fresh = await kit.client.get(jobsResource, name, { namespace })
        const still = leftMs(fresh, kit.now())
        if (still === undefined) return undefined
        if (still > 0) return { requeueAfterMs: still }
        const preconditions = fresh.metadata.uid ? { uid: fresh.metadata.uid } : {}
        await dueTo(kit, versionOf(jobsResource, fresh), deadlineFields, 'ttlSecondsAfterFinished had passed').client.delete(
          jobsResource,
          name,
          {
            namespace,
            propagationPolicy: 'Foreground',
            preconditions,
          },
        )
      } catch (error) {
        if (!isNotFound(error)) throw error
      }
      return undefined
    }
  },
}
