/** Has the user's Helm take a chart through its life cycle on a temporary cluster, and returns what it did. */

import { CodedError } from '../../../../base/errors.js'
import { grouped } from '../../../../base/lists.js'
import { type HelmRelease, helmTemplate, runHelm } from '../../../../cluster/threads/handle/drivers/helm.js'
import type { Cluster } from '../../../../cluster/threads/types.js'
import { groupKindOf } from '../../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { OversizedManifestError } from '../../../../kubernetes/client/manifest-objects.js'
import { assumedDefinition, isWorkload, type KindRef } from '../../objects.js'
import { type ChartRecording, type LaterStep, laterSteps, type Recording } from '../../recording.js'
import { testedApis } from './capabilities.js'
import { Definitions } from './definitions.js'
import { SlowEndpoint } from './endpoint.js'
import { pinGeneratedValues } from './generated-values.js'
import { deploy, follow, ignoreInvalid, type Operation, type Outcome } from './operations.js'
import { ignoreRefusal, startServer } from './server.js'
import { createOutputReader, readRendered } from './templates.js'

const timeoutsMax = 3

/**
 * Installs a chart, and upgrades it if `upgrade` is given. It then runs those of the later steps (upgrade, rollback and uninstall) that
 * `steps` names, by default all of them.
 */
export async function recordChart(
  install: HelmRelease,
  upgrade: HelmRelease | undefined,
  kubernetesVersion: string,
  steps: readonly string[] = laterSteps,
): Promise<ChartRecording> {
  const helm = `Helm ${/\d+\.\d+\.\d+/.exec((await runHelm(install, ['version', '--short'])).stdout) ?? ''}`.trim()
  const isHelm3 = helm.startsWith('Helm 3.')
  const releases = (upgrade ? [install, upgrade] : [install]).map((one) => (isHelm3 ? forHelm3(one) : one))
  const lacksServerSideApply =
    isHelm3 && Object.values((upgrade ?? install).commands ?? {}).some(({ flags }) => flags.includes('--server-side=true'))
  const further: KindRef[] = []
  const read = createOutputReader()
  let timeouts = 0
  // Start over with a new cluster after a timeout, or if Helm needed a CRD for a kind that `helm template` did not show.
  for (;;) {
    const starting = startServer(kubernetesVersion, install.apis)
    try {
      const rendering = Promise.all(releases.map((release) => operationOf(release, read)))
      const [cluster, operations, renamed] = await Promise.all([starting, rendering, renamedWorkloads(releases, read)])
      const { outcomes, assumed, unexpected, absentAmong } = await recordOn(cluster, operations, further, steps)
      further.push(...unexpected)
      if (unexpected.length > 0) continue
      const recordingOf = (outcome: Outcome): Recording => ({ ...outcome, helm })
      const tested = await testedApis(upgrade ?? install)
      return {
        name: install.name,
        install: recordingOf(outcomes.install),
        upgrade: outcomes.upgrade && recordingOf(outcomes.upgrade),
        later: Object.fromEntries(Object.entries(outcomes.later).map(([step, outcome]) => [step, recordingOf(outcome)])),
        assumedKinds: assumed.map(({ kind }) => kind),
        absentApis: tested && absentAmong(tested),
        renamed,
        lacksServerSideApply,
      }
    } catch (error) {
      if (!(error instanceof SlowEndpoint)) throw error
      const problem = `the machine is too busy, and Helm's requests timed out ${timeoutsMax} times. ${error.message}`
      if (++timeouts === timeoutsMax) throw new CodedError('FileUnusable', `Cannot check the chart "${install.chart}": ${problem}`)
    } finally {
      await (await starting).stop()
    }
  }
}

/** Helm 3 applies only on the client side. */
function forHelm3(release: HelmRelease): HelmRelease {
  const commands = Object.entries(release.commands ?? {}).map(([verb, { flags, ...waits }]) => {
    const known = flags.filter((flag) => !/^--(server-side|force-conflicts)/.test(flag))
    return [verb, { ...waits, flags: known.map((flag) => flag.replace('--force-replace', '--force')) }]
  })
  return { ...release, commands: release.commands && Object.fromEntries(commands) }
}

interface Outcomes {
  readonly install: Outcome
  readonly upgrade: Outcome | undefined
  readonly later: Partial<Record<LaterStep, Outcome>>
}

interface Round {
  readonly outcomes: Outcomes
  /** The custom kinds that the input does not define, and that were given an assumed CRD. */
  readonly assumed: readonly KindRef[]
  /** The custom kinds that Helm asked for, but that had no CRD. The next round defines them. */
  readonly unexpected: readonly KindRef[]
  /** Selects the APIs that the cluster did not serve. */
  readonly absentAmong: (apis: readonly string[]) => string[]
}

async function recordOn(
  cluster: Cluster,
  operations: readonly Operation[],
  further: readonly KindRef[],
  steps: readonly string[],
): Promise<Round> {
  const objects = operations.flatMap(({ template = [] }) => template.map(({ object }) => object))
  const input = [...objects, ...operations.flatMap(({ release }) => release.installed)]
  const definitions = new Definitions({ ...operations[0]?.release.apis, kubernetesVersion: cluster.kubernetesVersion }, input)
  const assumed = [...objects, ...further].filter((one) => definitions.isAssumable(one))
  const served = [...assumed, ...definitions.kindsFor(operations.flatMap(({ release }) => release.apiVersions ?? []))]
  for (const uses of grouped(served, groupKindOf).values()) await cluster.apply(assumedDefinition(uses)).catch(ignoreRefusal)
  const outcomes = await runCommands(cluster, operations, steps)
  const all = [outcomes.install, outcomes.upgrade, ...Object.values(outcomes.later)].filter((one) => one !== undefined)
  const written = all.flatMap(({ requests }) => requests.map(({ object }) => object))
  pinGeneratedValues(written, input)
  const isNew = (one: KindRef): boolean => !served.some(({ apiVersion, kind }) => apiVersion === one.apiVersion && kind === one.kind)
  return {
    outcomes,
    assumed,
    unexpected: all.flatMap(({ unknownKinds }) => unknownKinds).filter((one) => isNew(one) && definitions.isAssumable(one)),
    absentAmong: (apis) => definitions.absentAmong(apis, served),
  }
}

/**
 * Runs the Helm commands in order. Before the uninstall, it resets the cluster to undo the other later steps, so that the uninstall does
 * not depend on whether they were selected.
 */
async function runCommands(cluster: Cluster, operations: readonly Operation[], steps: readonly string[]): Promise<Outcomes> {
  const [first, second] = operations as [Operation, Operation?]
  const install = await deploy(cluster, first)
  const upgrade = second && (await deploy(cluster, second, install))
  const later: Outcomes['later'] = {}
  const isHealthy = install.failures.length === 0 && !upgrade?.failures.length
  const rollsBack = isHealthy && steps.includes('rollback')
  const upgradesAgain = isHealthy && !upgrade && (rollsBack || steps.includes('upgrade'))
  const uninstalls = install.hasRevision && steps.includes('uninstall')
  const checkpoint = uninstalls && (upgradesAgain || rollsBack) ? await cluster.checkpoint() : undefined
  if (upgradesAgain) later.upgrade = await follow(cluster, 'upgrade', first, install, install)
  const upgraded = upgrade ?? later.upgrade
  if (rollsBack && upgraded?.failures.length === 0) later.rollback = await follow(cluster, 'rollback', first, install, upgraded)
  if (checkpoint) await cluster.reset(checkpoint)
  const [operation, latest] = second && upgrade?.hasRevision ? [second, upgrade] : [first, install]
  if (uninstalls) later.uninstall = await follow(cluster, 'uninstall', operation, latest, latest)
  return { install, upgrade, later }
}

async function operationOf(release: HelmRelease, read: Operation['read']): Promise<Operation> {
  const output = await helmTemplate(release).catch(ignoreInvalid)
  if (output === undefined) return { release, read, template: undefined }
  try {
    return { release, read, template: await readRendered(release, output, read) }
  } catch (error) {
    if (error instanceof OversizedManifestError) throw error
    return { release, read, template: ignoreInvalid(error) }
  }
}

/** Renders the charts under another release name, and returns their workloads. Returns undefined if Helm cannot render them. */
async function renamedWorkloads(releases: readonly HelmRelease[], read: Operation['read']): Promise<KubeObject[] | undefined> {
  const renderings = releases.map(async (release) => {
    const other = { ...release, name: release.name === 'another' ? 'different' : 'another', skipCrds: true }
    const render = (one: HelmRelease): Promise<string | undefined> => helmTemplate(one).catch(ignoreInvalid)
    // Many charts render an upgrade only if `lookup` finds their passwords.
    const output = (await render(other)) ?? (release.isUpgrade ? await render({ ...other, isUpgrade: false }) : undefined)
    const mayBeWorkload = (part: string): boolean => part.includes('containers') && !/^kind: CustomResourceDefinition/m.test(part)
    const parts = output?.split(/^(?=---\n# Source: )/m).filter(mayBeWorkload)
    return parts && read(release.chart, parts.join('')).catch(ignoreInvalid)
  })
  const all = await Promise.all(renderings)
  return all.includes(undefined) ? undefined : all.flatMap((one = []) => one.map(({ object }) => object)).filter(isWorkload)
}
