/** Supplies the generators of an ApplicationSet with the repository's files and clusters, and with Helm as the engine for Go templates. */
import { basename, join } from 'node:path'
import picomatch from 'picomatch'
import { exactJson } from '../../../../kubernetes/api/codec/exact-json.js'
import { parseYamlDocuments } from '../../../../kubernetes/api/codec/yaml.js'
import { valueAt } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { applicationsOf, type GeneratorSources, requireValidNames } from '../application-set.js'
import { cannotFollow, type Fields, SyncFailure, textsAt } from '../fields.js'
import { dataOf } from '../variables.js'
import type { Content, Follower } from './application.js'
import type { Repository } from './repository.js'
import type { Tools } from './tools.js'
import { Staging } from './workspace.js'

/** Returns the generated Applications as the set's content. Throws 'InvalidManifest' or 'FileUnusable'. */
export async function followApplicationSet(set: Manifest, follower: Follower): Promise<Content> {
  const matching = async (
    url: string,
    revision: string | undefined,
    pattern: string,
    isFolder: boolean,
  ): Promise<[Repository, string[]]> => {
    const { base } = picomatch.scan(pattern)
    const repository = await follower.repositoryAt(url, revision, base)
    // In a pattern for files, Git lets * match a slash too. In one for folders, Go's path.Match() lets not even ** do so.
    const plain = { nobrace: true, noext: true, nonegate: true }
    const matches = isFolder
      ? picomatch(pattern.replace(/\*+/g, '*') || '.', plain)
      : picomatch(pattern.replace(/^\.\//, '') || '.', { ...plain, bash: true })
    const found = [...repository.walk(repository.root, (folder) => !/^(\.|node_modules$)/.test(basename(folder)))]
    return [
      repository,
      found.flatMap((one) => (one.isFolder === isFolder ? repository.nameOf(one.path) : [])).filter((name) => matches(name)),
    ]
  }
  const isStrict = textsAt(set.object, 'spec', 'goTemplateOptions').includes('missingkey=error')
  const sources: GeneratorSources = {
    folders: async (url, revision, pattern) => (await matching(url, revision, pattern, true))[1],
    async files(url, revision, pattern) {
      const [repository, paths] = await matching(url, revision, pattern, false)
      return paths.map((path) => ({ path, text: repository.readText(join(repository.root, path)) }))
    },
    clusters: () => clustersOf(follower),
    execute: (templates, parameters) => execute(isStrict ? templates.map(requiringKeys) : templates, parameters, follower.tools),
  }
  const applications = await applicationsOf(set.object, sources)
  if (applications.length === 0) throw cannotFollow('its generators give no Application')
  requireValidNames(applications)
  const locate: Manifest['locate'] = (field) => set.locate(['spec', 'template', ...field])
  return { manifests: applications.map((object) => ({ object, locate })), namespace: set.object.metadata.namespace ?? 'argocd' }
}

/** Argo CD knows its own cluster, and one for each Secret with this label. */
export function clustersOf({ list }: Follower): Fields[] {
  const own = { name: 'in-cluster', server: 'https://kubernetes.default.svc' }
  const registered = list('Secret')
    .filter((secret) => valueAt(secret, 'metadata', 'labels', 'argocd.argoproj.io/secret-type') === 'cluster')
    .map((secret) => {
      const data = dataOf(secret)
      const { labels, annotations = {}, name } = secret.metadata
      return { name: data.get('name') ?? name, server: data.get('server') ?? '', metadata: { labels, annotations } }
    })
  const all = registered.some(({ server }) => server === own.server) ? registered : [...registered, own]
  return all.map((one) => ({ ...one, project: '', nameNormalized: one.name.toLowerCase().replace(/[^-a-z\d.]/g, '-') }))
}

/** Helm cannot be told to fail for a missing key, so this makes each field, such as `.path.basename`, test for its keys first. */
function requiringKeys(template: string): string {
  const required = (text: string, variable: string | undefined, path: string | undefined): string => {
    if (path === undefined) return text
    const keys = path.split('.').slice(1)
    const ownerOf = (i: number): string => [variable, ...keys.slice(0, i)].join('.') || '.'
    const tests = keys.map((key, i) => `(or (hasKey ${ownerOf(i)} "${key}") (fail "map has no entry for key ${key}"))`)
    return `(and ${tests.join(' ')} ${text})`
  }
  const fieldOrLiteral = /"(?:\\.|[^"\\])*"|`[^`]*`|\/\*.*?\*\/|(?<![\w)$])(\$\w*|)((?:\.[A-Za-z_]\w*)+)/gs
  return template.replace(/\{\{.*?\}\}/gs, (action) => action.replace(fieldOrLiteral, required))
}

/** Executes Argo CD's templates by wrapping them in a temporary Helm chart. Both tools use Go templates with the Sprig functions. */
async function execute(templates: readonly string[], parameters: readonly Fields[], tools: Tools): Promise<string[][]> {
  // Helm lacks Argo CD's `normalize` function, so replace it with a similar pipeline.
  const portable = templates.map((text) => text.replace(/\|\s*normalize\b/g, '| lower | replace "_" "-" | replace "/" "-"'))
  const definitions = portable.map((text, i) => `{{ define "${i}" }}${text}{{ end }}`)
  const calls = templates.map((_, i) => `(include "${i}" .)`).join(' ')
  const rows = `apiVersion: v1\nkind: Rows\nrows:\n{{- range .Values.parameters }}\n- {{ list ${calls} | toJson }}\n{{- end }}\n`
  const staging = new Staging()
    .add('Chart.yaml', { content: 'apiVersion: v2\nname: application-set\nversion: 1.0.0\n' })
    .add('values.yaml', { content: exactJson({ parameters }) })
    .add('templates/_template.tpl', { content: definitions.join('\n') })
    .add('templates/rows.yaml', { content: rows })
  const output = await tools
    .template(tools.release(tools.workspace.write(staging), 'application-set', 'default'))
    .catch((error: unknown) => {
      if (!(error instanceof SyncFailure)) throw error
      const [, lacking] = /function "(slugify|normalize)" not defined/.exec(error.message) ?? []
      throw lacking
        ? cannotFollow(`the check does not model ${lacking} here`)
        : new SyncFailure(error.message, { field: ['spec', 'template'] })
    })
  return valueAt(parseYamlDocuments(output)[0]?.value, 'rows') as string[][]
}
