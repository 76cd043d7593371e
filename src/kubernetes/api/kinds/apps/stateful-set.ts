/** StatefulSet: pkg/registry/apps/statefulset/strategy.go and SetDefaults_StatefulSet. */
import { minorOf } from '../../../../base/kubernetes-version.js'
import { isGateOn } from '../../gates/history.js'
import type { Strategy, StrategyContext } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { statefulSetRow } from '../../printers/workloads.js'
import type { StatefulSet, StatefulSetSpec } from '../../types/apps-v1.js'
import { validateStatefulSet, validateStatefulSetStatusUpdate, validateStatefulSetUpdate } from '../../validation/apps/stateful-set.js'
import { field } from '../../validation/field-path.js'
import { clearStatus, keepStatus } from '../carry-over.js'
import { claimSizeWarnings, defaultClaim } from '../core/persistent-volume-claim.js'
import { defaultPodTemplate } from '../core/pod-spec.js'
import { templateWarnings } from '../core/pod-warnings.js'

export const statefulSetStrategy: Strategy<StatefulSet> = {
  applyDefaults,
  withGates: (gates) =>
    minorOf(gates.kubernetesVersion) >= 37 && isGateOn('MaxUnavailableStatefulSet', gates)
      ? { applyDefaults: defaultWithMaxUnavailable }
      : {},
  prepareForCreate: (object, context) => {
    clearStatus(object)
    dropMaxUnavailable(object, undefined, context)
  },
  prepareForUpdate: (object, old, context) => {
    keepStatus(object, old)
    dropMaxUnavailable(object, old, context)
  },
  validate: validateStatefulSet,
  validateUpdate: validateStatefulSetUpdate,
  validateStatusUpdate: validateStatefulSetStatusUpdate,
  warnings,
  // The name is the prefix of the Pods' hostnames.
  nameRule: 'dns-label',
  hasGeneration: true,
  ...tablePrinter('StatefulSet', statefulSetRow),
}

function warnings(object: StatefulSet, old: StatefulSet | undefined): string[] {
  const { volumeClaimTemplates: claims = [], revisionHistoryLimit = 0 } = object.spec ?? {}
  const path = field('spec', 'volumeClaimTemplates')
  return [
    ...templateWarnings(object, old),
    ...claims.flatMap(({ spec }, i) => claimSizeWarnings(spec, old ? path.index(i).child('Spec') : path.index(i))),
    ...(revisionHistoryLimit < 0
      ? ['spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended']
      : []),
  ]
}

/** Drops maxUnavailable while its feature gate is off, unless the old object already had it. */
function dropMaxUnavailable(object: StatefulSet, old: StatefulSet | undefined, gates: StrategyContext): void {
  const [current, previous] = [object, old].map((item) => item?.spec?.updateStrategy?.rollingUpdate)
  if (current && previous?.maxUnavailable === undefined && !isGateOn('MaxUnavailableStatefulSet', gates)) delete current.maxUnavailable
}

function applyDefaults({ spec }: StatefulSet): void {
  if (!spec) return
  spec.podManagementPolicy ||= 'OrderedReady'
  defaultUpdateStrategy(spec)
  const retention = (spec.persistentVolumeClaimRetentionPolicy ??= {})
  retention.whenDeleted ||= 'Retain'
  retention.whenScaled ||= 'Retain'
  spec.replicas ??= 1
  spec.revisionHistoryLimit ??= 10
  defaultPodTemplate(spec.template)
  for (const claim of spec.volumeClaimTemplates ?? []) {
    claim.kind = 'PersistentVolumeClaim'
    claim.apiVersion = 'v1'
    defaultClaim(claim)
  }
}

function defaultWithMaxUnavailable(object: StatefulSet): void {
  applyDefaults(object)
  const { type, rollingUpdate } = object.spec?.updateStrategy ?? {}
  if (type === 'RollingUpdate' && rollingUpdate) rollingUpdate.maxUnavailable ??= 1
}

/** If the type is given as RollingUpdate without parameters, the parameters stay unset. */
function defaultUpdateStrategy(spec: StatefulSetSpec): void {
  const strategy = (spec.updateStrategy ??= {})
  if (!strategy.type) {
    strategy.type = 'RollingUpdate'
    strategy.rollingUpdate ??= {}
  }
  if (strategy.type === 'RollingUpdate' && strategy.rollingUpdate) strategy.rollingUpdate.partition ??= 0
}
