/** Renders the chart of an Argo CD Application. */
import { basename, join, resolve } from 'node:path'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import { readOutput } from '../../helm/drivers/templates.js'
import { valueAt } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { cannotFollow, fieldsAt, listAt, placedAt, SyncFailure, textAt, textsAt } from '../fields.js'
import type { Chart, Follower } from './application.js'
import { expanded, hasSeveralSources, repositoryOf, type Source, sourcesOf } from './argo-source.js'
import { chartIn, remoteChart } from './charts.js'
import { Repository } from './repository.js'
import { digestOf } from './workspace.js'

/**
 * Parses Helm's output, and drops each manifest's `helm` mark. The mark excuses removed API versions in charts that were rendered without
 * knowing the cluster's versions, and here Helm knew them.
 */
const read = async (output: string, chart: string): Promise<Manifest[]> =>
  (await readOutput(chart, output)).map(({ helm: _, ...one }) => one)

export async function rendered(chart: Chart, { tools }: Follower): Promise<Manifest[]> {
  const release = await chart.release()
  const output = await tools.template(release)
  return tools.workspace.once(['read', release.chart, output], () => read(output, release.chart))
}

export async function chartOf(source: Source, follower: Follower): Promise<Chart & { readonly namesRepository: boolean }> {
  const { application, fields, namespace, local } = source
  const { tools } = follower
  const options = fieldsAt(fields, 'helm')
  const url = textAt(fields, 'repoURL') ?? ''
  // Argo CD writes the address of an OCI registry without a scheme.
  const remote = { repository: url.includes('://') ? url : `oci://${url}`, name: textAt(fields, 'chart') }
  const version = textAt(fields, 'targetRevision')?.replace(/^HEAD$/, '*')
  const chart = local ? chartIn(local.repository, local.folder, tools) : remoteChart({ ...remote, version }, tools)
  const files = await Promise.all([...new Set(textsAt(options, 'valueFiles'))].map((file) => valueFile(file, source, follower)))
  const inline = options['valuesObject'] ? toYaml(options['valuesObject']) : (textAt(options, 'values') ?? '')
  const parameters = listAt(options, 'parameters')
  const pairs = (isString: boolean): string[] =>
    parameters
      .filter((one) => (valueAt(one, 'forceString') === true) === isString)
      .map((one) => `${textAt(one, 'name')}=${withEscapedCommas(expanded(String(valueAt(one, 'value') ?? ''), source))}`)
  const fileParameters = listAt(options, 'fileParameters')
  const parameterFiles = await Promise.all(fileParameters.map((one) => valueFile(textAt(one, 'path') ?? '', source, follower)))
  const name = textAt(options, 'releaseName') ?? application.metadata.name
  const kubeVersion = textAt(options, 'kubeVersion')
  const settings = {
    set: pairs(false),
    setString: pairs(true),
    skipSchemaValidation: options['skipSchemaValidation'] === true,
    skipCrds: options['skipCrds'] === true,
    ...(kubeVersion && { kubeVersion }),
  }
  return {
    name: remote.name ?? basename(local?.folder ?? url),
    digest: digestOf([chart.digest, name, namespace, files, inline, fileParameters, parameterFiles, settings, options['namespace']]),
    namesRepository: [...files, inline].some((text) => typeof text === 'string' && text.includes('repoURL')),
    read,
    async release() {
      const release = tools.release(await chart.load(), name, textAt(options, 'namespace') ?? namespace)
      const copy = new Repository(release.chart)
      const textOf = (one: ValuesFile): string => (typeof one === 'string' ? one : valuesIn(copy, resolve(copy.root, one.inChart), source))
      const ofFiles = parameterFiles.map((file, i) => `${textAt(fileParameters[i], 'name')}=${textOf(file).replace(/[\\,{]/g, '\\$&')}`)
      const values = [...files.map(textOf), inline].map((text) => tools.workspace.writeValues(text))
      return { ...release, ...settings, setString: [...settings.setString, ...ofFiles], values }
    },
  }
}

/** A value in braces is a list for Helm's --set, and keeps its commas. */
const withEscapedCommas = (value: string): string => (/^\{.*\}$/s.test(value) ? value : value.replace(/(?<!\\),/g, '\\,'))

function valuesIn(repository: Repository, path: string, { fields, field }: Source): string {
  if (valueAt(fields, 'helm', 'ignoreMissingValueFiles') === true && !repository.has(path)) return ''
  return placedAt(
    () => ({ field: [...field, 'helm'] }),
    () => repository.readText(path),
  )
}

/** A file's text, or its path if it is part of a chart that has not been downloaded yet. */
type ValuesFile = string | { readonly inChart: string }

async function valueFile(given: string, source: Source, follower: Follower): Promise<ValuesFile> {
  const [, ref, rest = ''] = /^\$([^/]+)\/(.*)$/.exec(given) ?? []
  const other = sourcesOf(source.application).find((one) => ref !== undefined && one['ref'] === ref)
  if (!other && given.startsWith('$') && hasSeveralSources(source.application))
    throw new SyncFailure(`none of its sources has the ref that ${given} names`, { field: [...source.field, 'helm'] })
  const file = expanded(other ? rest : given, source)
  if (/^[\w+-]+:\/\//.test(file)) throw cannotFollow(`its values file ${file} is not in a repository`)
  if (/[*?[]/.test(file)) throw cannotFollow(`the check does not model the pattern ${file} in its valueFiles`)
  if (other) {
    const repository = await repositoryOf(other, file, follower)
    return valuesIn(repository, join(repository.root, file), source)
  }
  if (!source.local) return { inChart: `./${file}` }
  const { repository, folder } = source.local
  return valuesIn(repository, join(file.startsWith('/') ? repository.root : folder, file), source)
}
