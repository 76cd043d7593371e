/**
 * Turns an application's unit (its rendered objects and dependencies, see unit.ts), in one or two revisions, into the inputs of its checks.
 */

import { readFileSync } from 'node:fs'
import type { HelmRelease } from '../../../../cluster/threads/handle/drivers/helm.js'
import { some } from '../../../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { type CheckInput, decrypted } from '../../check.js'
import type { loadRecorder } from '../../helm/drivers/load.js'
import type { ReaderRemarks } from '../../input/gitops.js'
import type { Skipped } from '../../input/remarks.js'
import type { Sync } from '../../input/sync-policy.js'
import { unknownFields } from '../../input/unknown-values.js'
import { identityOf, isManifestOf, isWorkload } from '../../objects.js'
import { needsOf } from '../../references.js'
import type { Manifest, ManifestFinding } from '../../types.js'
import { ignoredFields, isReplicas, syncOptionsOf } from '../argo-sync.js'
import type { Change } from '../change.js'
import { permitsRequests } from '../dependencies.js'
import { fieldsAt, textAt } from '../fields.js'
import { type Application, guessesOf } from './application.js'
import { asSyncFailure } from './tools.js'
import type { Unit } from './unit.js'

export interface Revision {
  readonly application: Application
  unit(): Promise<Unit>
  readonly absentNamespaces?: ReadonlyMap<string, string> | undefined
}

export interface Recorder {
  readonly loadRecorder: typeof loadRecorder
  readonly kubernetesVersion: string
  /** The steps of the check. Default: all. */
  readonly steps: readonly string[] | undefined
}

export async function changeOf(now: Revision, before: Revision | undefined, recorder: Recorder): Promise<Change> {
  const unit = await now.unit()
  const identity = Object.entries(now.application.content?.identity ?? {})
  const isReplaced = identity.some(([field, value]) => value !== (before?.application.content?.identity?.[field] ?? value))
  return {
    current: () => inputOf(now, undefined, recorder),
    base: before && {
      previous: () => inputOf(before, undefined, recorder),
      upgrade: isReplaced ? undefined : () => inputOf(before, now, recorder),
    },
    doubtOf: (finding) => doubtOf(finding, now.application, unit),
  }
}

async function inputOf(first: Revision, next: Revision | undefined, recorder: Recorder): Promise<CheckInput> {
  const units = [await first.unit(), await next?.unit()] as const
  // If Helm installs only one of the two revisions, as when a post-renderer is added, the upgrade is between their rendered objects.
  const isMixed = units[1] !== undefined && !units[0].release !== !units[1].release
  const comparable = (unit: Unit): Unit => (isMixed ? { ...unit, applied: unit.rendered, release: undefined } : unit)
  const from = comparable(units[0])
  const to = units[1] && comparable(units[1])
  const { application, absentNamespaces } = next ?? first
  const manifests = manifestsOf(first.application, from)
  const upgradeTo = to && manifestsOf(application, { ...to, dependencies: [...to.dependencies, ...noLongerNeeded(from, to)] })
  const input: CheckInput = {
    manifests,
    upgradeTo,
    prunes: application.content?.prunes,
    deployers: application.declaration ? 'resolved' : 'followed',
    requiresNamespaces: application.content?.requiresNamespaces,
    sync: syncOf(first.application),
    upgradeSync: next && syncOf(application),
    absentNamespaces,
    remarks: remarksOf(application),
  }
  if (!from.release) return input
  const installed = (all: readonly Manifest[]): KubeObject[] => decrypted(all).map(({ object }) => object)
  const install = { ...from.release, installed: installed(manifests) }
  const upgrade = to?.release && { ...to.release, isUpgrade: true, installed: installed([...manifests, ...(upgradeTo ?? [])]) }
  const recordChart = await recorder.loadRecorder()
  const recording = await recordChart(install, upgrade, recorder.kubernetesVersion, recorder.steps).catch((error: unknown) =>
    Promise.reject(asChartFailure(error, upgrade ?? install)),
  )
  const unread: Skipped[] = recording.lacksServerSideApply ? [['the server-side apply of Flux, which needs Helm 4', install.name]] : []
  return { ...input, recording, remarks: { ...remarksOf(application), unread } }
}

/** A template that reads the cluster may fail only because the check's cluster lacks what is made elsewhere. */
function asChartFailure(error: unknown, release: HelmRelease): unknown {
  const failure = asSyncFailure(error, release)
  const file = textAt(failure, 'place', 'file')
  return file && /\blookup\b|\.APIVersions\b/.test(readFileSync(file, 'utf8')) ? error : failure
}

const syncOf = ({ content }: Application): Sync | undefined =>
  content?.policyOf && { policyOf: content.policyOf, isArgo: content.isSynced === true, waitsForClaims: content.waitsForClaims }

/**
 * Returns the dependencies of `from` that `to` no longer needs, which stay in the cluster during the upgrade. If the pods still need a
 * dependency that `to` lacks, the change has deleted it, so it is not returned.
 */
function noLongerNeeded(from: Unit, to: Unit): Manifest[] {
  const wanted = [...to.objects.filter(isWorkload).flatMap(needsOf), ...to.dependencies].map(({ object }) => object)
  const identities = new Set([...to.objects, ...wanted].map(identityOf))
  return from.dependencies.filter(({ object }) => !identities.has(identityOf(object)) && !permitsRequests(object))
}

function manifestsOf(application: Application, { applied, dependencies }: Unit): Manifest[] {
  const existing = dependencies.map(({ helm: _, ...one }) => ({ ...one, object: withoutOrder(one.object), exists: true }))
  const { content, declaration } = application
  return [...existing, ...(content?.isSynced && declaration ? asSynced(applied, declaration.object) : applied)]
}

/** Removes the hook and sync wave annotations from another application's object, because they do not order this application. */
function withoutOrder(object: KubeObject): KubeObject {
  const kept = Object.entries(fieldsAt(object, 'metadata', 'annotations')).filter(
    ([key]) => !/^(helm\.sh\/hook|argocd\.argoproj\.io\/)/.test(key),
  )
  return object.metadata.annotations
    ? ({ ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(kept) } } as KubeObject)
    : object
}

/** Removes the `replicas` of an autoscaled workload if Argo CD is told to leave that field alone, and the hook that it takes for none. */
function asSynced(manifests: readonly Manifest[], application: KubeObject): Manifest[] {
  const respects = syncOptionsOf(application).includes('RespectIgnoreDifferences=true')
  const autoscaled = manifests.flatMap(({ object }) => textAt(object, 'spec', 'scaleTargetRef', 'name') ?? [])
  return manifests.map((manifest) => {
    let { object } = manifest
    const { metadata } = object
    if (respects && isWorkload(object) && autoscaled.includes(metadata.name) && ignoredFields(application, object).some(isReplicas))
      object = { ...object, spec: { ...fieldsAt(object, 'spec'), replicas: undefined } }
    const { 'helm.sh/hook': hook, ...annotations } = metadata.annotations ?? {}
    if (hook === 'crd-install') object = { ...object, metadata: { ...metadata, annotations } }
    return object === manifest.object ? manifest : { ...manifest, object }
  })
}

function remarksOf({ assumed, guesses, unknownValues, content }: Application): ReaderRemarks {
  for (const name of guesses.values()) assumed.assume('unknown-value', 'These values are not in the repository, and are made up', name)
  for (const name of unknownValues)
    assumed.assume('unknown-value', 'These have values for the chart, which are unknown and change nothing', name)
  return { assumed: assumed.lines(), hidden: assumed.counts(), skipped: content?.skipped ?? [] }
}

const objectOf = ({ object }: ManifestFinding, { objects }: Unit): KubeObject | undefined =>
  objects.find((one) => isManifestOf(one, { kind: object.kind, metadata: object }, 'default'))

/** Returns an explanation if the API server or Helm may have refused the object only because of a guessed or missing value. */
function doubtOf(finding: ManifestFinding, application: Application, unit: Unit): string | undefined {
  const { rule, field, message } = finding
  if (rule !== 'refused' && rule !== 'upgrade-refused' && rule !== 'helm-failed') return undefined
  const written = objectOf(finding, unit)
  if (rule === 'upgrade-refused' && written && application.content?.policyOf?.(written).mayIgnoreChanges)
    return `Argo CD may be told to leave out a change that would be refused: ${message}`
  const path = field && `.${field.replace(/\[(\d+)\]/g, '.$1')}`
  const causes = guessesOf(application).filter(([value]) => {
    const fields = unknownFields(written, (text) => text.includes(value))
    return message.includes(value) || fields.some((one) => one.startsWith(path))
  })
  const unknown = [...causes.map(([, name]) => name), ...application.unknownValues]
  return unknown.length > 0 ? `it needs ${some(unknown)}, which the repository does not show. With made-up values: ${message}` : undefined
}
