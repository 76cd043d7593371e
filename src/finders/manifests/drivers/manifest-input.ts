/** Reads the manifests of a check, and has Helm install its charts. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '../../../base/errors.js'
import { defaultKubernetesVersion, isKubernetesVersion, kubernetesVersions } from '../../../base/kubernetes-version.js'
import type { ManifestSource } from '../../../cluster/config/manifest-source.js'
import type { HelmRelease } from '../../../cluster/threads/handle/drivers/helm.js'
import { partsOf, pathOf, type readPart } from '../../../cluster/threads/handle/drivers/manifests.js'
import { unreadable } from '../../../kubernetes/client/drivers/user-file.js'
import { ObjectCounter } from '../../../kubernetes/client/object-counter.js'
import { type CheckInput, checkObjectCount, checkPodsAndNodes, decrypted } from '../check.js'
import { outsideRepository, requireChartInRepository, requireInRepository } from '../gitops/drivers/confinement.js'
import { entriesIn, localPathOf } from '../gitops/drivers/entries.js'
import type { loadRecorder } from '../helm/drivers/load.js'
import { emptyChart, helmSettings, renderChart } from '../helm/drivers/templates.js'
import type { Manifest, ManifestCheckOptions } from '../types.js'
import { ManifestFilter } from './manifest-filter.js'

export interface ManifestInputOptions extends ManifestCheckOptions {
  /** Files and folders to leave out, as patterns such as `tests` or `*.dev.yaml`. */
  readonly exclude?: readonly string[] | undefined
  /** A Helm chart to check with the source: a folder, an archive or a reference. It needs `helm` on the PATH. */
  readonly chart?: string | undefined
  /** Values files for the chart. */
  readonly values?: readonly string[] | undefined
  /** Values for the chart, each as `key=value`. */
  readonly set?: readonly string[] | undefined
  /** Values for the chart that stay strings, each as `key=value`. */
  readonly setString?: readonly string[] | undefined
  /** The version of a chart from a repository. Default: the latest. */
  readonly version?: string | undefined
  /**
   * API versions that your cluster also serves, such as `monitoring.coreos.com/v1/ServiceMonitor`. The chart sees them in `.Capabilities`.
   */
  readonly apiVersions?: readonly string[] | undefined
  /** The chart's release name. Default 'release-name'. */
  readonly release?: string | undefined
  /** The manifests of the next release, or its chart, which gets the same values. */
  readonly upgradeTo?: ManifestSource | undefined
  /** Values files for the upgrade, in place of `values`. */
  readonly upgradeValues?: readonly string[] | undefined
  /** Values for the upgrade, in addition to `set`. */
  readonly upgradeSet?: readonly string[] | undefined
  /** Receives a line of text as the check advances. */
  readonly onProgress?: ((message: string) => void) | undefined
  /** Ends the call, which then rejects with code 'Aborted'. */
  readonly signal?: AbortSignal | undefined
}

/** What the command line or the library supplies. */
export interface Caller {
  readonly read: typeof readPart
  /** Names an option in errors. */
  readonly nameOf: (option: string) => string
  readonly loadRecorder: typeof loadRecorder
}

export async function readInput(
  source: ManifestSource,
  options: ManifestInputOptions,
  { read, nameOf, loadRecorder }: Caller,
): Promise<CheckInput> {
  checkCharts(source, options, nameOf)
  const { chart, upgradeTo, kubernetesVersion = defaultKubernetesVersion, onProgress, signal } = options
  const filter = new ManifestFilter(options.exclude ?? [], nameOf)
  const charts = [...(chart === undefined ? [] : [chart]), ...chartsIn(upgradeTo ?? [])]
  for (const one of charts) filter.use(one)
  await requireInputInRepository(source, charts, options, filter)
  const readPlain = async (given: ManifestSource): Promise<Manifest[]> => {
    const counter = new ObjectCounter(checkObjectCount)
    const parts: Manifest[][] = []
    for (const part of partsOf(given)) if (chartOf(part) === undefined) parts.push(await read(part, { signal, filter, counter }))
    return parts.flat()
  }
  const plain = await readPlain(source)
  const hasOtherValues = Boolean(options.upgradeValues?.length || options.upgradeSet?.length)
  const next = upgradeTo !== undefined ? await readPlain(upgradeTo) : hasOtherValues ? [] : undefined
  const remarks = filter.remarks()
  const [nextChart] = upgradeTo === undefined && hasOtherValues ? [chart] : chartsIn(upgradeTo ?? [])
  const install = chart === undefined ? undefined : releaseOf(chart, options, plain, false)
  const upgrade = nextChart === undefined ? undefined : releaseOf(nextChart, options, [...plain, ...(next ?? [])], true)
  if (install && (upgrade || !next)) {
    onProgress?.(`Helm is installing ${upgrade ? 'and upgrading ' : ''}the chart`)
    const recordChart = await loadRecorder()
    return { manifests: plain, upgradeTo: next, remarks, recording: await recordChart(install, upgrade, kubernetesVersion, options.steps) }
  }
  // Helm cannot upgrade from manifests or to them, so a chart on one side is only rendered.
  if (upgrade) return { manifests: plain, upgradeTo: [...(next ?? []), ...(await render(upgrade))], remarks }
  if (!install) return { manifests: plain, upgradeTo: next, remarks }
  // Remove the `helm` mark from the plain manifests. They are not part of the chart's release, so the upgrade must not delete them.
  return { manifests: [...plain.map(({ helm: _, ...one }) => one), ...(await render(install))], upgradeTo: next, remarks }
}

/** Throws 'FileUnusable' before anything is read if a file of the input is outside its repository. */
async function requireInputInRepository(
  source: ManifestSource,
  charts: readonly string[],
  { upgradeTo = [], values = [], upgradeValues = [] }: ManifestInputOptions,
  filter: ManifestFilter,
): Promise<void> {
  for (const chart of charts) requireChartInRepository(chart)
  // Helm splits the names of values files at commas.
  for (const file of [...values, ...upgradeValues].flatMap((names) => names.replaceAll('"', '').split(','))) requireInRepository(file)
  const parts = [...partsOf(source), ...partsOf(upgradeTo)].filter((part) => chartOf(part) === undefined)
  const paths = parts.flatMap((part) => localPathOf(part) ?? [])
  for (const { outsider } of await entriesIn(paths, (path) => filter.excludes(path))) if (outsider) throw outsideRepository(outsider)
}

function checkCharts(source: ManifestSource, options: ManifestInputOptions, nameOf: Caller['nameOf']): void {
  const refuse = (option: string, why: string): never => {
    throw new CodedError('InvalidOption', `Cannot use ${nameOf(option)}: ${why}`, { details: { option } })
  }
  const { chart, upgradeTo = [], kubernetesVersion = defaultKubernetesVersion } = options
  const [misplaced] = chartsIn(source)
  if (misplaced)
    throw new CodedError('InvalidOption', `Cannot read "${misplaced}" as manifests: it is a Helm chart. Use ${nameOf('chart')}`)
  const [next, another] = chartsIn(upgradeTo)
  if (another) refuse('upgradeTo', 'it takes only one chart')
  if (chart === '') refuse('chart', 'it is empty')
  for (const option of ['values', 'upgradeValues'] as const)
    if (options[option]?.some((file) => file.split(',').includes('-'))) refuse(option, 'it needs a file, and cannot read standard input')
  const upgradesChart = (options.upgradeTo === undefined ? chart : next) !== undefined
  for (const option of ['upgradeValues', 'upgradeSet'] as const)
    if (options[option]?.length && !upgradesChart) refuse(option, 'it requires a chart to upgrade to')
  if (chart === undefined && options.values?.length && options.upgradeValues?.length)
    refuse('values', `the only chart is that of the upgrade, which gets ${nameOf('upgradeValues')} instead`)
  if (options.version === '') refuse('version', 'it is empty')
  if (options.version !== undefined && !takesVersion(chart ?? next))
    refuse('version', 'it requires a chart from a repository, and not a folder, an archive or a reference with a tag')
  if ((chart ?? next) === undefined) {
    for (const option of ['values', 'set', 'setString', 'apiVersions', 'release'] as const)
      if (options[option]?.length) refuse(option, 'it requires a chart')
  } else if (!isKubernetesVersion(kubernetesVersion)) refuse('kubernetesVersion', `it must be one of ${kubernetesVersions.join(', ')}`)
}

const takesVersion = (chart: string | undefined): boolean =>
  chart !== undefined && !existsSync(chart) && !/^https?:|\.(tgz|tar\.gz)$|^oci:\/\/[^/]+\/.*[:@]/.test(chart)

export const chartsIn = (source: ManifestSource): string[] => partsOf(source).flatMap((part) => chartOf(part) ?? [])

/** The chart folder, archive or OCI reference that a part of a source names. */
function chartOf(part: unknown): string | undefined {
  const given = pathOf(part)
  if (given === undefined) return undefined
  try {
    const path = given.startsWith('file:') ? fileURLToPath(given) : given
    return /^oci:\/\/|\.(tgz|tar\.gz)$/.test(path) || existsSync(join(path, 'Chart.yaml')) ? path : undefined
  } catch (error) {
    throw unreadable(given, error)
  }
}

function releaseOf(chart: string, options: ManifestInputOptions, others: readonly Manifest[], isUpgrade: boolean): HelmRelease {
  const { release: name = 'release-name', namespace = 'default', apiVersions, signal } = options
  const upgradeSet = (isUpgrade && options.upgradeSet) || []
  // The `version` option applies only to the first chart. If the upgrade names another chart, it does not get this version.
  const isFirstChart = !isUpgrade || options.chart === undefined || options.upgradeTo === undefined
  const beside = isUpgrade ? [] : others.map(({ object }) => object)
  return {
    ...{ chart, name, namespace, apiVersions, isUpgrade, signal },
    version: isFirstChart ? options.version : undefined,
    values: isUpgrade && options.upgradeValues?.length ? options.upgradeValues : options.values,
    set: [...(options.set ?? []), ...upgradeSet],
    setString: withoutKeysOf(upgradeSet, options.setString ?? []),
    ...helmSettings(options.kubernetesVersion ?? defaultKubernetesVersion, options.kubeApiServer),
    installed: decrypted(others).map(({ object }) => object),
    limits: {
      checkCount: (found) => checkObjectCount(beside.length + found),
      checkObjects: (objects) => checkPodsAndNodes([...beside, ...objects], namespace, isUpgrade ? 'upgrade' : 'install'),
    },
  }
}

/**
 * Removes the pairs whose keys appear in `overrides`. Helm lets --set-string override --set regardless of their order, so a string that the
 * upgrade sets with --set must be dropped from --set-string.
 */
function withoutKeysOf(overrides: readonly string[], pairs: readonly string[]): string[] {
  // One argument can have several pairs. A comma is literal after a backslash, and separates the items of a list in braces.
  const split = (all: readonly string[]): string[] => all.flatMap((text) => text.match(/(\\.|\{[^}]*\}|[^,])+/gs) ?? [])
  const keyOf = (pair: string): string | undefined => pair.split('=', 1)[0]
  const keys = new Set(split(overrides).map(keyOf))
  return keys.size === 0 ? [...pairs] : split(pairs).filter((pair) => !keys.has(keyOf(pair)))
}

async function render(release: HelmRelease): Promise<Manifest[]> {
  const manifests = await renderChart(release)
  if (manifests.length === 0) throw emptyChart(release.chart)
  return manifests
}
