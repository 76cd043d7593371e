/** DaemonSet: pkg/registry/apps/daemonset/strategy.go and SetDefaults_DaemonSet. */

import { cloneJson } from '../../../../base/records.js'
import type { Strategy } from '../../kind.js'
import type { ApiObject } from '../../meta/object.js'
import { tablePrinter } from '../../printers/cells.js'
import { daemonSetRow } from '../../printers/workloads.js'
import { sameInternal } from '../../schema/internal.js'
import type { DaemonSet } from '../../types/apps-v1.js'
import { validateDaemonSet, validateDaemonSetStatusUpdate, validateDaemonSetUpdate } from '../../validation/apps/daemon-set.js'
import { clearStatus, keepStatus } from '../carry-over.js'
import { defaultPodTemplate } from '../core/pod-spec.js'
import { templateWarnings } from '../core/pod-warnings.js'

/** Counts changes to the template, for clients that predate ControllerRevisions. */
const templateGeneration = 'deprecated.daemonset.template.generation'

export const daemonSetStrategy: Strategy<DaemonSet> = {
  applyDefaults,
  validate: validateDaemonSet,
  validateUpdate: validateDaemonSetUpdate,
  validateStatusUpdate: validateDaemonSetStatusUpdate,
  prepareForCreate: (object) => {
    clearStatus(object)
    setTemplateGeneration(object, Math.max(Number(object.metadata.annotations?.[templateGeneration]) || 1, 1))
  },
  prepareForUpdate: (object, old) => {
    keepStatus(object, old)
    const before = Number(old.metadata.annotations?.[templateGeneration] ?? 0)
    const [template, oldTemplate] = [object, old].map((item) => item.spec?.template)
    setTemplateGeneration(object, sameInternal('PodTemplateSpec', template ?? {}, oldTemplate ?? {}) ? before : before + 1)
  },
  prepareForStatusUpdate: (object, old) => {
    object.spec = cloneJson(old.spec)
    setTemplateGeneration(object, Number(old.metadata.annotations?.[templateGeneration] ?? 0))
  },
  warnings: (object, old) => templateWarnings(object, old),
  hasGeneration: true,
  ...tablePrinter('DaemonSet', daemonSetRow),
}

function setTemplateGeneration({ metadata }: ApiObject, generation: number): void {
  metadata.annotations = { ...metadata.annotations, [templateGeneration]: String(generation) }
}

function applyDefaults(object: DaemonSet): void {
  // Upstream's internal type holds this in a field, so the annotation is always present.
  object.metadata.annotations = { [templateGeneration]: '0', ...object.metadata.annotations }
  const { spec } = object
  if (!spec) return
  const strategy = (spec.updateStrategy ??= {})
  strategy.type ||= 'RollingUpdate'
  if (strategy.type === 'RollingUpdate') {
    const rolling = (strategy.rollingUpdate ??= {})
    rolling.maxUnavailable ??= 1
    rolling.maxSurge ??= 0
  }
  spec.revisionHistoryLimit ??= 10
  defaultPodTemplate(spec.template)
}
