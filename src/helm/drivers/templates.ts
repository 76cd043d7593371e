/** Reads Helm's output, and finds the template of each object in it. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { type HelmRelease, helmTemplate } from '../../cluster/handle/drivers/helm.js'
import { readText } from '../../cluster/handle/drivers/manifests.js'
import type { Manifest } from '../../sim/manifests/types.js'

/** Helm starts a template's path with the chart's name, which need not be its folder. */
export function templateFile(chart: string, template: string): string {
  const onDisk = join(chart, template.replace(/^[^/]+\/(?=(templates|charts|crds)\/)/, ''))
  return existsSync(onDisk) ? onDisk : template
}

export async function readOutput(chart: string, output: string): Promise<Manifest[]> {
  const manifests = await readText(output, chart, { origin: `the output of the chart "${chart}"` })
  return manifests.map((manifest) => ({
    ...manifest,
    helm: 'output',
    locate(field) {
      const location = manifest.locate(field)
      return { ...location, file: templateFile(chart, location.file), renderedBy: 'helm' }
    },
  }))
}

/** The objects of `helm template`. Throws 'InvalidManifest'. */
export const renderChart = async (release: HelmRelease): Promise<Manifest[]> => readOutput(release.chart, await helmTemplate(release))

export const emptyChart = (chart: string): CodedError =>
  new CodedError('InvalidManifest', `The chart "${chart}" renders no Kubernetes object with these values`)
