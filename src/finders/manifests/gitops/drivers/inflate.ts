/** Renders the `helmCharts` of a kustomization. kustomize's own inflation writes into the repository, and most versions refuse Helm 4. */
import { join, resolve } from 'node:path'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import { valueAt } from '../../objects.js'
import { cannotFollow, type Fields, fieldsAt, listAt, textAt, textsAt } from '../fields.js'
import { chartIn, remoteChart } from './charts.js'
import type { Repository } from './repository.js'
import type { Tools } from './tools.js'

/** Returns the rendered YAML of each chart. */
export function inflate(repository: Repository, folder: string, kustomization: Fields, tools: Tools): Promise<string[]> {
  const home = resolve(folder, textAt(kustomization, 'helmGlobals', 'chartHome') ?? 'charts')
  const render = async (chart: unknown): Promise<string> => {
    const [name = '', url, version] = ['name', 'repo', 'version'].map((field) => textAt(chart, field))
    const local = url && version ? join(home, `${name}-${version}`, name) : join(home, name)
    const source =
      url && !repository.hasFolder(local) ? remoteChart({ repository: url, name, version }, tools) : chartIn(repository, local, tools)
    const copyOf = (file: string): string => {
      if (/^https?:/.test(file)) throw cannotFollow(`the values file ${file} is not in the repository`)
      return tools.workspace.writeValues(repository.readText(resolve(folder, file)))
    }
    const base = [textAt(chart, 'valuesFile') ?? []].flat().map(copyOf)
    const inline = tools.workspace.writeValues(toYaml(fieldsAt(chart, 'valuesInline')))
    const merged = { merge: [inline, ...base], replace: [inline] }[textAt(chart, 'valuesMerge') as string] ?? [...base, inline]
    const namespace = textAt(chart, 'namespace') ?? textAt(kustomization, 'namespace') ?? 'default'
    const release = tools.release(await source.load(), textAt(chart, 'releaseName') ?? 'release-name', namespace)
    const output = await tools.template({
      ...release,
      values: [...merged, ...textsAt(chart, 'additionalValuesFiles').map(copyOf)],
      apiVersions: [...(release.apiVersions ?? []), ...textsAt(chart, 'apiVersions')],
      skipCrds: valueAt(chart, 'includeCRDs') !== true,
    })
    return valueAt(chart, 'skipHooks') === true ? withoutHooks(output) : output
  }
  return Promise.all(listAt(kustomization, 'helmCharts').map(render))
}

/** The documents of Helm's output. */
export const documentsOf = (output: string): string[] => output.split(/(?<=\n)(?=---\s*\n)/)

export const isHookDocument = (document: string): boolean => /^\s+["']?helm\.sh\/hook["']?\s*:/m.test(document)

const withoutHooks = (output: string): string =>
  documentsOf(output)
    .filter((document) => !isHookDocument(document))
    .join('')
