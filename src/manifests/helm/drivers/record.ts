/** Has the user's Helm install and upgrade a chart on a temporary cluster, and returns what it did. */
import type { KubeObject } from '../../../api/meta/object.js'
import { defined } from '../../../base/assert.js'
import { codeOf } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import { groupKindOf } from '../../../checks/invariants/cluster-state.js'
import { internals } from '../../../cluster/cluster.js'
import { cannotRender, type HelmRelease, helmTemplate, runHelm } from '../../../cluster/handle/drivers/helm.js'
import type { Cluster } from '../../../cluster/types.js'
import { defines, groupOf, isManifestOf } from '../../objects.js'
import type { ChartRecording, Recording } from '../../recording.js'
import type { Manifest } from '../../types.js'
import { withEndpoint } from './endpoint.js'
import { failuresOf, releaseObject, unknownKindsIn } from './failures.js'
import { pinGeneratedValues } from './generated-values.js'
import { Recorder } from './recorder.js'
import { ageRelease, applySurroundings, assumedDefinition, ignoreRefusal, type KindRef, startServer } from './server.js'
import { createOutputReader, emptyChart, type readOutput, templateFile } from './templates.js'

/** An installation or an upgrade. The release's `installed` objects are applied before it. */
interface Operation {
  readonly release: HelmRelease
  /** From `helm template`, which fails for a chart that needs `lookup`. */
  readonly template: readonly Manifest[] | undefined
  readonly read: typeof readOutput
}

interface Outcome extends Omit<Recording, 'helm'> {
  readonly unknownKinds: readonly KindRef[]
}

export async function recordChart(
  install: HelmRelease,
  upgrade: HelmRelease | undefined,
  kubernetesVersion: string,
): Promise<ChartRecording> {
  const releases = upgrade ? [install, upgrade] : [install]
  const helm = `Helm ${/\d+\.\d+\.\d+/.exec((await runHelm(install, ['version', '--short'])).stdout) ?? ''}`.trim()
  const further: KindRef[] = []
  const read = createOutputReader()
  // Each further round has a CRD for a kind that `helm template` did not show.
  for (;;) {
    const starting = startServer(kubernetesVersion)
    try {
      const rendering = Promise.all(releases.map((release) => operationOf(release, read)))
      const [cluster, operations, isOwnName] = await Promise.all([starting, rendering, ownNamesOf(releases)])
      const { outcomes, assumed, unexpected } = await recordOn(cluster, operations, further)
      const [first, second] = outcomes.map((outcome): Recording => ({ ...outcome, helm }))
      if (first && unexpected.length === 0)
        return { install: first, upgrade: second, assumedKinds: assumed.map(({ kind }) => kind), isOwnName }
      further.push(...unexpected)
    } finally {
      await (await starting).stop()
    }
  }
}

interface Round {
  readonly outcomes: readonly Outcome[]
  /** The custom kinds that the input does not define: those that got an assumed CRD, and those that Helm missed. */
  readonly assumed: readonly KindRef[]
  readonly unexpected: readonly KindRef[]
}

async function recordOn(cluster: Cluster, operations: readonly Operation[], further: readonly KindRef[]): Promise<Round> {
  const objects = operations.flatMap(({ template = [] }) => template.map(({ object }) => object))
  const input = [...objects, ...operations.flatMap(({ release }) => release.installed)]
  const builtIn = (await cluster.client.apiVersions()).map((apiVersion) => groupOf({ apiVersion }))
  const lacksDefinition = (one: KindRef): boolean =>
    groupOf(one).includes('.') && !builtIn.includes(groupOf(one)) && !input.some((object) => defines(object, one))
  const assumed = [...objects, ...further].filter(lacksDefinition)
  for (const uses of grouped(assumed, groupKindOf).values()) await cluster.apply(assumedDefinition(uses)).catch(ignoreRefusal)
  const outcomes: Outcome[] = []
  for (const operation of operations) outcomes.push(await perform(cluster, operation, outcomes[0]))
  const written = outcomes.flatMap(({ requests }) => requests.map(({ object }) => object))
  pinGeneratedValues(written, input)
  const isNew = (one: KindRef): boolean => !assumed.some(({ apiVersion, kind }) => apiVersion === one.apiVersion && kind === one.kind)
  return {
    outcomes,
    assumed,
    unexpected: outcomes.flatMap(({ unknownKinds }) => unknownKinds).filter((one) => isNew(one) && lacksDefinition(one)),
  }
}

function ignoreInvalid(error: unknown): undefined {
  if (codeOf(error) !== 'InvalidManifest') throw error
  return undefined
}

async function operationOf(release: HelmRelease, read: Operation['read']): Promise<Operation> {
  const output = await helmTemplate(release).catch(ignoreInvalid)
  if (output === undefined) return { release, read, template: undefined }
  release.checkSize?.(output)
  return { release, read, template: await read(release.chart, output).catch(ignoreInvalid) }
}

/** A name can contain the release's name by chance. It is then also in the output for a release with another name. */
async function ownNamesOf(releases: readonly HelmRelease[]): Promise<ChartRecording['isOwnName']> {
  const others = await Promise.all(releases.map((release) => helmTemplate({ ...release, name: 'another' }).catch(ignoreInvalid)))
  return (name) => releases.every((release, i) => name.includes(release.name) && others[i]?.includes(name) === false)
}

/** `installation` is set for an upgrade. Throws 'InvalidManifest' if the chart cannot be read or rendered. */
async function perform(cluster: Cluster, operation: Operation, installation: Outcome | undefined): Promise<Outcome> {
  const { release, template } = operation
  if (installation?.failures.length) return { rendered: template ?? [], requests: [], failures: [], unknownKinds: [] }
  const { chart, namespace, installed } = release
  await applySurroundings(cluster, installed, namespace)
  if (installation) await ageRelease(cluster)
  const { recorder, error, stored } = await runRecorded(cluster, operation)
  const unknownKinds = unknownKindsIn(error ?? '')
  if (error !== undefined && !template && !recorder.hasRevision && unknownKinds.length === 0) throw cannotRender(release, error)
  const objects = withStored(template ?? [], stored, namespace)
  if (error === undefined && objects.length === 0) throw emptyChart(chart)
  const file = templateFile(chart, /[\w./-]+\/templates\/[\w./-]+/.exec(error ?? '')?.[0] ?? chart)
  const rendered = [...objects, { object: releaseObject(release), locate: () => ({ file }) }]
  const previous = installation?.rendered ?? []
  const failures = error === undefined ? [] : failuresOf({ release, error, refused: recorder.refused, rendered, previous })
  return { rendered, requests: recorder.requests(), failures, unknownKinds }
}

interface Run {
  readonly recorder: Recorder
  readonly error: string | undefined
  /** The objects and hooks of the latest revision. There are none if the server refused to store it. */
  readonly stored: readonly Manifest[]
}

/** Without --wait, because no pod runs here. The simulated runs add that wait. */
async function runRecorded(cluster: Cluster, { release, template, read }: Operation): Promise<Run> {
  const system = defined(internals.get(cluster), 'the cluster has started')
  const recorder = new Recorder(cluster, system.transport)
  const { error } = await withEndpoint(system, release, (endpoint) =>
    endpoint.write((request, closed) => recorder.serve(request, closed), template !== undefined),
  )
  const readStored = async (part: 'manifest' | 'hooks'): Promise<Manifest[]> => {
    const output = await withEndpoint(system, release, (endpoint) => endpoint.get(part))
    return (await read(release.chart, output).catch(ignoreInvalid)) ?? []
  }
  const parts = recorder.hasRevision ? await Promise.all([readStored('manifest'), readStored('hooks')]) : []
  return { recorder, error, stored: parts.flat() }
}

/** The stored revision has the real objects. `helm template` adds crds/, and has the line numbers that the user can look up. */
function withStored(template: readonly Manifest[], stored: readonly Manifest[], namespace: string): Manifest[] {
  const byName = grouped(template, ({ object }) => object.metadata.name)
  const twinOf = (object: KubeObject): Manifest | undefined =>
    byName.get(object.metadata.name)?.findLast((one) => isManifestOf(one.object, object, namespace))
  const twins = new Set(stored.map(({ object }) => twinOf(object)))
  const others = template.filter((one) => !twins.has(one) && (stored.length === 0 || one.locate([]).file.includes('crds')))
  return [...others, ...stored.map((one) => ({ ...(twinOf(one.object) ?? one), object: one.object }))]
}
