/** Reads the manifests and renders the charts of a check. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '../../base/errors.js'
import { defaultKubernetesVersion, isKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { unreadable } from '../../client/drivers/user-file.js'
import { helmTemplate } from '../../cluster/handle/drivers/helm.js'
import { partsOf, pathOf, readPart, readText } from '../../cluster/handle/drivers/manifests.js'
import type { ManifestSource } from '../../cluster/handle/options.js'
import type { CheckInput } from '../../sim/manifests/input/gitops.js'
import type { Manifest, ManifestCheckOptions } from '../../sim/manifests/types.js'
import { probedVersions } from './chart-probes.js'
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
  /** The chart's release name. Default 'release-name'. */
  readonly release?: string | undefined
  /** The manifests of the next release, or its chart, which is rendered with the same values. */
  readonly upgradeTo?: ManifestSource | undefined
  /** Ends the call, which then rejects with code 'Aborted'. */
  readonly signal?: AbortSignal | undefined
}

/** What differs between the command line and the library. */
export interface Caller {
  readonly read: typeof readPart
  /** Names an option in errors. */
  readonly nameOf: (option: string) => string
}

export const library: Caller = { read: readPart, nameOf: (option) => `the ${option} option` }
const helmTimeoutMs = 120_000

export async function readInput(
  source: ManifestSource,
  options: ManifestInputOptions,
  { read, nameOf }: Caller = library,
): Promise<CheckInput> {
  checkCharts(source, options, nameOf)
  const { chart, upgradeTo, namespace = 'default', signal } = options
  const filter = new ManifestFilter(options.exclude ?? [], nameOf)
  const readPlain = async (given: ManifestSource): Promise<Manifest[]> => {
    const parts: Manifest[][] = []
    for (const part of partsOf(given)) if (chartOf(part) === undefined) parts.push(await read(part, { signal, filter }))
    return parts.flat()
  }
  const plain = await readPlain(source)
  const manifests = chart === undefined ? plain : [...plain, ...(await render(chart, options, plain, false))]
  if (upgradeTo === undefined) return { manifests, remarks: filter.remarks() }
  let next = await readPlain(upgradeTo)
  for (const one of chartsIn(upgradeTo)) next = [...next, ...(await render(one, options, [...manifests, ...next], true))]
  const remarks = filter.remarks()
  if (chart === undefined || next.length === 0) return { manifests, remarks, upgradeTo: next }
  // The manifests beside a chart are not part of its release, so an upgrade must not remove them. Nodes stay in any case.
  const keyOf = ({ object: { kind, metadata } }: Manifest): string => `${kind}/${metadata.namespace || namespace}/${metadata.name}`
  const replaced = new Set(next.map(keyOf))
  return { manifests, remarks, upgradeTo: [...plain.filter((one) => one.object.kind !== 'Node' && !replaced.has(keyOf(one))), ...next] }
}

function checkCharts(source: ManifestSource, options: ManifestInputOptions, nameOf: Caller['nameOf']): void {
  const refuse = (option: string, why: string): never => {
    throw new CodedError('InvalidOption', `Cannot use ${nameOf(option)}: ${why}`, { details: { option } })
  }
  const { chart, upgradeTo = [], values = [], kubernetesVersion = defaultKubernetesVersion } = options
  const [misplaced] = chartsIn(source)
  if (misplaced)
    throw new CodedError('InvalidOption', `Cannot read "${misplaced}" as manifests: it is a Helm chart. Use ${nameOf('chart')}`)
  const [next, another] = chartsIn(upgradeTo)
  if (another) refuse('upgradeTo', 'it takes only one chart')
  if (chart === '') refuse('chart', 'it is empty')
  if (values.some((file) => file.split(',').includes('-'))) refuse('values', 'it needs a file, and cannot read standard input')
  if ((chart ?? next) === undefined) {
    for (const option of ['values', 'set', 'release'] as const) if (options[option]?.length) refuse(option, 'it requires a chart')
  } else if (!isKubernetesVersion(kubernetesVersion)) refuse('kubernetesVersion', `it must be one of ${kubernetesVersions.join(', ')}`)
}

const chartsIn = (source: ManifestSource): string[] => partsOf(source).flatMap((part) => chartOf(part) ?? [])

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

async function render(chart: string, options: ManifestInputOptions, others: readonly Manifest[], isUpgrade: boolean): Promise<Manifest[]> {
  const {
    release: name = 'release-name',
    namespace = 'default',
    kubernetesVersion = defaultKubernetesVersion,
    values,
    set,
    signal,
  } = options
  const output = await helmTemplate({
    ...{ chart, name, namespace, values, set, isUpgrade, signal },
    kubeVersion: `v${kubernetesVersion}.0`,
    installed: others.map(({ object }) => object),
    timeoutMs: helmTimeoutMs,
    wording: { timeout: `${helmTimeoutMs / 1_000} s`, instead: 'rendered manifests' },
  })
  const manifests = await readText(output, chart, { origin: `the output of the chart "${chart}"` })
  if (manifests.length === 0) throw new CodedError('InvalidManifest', `The chart "${chart}" renders no Kubernetes object with these values`)
  const probed = await probedVersions(chart)
  return manifests.map(({ object, locate }) => ({
    object,
    helm: probed.has(object.apiVersion) ? 'output' : 'chart',
    locate(field) {
      const location = locate(field)
      // Helm starts a template's path with the chart's name, which need not be its folder.
      const onDisk = join(chart, location.file.replace(/^[^/]+\/(?=(templates|charts|crds)\/)/, ''))
      return { ...location, file: existsSync(onDisk) ? onDisk : location.file, renderedBy: 'helm' }
    },
  }))
}
