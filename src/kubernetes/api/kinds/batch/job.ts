/** Job: pkg/registry/batch/job/strategy.go and SetDefaults_Job. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { jobRow } from '../../printers/workloads.js'
import type { Job, JobSpec } from '../../types/batch-v1.js'
import { validateJob, validateJobUpdate } from '../../validation/batch/job.js'
import { validateJobStatusUpdate } from '../../validation/batch/job-status.js'
import { defaultPodTemplate } from '../core/pod-spec.js'
import { podNameWarnings, templateWarnings } from '../core/pod-warnings.js'

const int32Max = 2 ** 31 - 1
const uidLabels = ['controller-uid', 'batch.kubernetes.io/controller-uid'] as const
const nameLabels = ['job-name', 'batch.kubernetes.io/job-name'] as const

export const jobStrategy: Strategy<Job> = {
  applyDefaults,
  validateStatusUpdate: validateJobStatusUpdate,
  validate: validateJob,
  validateUpdate: validateJobUpdate,
  prepareForCreate: (object) => {
    object.status = {}
    const { spec } = object
    if (spec && !spec.manualSelector) generateSelector(object)
  },
  finishWrite: defaultLabels,
  warnings: (object, old) => [...podNameWarnings(object, 'Pod names and hostnames'), ...templateWarnings(object, old)],
  hasGeneration: true,
  selectableFields: { 'status.successful': (object) => String(object.status?.succeeded ?? 0) },
  ...tablePrinter('Job', jobRow),
}

function applyDefaults(object: Job): void {
  const { spec } = object
  if (!spec) return
  defaultLabels(object)
  defaultJobSpec(spec)
  defaultPodTemplate(spec.template)
}

/**
 * A Job without labels gets those of its Pod template. The map is shared, so labels generated for the template later also appear on the
 * Job.
 */
function defaultLabels({ metadata, spec }: Job): void {
  const labels = spec?.template?.metadata?.labels
  if (labels && Object.keys(metadata.labels ?? {}).length === 0) metadata.labels = labels
}

function defaultJobSpec(spec: JobSpec): void {
  if (spec.completions === undefined && spec.parallelism === undefined) spec.completions = 1
  spec.parallelism ??= 1
  spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : int32Max
  spec.completionMode ??= 'NonIndexed'
  spec.suspend ??= false
  spec.manualSelector ??= false
  defaultFailurePolicy(spec)
  spec.podReplacementPolicy ??= spec.podFailurePolicy ? 'Failed' : 'TerminatingOrFailed'
}

function defaultFailurePolicy({ podFailurePolicy }: JobSpec): void {
  for (const { onPodConditions } of podFailurePolicy?.rules ?? []) for (const pattern of onPodConditions ?? []) pattern.status ||= 'True'
}

/**
 * Generates the template labels and the selector that make the Job's Pods unique. It keeps existing values, and validation rejects wrong
 * ones.
 */
function generateSelector({ metadata, spec }: Job): void {
  if (!spec) return
  const uid = metadata.uid ?? ''
  const template = (spec.template.metadata ??= {} as NonNullable<typeof spec.template.metadata>)
  const labels = (template.labels ??= {})
  for (const name of nameLabels) labels[name] ??= metadata.name ?? ''
  for (const name of uidLabels) labels[name] ??= uid
  const selector = (spec.selector ??= {})
  const matched = (selector.matchLabels ??= {})
  matched['batch.kubernetes.io/controller-uid'] ??= uid
}

/**
 * Defaults a CronJob's jobTemplate. Only the Pod template and Pod failure policy are defaulted. The rest is defaulted when the Job is
 * created.
 */
export function defaultJobTemplate(spec: JobSpec | undefined): void {
  if (!spec) return
  defaultFailurePolicy(spec)
  defaultPodTemplate(spec.template)
}
