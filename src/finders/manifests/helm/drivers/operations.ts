/** Has the user's Helm run one command on the temporary cluster, and returns what it did. */

import { defined } from '../../../../base/assert.js'
import { codeOf } from '../../../../base/errors.js'
import { grouped } from '../../../../base/lists.js'
import { internals } from '../../../../cluster/threads/cluster.js'
import { cannotRender, type HelmCommand, type HelmRelease, type HelmVerb } from '../../../../cluster/threads/handle/drivers/helm.js'
import type { Started } from '../../../../cluster/threads/lifecycle.js'
import type { Cluster } from '../../../../cluster/threads/types.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { isManifestOf, type KindRef } from '../../objects.js'
import type { LaterStep, Recording } from '../../recording.js'
import type { Manifest } from '../../types.js'
import { withEndpoint } from './endpoint.js'
import { failuresOf, releaseObject, unknownKindsIn } from './failures.js'
import { Recorder } from './recorder.js'
import { ageRelease, applySurroundings } from './server.js'
import { emptyChart, isFromCrdsFolder, type readOutput, templateFile } from './templates.js'

/** An installation or an upgrade. The release's `installed` objects are applied before it. */
export interface Operation {
  readonly release: HelmRelease
  /** The output of `helm template`. Undefined if that failed, as it does for a chart that needs `lookup`. */
  readonly template: readonly Manifest[] | undefined
  readonly read: typeof readOutput
}

export interface Outcome extends Omit<Recording, 'helm'> {
  readonly unknownKinds: readonly KindRef[]
  /** Whether Helm has stored a revision. False if Helm failed before its first write. */
  readonly hasRevision: boolean
}

interface Run {
  readonly recorder: Recorder
  readonly error: string | undefined
  /** Whether Helm got as far as looking for the release, which it does after it has read the chart and its values. */
  readonly hasReadChart: boolean
  readonly command: HelmCommand | undefined
}

export function ignoreInvalid(error: unknown): undefined {
  if (codeOf(error) !== 'InvalidManifest') throw error
  return undefined
}

const systemOf = (cluster: Cluster): Started => defined(internals.get(cluster), 'the cluster has started')

/**
 * Runs `helm install`, or `helm upgrade` if the outcome of an earlier `installation` is given. Throws 'InvalidManifest' if the chart cannot
 * be read, or cannot be rendered for an installation.
 */
export async function deploy(cluster: Cluster, operation: Operation, installation?: Outcome): Promise<Outcome> {
  const { release, template } = operation
  if (installation?.failures.length)
    return {
      rendered: template ?? [],
      requests: [],
      failures: [],
      unknownKinds: [],
      hasRevision: false,
      wait: release.commands?.upgrade.wait,
    }
  await applySurroundings(cluster, release.installed, release.namespace)
  const run = await runRecorded(cluster, installation ? 'upgrade' : 'install', operation)
  const { error, recorder } = run
  const isUnusable = installation ? !run.hasReadChart : !recorder.hasRevision && unknownKindsIn(error ?? '').length === 0
  if (error !== undefined && !template && isUnusable) throw cannotRender(release, error, 'InvalidManifest', { output: error })
  const objects = withStored(template ?? [], recorder.hasRevision ? await readStored(cluster, operation) : [], release.namespace)
  if (error === undefined && objects.length === 0) throw emptyChart(release.chart)
  return outcomeOf(release, run, objects, installation?.rendered ?? [])
}

/**
 * Runs an upgrade to the same chart, a rollback or an uninstall. `target` is the revision that the step repeats, returns to or removes, and
 * `current` is the latest revision. Reading the stored revision costs two more Helm commands, so an upgrade reads it only if it failed or
 * wrote an object that `target` lacks.
 */
export async function follow(cluster: Cluster, step: LaterStep, first: Operation, target: Outcome, current: Outcome): Promise<Outcome> {
  const release = { ...first.release, isUpgrade: step !== 'uninstall' }
  const operation = { ...first, release }
  const run = await runRecorded(cluster, step, operation)
  const known = target.rendered.filter(({ object }) => !isManifestOf(object, releaseObject(release), release.namespace))
  const byName = grouped(known, ({ object }) => object.metadata.name)
  const isKnown = (object: KubeObject): boolean =>
    byName.get(object.metadata.name)?.some((one) => isManifestOf(one.object, object, release.namespace)) ?? false
  const needsStored = run.error !== undefined || !run.recorder.requests().every(({ object }) => isKnown(object))
  const stored = step === 'upgrade' && needsStored && run.recorder.hasRevision ? await readStored(cluster, operation) : []
  return outcomeOf(release, run, withStored(known, stored, release.namespace), current.rendered)
}

function outcomeOf(
  release: HelmRelease,
  { recorder, error, command }: Run,
  objects: readonly Manifest[],
  previous: readonly Manifest[],
): Outcome {
  const file = templateFile(release.chart, /[\w./-]+\/templates\/[\w./-]+/.exec(error ?? '')?.[0] ?? release.chart)
  const rendered = [...objects, { object: releaseObject(release), locate: () => ({ file }) }]
  return {
    rendered,
    requests: recorder.requests(),
    failures: error === undefined ? [] : failuresOf({ release, error, refused: recorder.refused, rendered, previous }),
    wait: command?.wait,
    waitsForJobs: command?.waitsForJobs,
    unknownKinds: unknownKindsIn(error ?? ''),
    hasRevision: recorder.hasRevision,
  }
}

/** Runs a Helm command and records its requests. It omits --wait, because no pod runs here. The simulated runs do the waiting. */
async function runRecorded(cluster: Cluster, verb: HelmVerb, { release, template }: Operation): Promise<Run> {
  const system = systemOf(cluster)
  if (verb !== 'install') await ageRelease(cluster)
  const recorder = new Recorder(cluster, system.transport)
  const command = release.commands?.[verb]
  if (verb === 'upgrade' && release.upgradesCrds)
    for (const { object } of template?.filter(isFromCrdsFolder) ?? [])
      await recorder.applyDefinition(object, release.upgradesCrds === 'CreateReplace')
  const [refused] = recorder.refused
  if (refused) return { recorder, error: refused.status.message ?? '', hasReadChart: true, command }
  const { error, hasReadRelease } = await withEndpoint(system, release, (endpoint) =>
    endpoint.write(verb, (request, closed) => recorder.serve(request, closed), template !== undefined),
  )
  return { recorder, error, hasReadChart: hasReadRelease, command }
}

/** The objects and hooks of the latest revision. There are none if the server refused to store it. */
async function readStored(cluster: Cluster, { release, read }: Operation): Promise<Manifest[]> {
  const readPart = async (part: 'manifest' | 'hooks'): Promise<Manifest[]> => {
    const output = await withEndpoint(systemOf(cluster), release, (endpoint) => endpoint.get(part))
    return (await read(release.chart, output).catch(ignoreInvalid)) ?? []
  }
  return (await Promise.all([readPart('manifest'), readPart('hooks')])).flat()
}

/**
 * Combines the stored revision with the output of `helm template`. The objects come from the stored revision, because Helm really applied
 * those. The template adds the objects in crds/, and the line numbers that the user can look up.
 */
function withStored(template: readonly Manifest[], stored: readonly Manifest[], namespace: string): Manifest[] {
  const byName = grouped(template, ({ object }) => object.metadata.name)
  const twinOf = (object: KubeObject): Manifest | undefined =>
    byName.get(object.metadata.name)?.findLast((one) => isManifestOf(one.object, object, namespace))
  const twins = new Set(stored.map(({ object }) => twinOf(object)))
  const others = template.filter((one) => !twins.has(one) && (stored.length === 0 || one.locate([]).file.includes('crds')))
  return [...others, ...stored.map((one) => ({ ...(twinOf(one.object) ?? one), object: one.object }))]
}
