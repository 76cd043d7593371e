/** CronJob: pkg/registry/batch/cronjob/strategy.go and SetDefaults_CronJob. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { cronJobRow } from '../../printers/workloads.js'
import type { CronJob } from '../../types/batch-v1.js'
import { validateCronJob, validateCronJobUpdate } from '../../validation/batch/cron-job.js'
import { podNameWarnings, templateWarnings } from '../core/pod-warnings.js'
import { defaultJobTemplate } from './job.js'

/** The doubled "spec" is upstream's mistake. */
const zoneInSchedule =
  'cannot use TZ or CRON_TZ in spec.spec.schedule, use timeZone instead, see https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details'

export const cronJobStrategy: Strategy<CronJob> = {
  applyDefaults,
  validate: validateCronJob,
  validateUpdate: validateCronJobUpdate,
  warnings: (object, old) => [
    ...podNameWarnings(object, 'Pod names and hostnames'),
    ...templateWarnings(object, old, ['spec', 'jobTemplate', 'spec', 'template']),
    ...(old && object.spec.schedule.includes('TZ') ? [zoneInSchedule] : []),
  ],
  hasGeneration: true,
  ...tablePrinter('CronJob', cronJobRow),
}

function applyDefaults({ spec }: CronJob): void {
  if (!spec) return
  spec.concurrencyPolicy ||= 'Allow'
  spec.suspend ??= false
  spec.successfulJobsHistoryLimit ??= 3
  spec.failedJobsHistoryLimit ??= 1
  defaultJobTemplate(spec.jobTemplate?.spec)
}
