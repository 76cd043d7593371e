/** Deployment: pkg/registry/apps/deployment/strategy.go and SetDefaults_Deployment. */

import { cloneJson } from '../../../../base/records.js'
import type { Strategy } from '../../kind.js'
import type { ApiObject } from '../../meta/object.js'
import { tablePrinter } from '../../printers/cells.js'
import { deploymentRow } from '../../printers/workloads.js'
import type { Deployment } from '../../types/apps-v1.js'
import { validateDeployment, validateDeploymentStatusUpdate, validateDeploymentUpdate } from '../../validation/apps/deployment.js'
import { same } from '../../validation/checks.js'
import { keepStatus } from '../carry-over.js'
import { defaultPodTemplate } from '../core/pod-spec.js'
import { podNameWarnings, templateWarnings } from '../core/pod-warnings.js'

export const deploymentStrategy: Strategy<Deployment> = {
  applyDefaults,
  prepareForUpdate,
  validate: validateDeployment,
  validateUpdate: validateDeploymentUpdate,
  validateStatusUpdate: validateDeploymentStatusUpdate,
  prepareForStatusUpdate: (object, old) => {
    object.spec = cloneJson(old.spec)
    if (old.metadata.labels) object.metadata.labels = { ...old.metadata.labels }
    else delete object.metadata.labels
  },
  warnings: (object, old) => [...podNameWarnings(object, 'Pod names and hostnames'), ...templateWarnings(object, old)],
  hasGeneration: true,
  resetFields: { main: ['status'], status: ['spec', 'metadata.labels'] },
  ...tablePrinter('Deployment', deploymentRow),
}

function applyDefaults({ spec }: Deployment): void {
  if (!spec) return
  spec.replicas ??= 1
  const strategy = (spec.strategy ??= {})
  strategy.type ||= 'RollingUpdate'
  if (strategy.type === 'RollingUpdate') {
    const rolling = (strategy.rollingUpdate ??= {})
    rolling.maxUnavailable ??= '25%'
    rolling.maxSurge ??= '25%'
  }
  spec.revisionHistoryLimit ??= 10
  spec.progressDeadlineSeconds ??= 600
  defaultPodTemplate(spec.template)
}

function prepareForUpdate(object: ApiObject, old: ApiObject): void {
  keepStatus(object, old)
  // The controller copies annotations to ReplicaSets, so changing them increments the generation, as changing the spec does.
  if (!same(object.metadata.annotations, old.metadata.annotations)) object.metadata.generation = (old.metadata.generation ?? 0) + 1
}
