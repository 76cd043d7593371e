/** Reads Helm's output, and finds the template of each object in it. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '../../../../base/errors.js'
import { type HelmRelease, helmTemplate } from '../../../../cluster/threads/handle/drivers/helm.js'
import { readText } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { OversizedManifestError } from '../../../../kubernetes/client/manifest-objects.js'
import { ObjectCounter } from '../../../../kubernetes/client/object-counter.js'
import { type ClusterChoice, readApiChoice } from '../../served-apis.js'
import type { Manifest } from '../../types.js'
import { sourceInChart } from './chart-sources.js'

/**
 * Returns the file of a template that Helm's output names, or `template` unchanged if there is no such file. Helm starts the path with the
 * chart's name, which can differ from the name of the chart's folder.
 */
export function templateFile(chart: string, template: string): string {
  const onDisk = join(chart, template.replace(/^[^/]+\/(?=(templates|charts|crds)\/)/, ''))
  return existsSync(onDisk) ? onDisk : template
}

/** Whether the object is a CRD in the crds/ folder of a chart, which Helm neither renders nor upgrades. */
export const isFromCrdsFolder = ({ object, locate }: Manifest): boolean =>
  object.kind === 'CustomResourceDefinition' && /(?<![/\\]templates[/\\].*)[/\\]crds[/\\]/.test(locate([]).file)

const parse = (chart: string, text: string, counter?: ObjectCounter): Promise<Manifest[]> =>
  readText(text, chart, { origin: `the output of the chart "${chart}"`, counter })

/**
 * Returns a copy of the manifest whose locate() points into the chart's templates. `text` is the part of Helm's output that the manifest
 * was parsed from, and `linesBefore` is the number of output lines before that part.
 */
function inChart(chart: string, manifest: Manifest, text: string, linesBefore = 0): Manifest {
  return {
    object: { ...manifest.object },
    helm: 'output',
    duplicateKeys: manifest.duplicateKeys,
    locate(field) {
      const { file, line = 1, renderedBy } = manifest.locate(field)
      const shown = templateFile(chart, renderedBy ? file : chart)
      const { sourceFile = shown, ...source } = renderedBy ? sourceInChart(chart, file, text, line) : {}
      return { file: shown, line: linesBefore + line, renderedBy: 'helm', ...(sourceFile !== shown && { sourceFile }), ...source }
    },
  }
}

export const readOutput = async (chart: string, output: string, counter?: ObjectCounter): Promise<Manifest[]> =>
  (await parse(chart, output, counter)).map((manifest) => inChart(chart, manifest, output))

function mayHaveAlias(text: string): boolean {
  const marked = new Set(text.match(/[&*][^\s,:[\]{}]+/g))
  return [...marked].some((word) => word.startsWith('&') && marked.has(`*${word.slice(1)}`))
}

/**
 * Returns a version of readOutput() that caches each parsed YAML document. Most documents are the same in the output of `helm template`, in
 * the stored release, and after an upgrade.
 */
export function createOutputReader(): typeof readOutput {
  const parsed = new Map<string, Promise<Manifest[]>>()
  async function readParts(chart: string, output: string, counter: ObjectCounter | undefined): Promise<Manifest[]> {
    const manifests: Manifest[] = []
    let linesBefore = 0
    for (const part of output.split(/(?<=\n)(?=---\n# Source: )/)) {
      const parsing = parsed.get(part) ?? parse(chart, part)
      parsed.set(part, parsing)
      const found = await parsing
      counter?.add(found.map(({ object }) => object))
      for (const manifest of found) manifests.push(inChart(chart, manifest, part, linesBefore))
      linesBefore += part.match(/\r\n?|\n/g)?.length ?? 0
    }
    return manifests
  }
  // The limit on expanded YAML aliases applies to the whole output, and an error must give its line in the whole output. So the output is
  // parsed in one piece if it may have an alias, or if a part fails to parse.
  return async (chart, output, counter) => {
    if (mayHaveAlias(output)) return readOutput(chart, output, counter)
    try {
      return await readParts(chart, output, counter?.copy())
    } catch (error) {
      if (error instanceof OversizedManifestError) throw error
      return readOutput(chart, output, counter)
    }
  }
}

/** Reads the output of `helm template`, and checks it against the release's limits. Throws 'InvalidManifest'. */
export async function readRendered({ chart, limits }: HelmRelease, output: string, read: typeof readOutput): Promise<Manifest[]> {
  const manifests = await read(chart, output, limits && new ObjectCounter(limits.checkCount))
  limits?.checkObjects(manifests.map(({ object }) => object))
  return manifests
}

/** Runs `helm template`, and returns the objects that it prints. Throws 'InvalidManifest'. */
export async function renderChart(release: HelmRelease): Promise<Manifest[]> {
  return readRendered(release, await helmTemplate(release), readOutput)
}

export const emptyChart = (chart: string): CodedError =>
  new CodedError('InvalidManifest', `The chart "${chart}" renders no Kubernetes object with these values`)

const helmTimeoutMs = 120_000

/** Returns the Helm settings that all releases in a manifest check share. */
export const helmSettings = (
  kubernetesVersion: string,
  kubeApiServer?: ClusterChoice['kubeApiServer'],
): Pick<HelmRelease, 'kubeVersion' | 'apis' | 'timeoutMs' | 'wording'> => ({
  kubeVersion: `v${kubernetesVersion}.0`,
  apis: readApiChoice({ kubernetesVersion, kubeApiServer }).served,
  timeoutMs: helmTimeoutMs,
  wording: { timeout: `${helmTimeoutMs / 1_000} s`, instead: 'rendered manifests' },
})
