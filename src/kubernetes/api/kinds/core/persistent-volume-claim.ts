/** PersistentVolumeClaim: pkg/registry/core/persistentvolumeclaim/strategy.go and SetDefaults_PersistentVolumeClaim. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { persistentVolumeClaimRow } from '../../printers/storage.js'
import type { PersistentVolumeClaim, PersistentVolumeClaimSpec } from '../../types/core-v1.js'
import {
  validatePersistentVolumeClaim,
  validatePersistentVolumeClaimStatusUpdate,
  validatePersistentVolumeClaimUpdate,
} from '../../validation/core/persistent-volume-claim.js'
import { type FieldPath, field } from '../../validation/field-path.js'
import { keepStatus } from '../carry-over.js'
import { fractionWarnings } from './pod-warnings.js'
import { roundResources } from './resource-list.js'
import { defaultClaimSpec } from './volumes.js'

export const persistentVolumeClaimStrategy: Strategy<PersistentVolumeClaim> = {
  applyDefaults: defaultClaim,
  prepareForCreate: (claim) => {
    claim.status = { phase: 'Pending' }
    if (!claim.spec) return
    dropDataSources(claim.spec, undefined)
    normalizeDataSources(claim.spec)
  },
  prepareForUpdate,
  validate: validatePersistentVolumeClaim,
  validateUpdate: validatePersistentVolumeClaimUpdate,
  validateStatusUpdate: validatePersistentVolumeClaimStatusUpdate,
  warnings: claimWarnings,
  ...tablePrinter('PersistentVolumeClaim', persistentVolumeClaimRow),
}

const oldClass = 'volume.beta.kubernetes.io/storage-class'

function claimWarnings({ metadata, spec }: PersistentVolumeClaim): string[] {
  return [
    ...(metadata.annotations?.[oldClass] === undefined
      ? []
      : [`${field('metadata', 'annotations').key(oldClass)}: deprecated since v1.8; use "storageClassName" attribute instead`]),
    ...claimSizeWarnings(spec, field('spec')),
  ]
}

/** Warns about fractional storage sizes in the spec of a claim or claim template. */
export const claimSizeWarnings = (spec: PersistentVolumeClaimSpec | undefined, path: FieldPath): string[] =>
  (['requests', 'limits'] as const).flatMap((part) => fractionWarnings(spec?.resources?.[part], path.child('resources', part), ['storage']))

/** Defaults a claim or a StatefulSet's volumeClaimTemplate. */
export function defaultClaim(claim: PersistentVolumeClaim): void {
  const status = (claim.status ??= {})
  status.phase ||= 'Pending'
  defaultClaimSpec((claim.spec ??= {}))
  roundResources(status.capacity)
  roundResources(status.allocatedResources)
}

function prepareForUpdate(claim: PersistentVolumeClaim, old: PersistentVolumeClaim): void {
  keepStatus(claim, old)
  if (!claim.spec) return
  dropDataSources(claim.spec, old.spec)
  // Clients that know only dataSource omit dataSourceRef, so it is filled in again.
  normalizeDataSources(claim.spec)
}

/**
 * Unless the old claim had a data source, drops a cross-namespace dataSourceRef (that feature is off) and a dataSource that is neither a
 * claim nor a VolumeSnapshot.
 */
function dropDataSources(spec: PersistentVolumeClaimSpec, old: PersistentVolumeClaimSpec | undefined): void {
  if (old?.dataSource || old?.dataSourceRef) return
  if (spec.dataSourceRef?.namespace) delete spec.dataSourceRef
  if (spec.dataSourceRef || !spec.dataSource) return
  const { apiGroup = '', kind } = spec.dataSource
  if (!legacySources.includes(`${apiGroup}/${kind}`)) delete spec.dataSource
}

const legacySources = ['/PersistentVolumeClaim', 'snapshot.storage.k8s.io/VolumeSnapshot']

/** Fills in dataSource or dataSourceRef from the other. dataSource cannot refer to another namespace (NormalizeDataSources). */
function normalizeDataSources(spec: PersistentVolumeClaimSpec): void {
  const { dataSource, dataSourceRef } = spec
  if (dataSource && !dataSourceRef) spec.dataSourceRef = { ...dataSource }
  else if (dataSourceRef && !dataSource && !dataSourceRef.namespace) {
    const { apiGroup, kind, name } = dataSourceRef
    spec.dataSource = { ...(apiGroup === undefined ? {} : { apiGroup }), kind, name }
  }
}
