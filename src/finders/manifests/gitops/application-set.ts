/** Generates the Applications of an Argo CD ApplicationSet. */

import { getOwn, isRecord } from '../../../base/records.js'
import { parseYamlDocuments } from '../../../kubernetes/api/codec/yaml.js'
import { matchesLabels } from '../../../kubernetes/api/meta/labels.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { mergePatch } from '../../../kubernetes/api/patch/merge-patch.js'
import { queryOf } from '../../../kubernetes/api/scheduling/pod-info.js'
import { isDns1123Subdomain } from '../../../kubernetes/api/validation/names.js'
import { valueAt } from '../objects.js'
import { cannotFollow, type Fields, fieldsAt, listAt, mapStrings, SyncFailure, textAt } from './fields.js'

/** The data and services that the generators need. Paths are relative to the root of a repository, and have forward slashes. */
export interface GeneratorSources {
  folders(url: string, revision: string | undefined, pattern: string): Promise<string[]>
  files(url: string, revision: string | undefined, pattern: string): Promise<{ readonly path: string; readonly text: string }[]>
  /** The parameters of the clusters that Argo CD knows, each with `metadata.labels`. */
  clusters(): Fields[]
  /** Executes Go templates. The result has a row for each set of parameters, with a column for each template. */
  execute(templates: readonly string[], parameters: readonly Fields[]): Promise<string[][]>
}

interface Context {
  readonly sources: GeneratorSources
  readonly isGoTemplate: boolean
}

export const applicationsMax = 1_000

/** Returns the set's Applications. Throws 'InvalidManifest' for a generator that needs data from outside the repository. */
export async function applicationsOf(set: KubeObject, sources: GeneratorSources): Promise<KubeObject[]> {
  const context = { sources, isGoTemplate: valueAt(set, 'spec', 'goTemplate') === true }
  const applications: KubeObject[] = []
  for (const generator of listAt(set, 'spec', 'generators')) {
    const own = Object.values(fieldsAt(generator)).find((one) => isRecord(valueAt(one, 'template')))
    const template = mergePatch(fieldsAt(set, 'spec', 'template'), fieldsAt(own, 'template'))
    const given = { template, patch: textAt(set, 'spec', 'templatePatch') ?? '' }
    for (const one of await rendered(given, await parametersOf(generator, context), context)) {
      const fields = fieldsAt(mergePatch(one.template, parseYamlDocuments(one.patch)[0]?.value ?? {}))
      const metadata = {
        ...fieldsAt(fields, 'metadata'),
        name: textAt(fields, 'metadata', 'name') ?? '',
        namespace: set.metadata.namespace,
      }
      applications.push({ ...fields, apiVersion: set.apiVersion, kind: 'Application', metadata } as KubeObject)
    }
  }
  return applications
}

/** Throws a SyncFailure. */
export function requireValidNames(applications: readonly KubeObject[]): void {
  const names = applications.map(({ metadata }) => metadata.name)
  const invalid = names.find((name, i) => names.indexOf(name) < i || isDns1123Subdomain(name).length > 0)
  if (invalid === undefined) return
  const problem =
    isDns1123Subdomain(invalid).length > 0 ? `an Application with the invalid name "${invalid}"` : `two Applications named ${invalid}`
  throw new SyncFailure(`it generates ${problem}`, { field: ['spec', 'template', 'metadata', 'name'] })
}

async function parametersOf(generator: unknown, context: Context): Promise<Fields[]> {
  const type = Object.keys(fieldsAt(generator)).find((key) => key !== 'selector') ?? ''
  const generate = getOwn(generators, type)
  if (!generate) throw cannotFollow(`its ${type} generator is not supported. Troupe follows ${Object.keys(generators).join(', ')}`)
  const settings = fieldsAt(generator, type)
  const generated = await generate(settings, context)
  if (generated.length > applicationsMax) throw cannotFollow(`it generates more than ${applicationsMax} applications`)
  const values = settings['values'] ? await rendered({ values: settings['values'] }, generated, context) : []
  const selector = valueAt(generator, 'selector')
  return generated
    .map((one, i) => ({ ...one, ...values[i] }))
    .filter((one) => !selector || matchesLabels(queryOf(selector), flattened(one)))
}

const generators: Readonly<Record<string, (settings: Fields, context: Context) => Promise<Fields[]>>> = {
  async list(settings, { isGoTemplate }) {
    const values = listAt(settings, 'elements').flatMap((one) =>
      Object.values({ ...fieldsAt(one), values: '', ...fieldsAt(one, 'values') }),
    )
    if (!isGoTemplate && values.some((value) => typeof value !== 'string'))
      throw new SyncFailure('without goTemplate, the values of its list must be strings', { field: ['spec', 'generators'] })
    const fromYaml = parseYamlDocuments(textAt(settings, 'elementsYaml') ?? '')[0]?.value
    return [...listAt(settings, 'elements'), ...listAt(fromYaml)].filter(isRecord)
  },
  git: fromGit,
  async clusters(settings, { sources }) {
    const query = queryOf(fieldsAt(settings, 'selector'))
    const selected = sources.clusters().filter((one) => matchesLabels(query, flattened(fieldsAt(one, 'metadata', 'labels'))))
    if (selected.length === 0) throw cannotFollow('the repository has no Secret of a cluster that its clusters generator selects')
    return selected
  },
  async matrix(settings, context) {
    const [first, second, third] = listAt(settings, 'generators')
    if (!second || third) throw new SyncFailure('its matrix needs exactly two generators', { field: ['spec', 'generators'] })
    const product: Fields[] = []
    for (const left of await parametersOf(first, context)) {
      // The second generator can use the parameters of the first. Its `values` are rendered later, with its own parameters too.
      const [type = '', fields] = Object.entries(fieldsAt(second)).find(([key]) => key !== 'selector') ?? []
      const { values, template: _, ...rest } = fieldsAt(fields)
      const [filled] = await rendered(rest, [left], context)
      const rights = (await parametersOf({ ...fieldsAt(second), [type]: filled }, context)).map((right) =>
        fieldsAt(mergePatch(right, left)),
      )
      const added = values ? await rendered({ values }, rights, context) : []
      product.push(...rights.map((one, i) => fieldsAt(mergePatch(added[i] ?? {}, one))))
      if (product.length > applicationsMax) break
    }
    return product
  },
}

async function fromGit(settings: Fields, context: Context): Promise<Fields[]> {
  const url = textAt(settings, 'repoURL') ?? ''
  const revision = textAt(settings, 'revision')
  const { sources } = context
  const select = async <T>(field: string, find: (pattern: string) => Promise<T[]>, pathOf: (one: T) => string): Promise<T[]> => {
    const included = new Map<string, T>()
    const excluded = new Map<string, T>()
    for (const rule of listAt(settings, field))
      for (const one of await find(textAt(rule, 'path') ?? '')) (valueAt(rule, 'exclude') ? excluded : included).set(pathOf(one), one)
    return [...included].flatMap(([path, one]) => (excluded.has(path) ? [] : [one]))
  }
  const prefix = textAt(settings, 'pathParamPrefix')
  const located = (folder: string, file?: string): Fields => {
    const fields = pathParameters(folder, file, context)
    return prefix ? { [prefix]: fields } : fields
  }
  const folders = await select('directories', (pattern) => sources.folders(url, revision, pattern), String)
  const files = await select(
    'files',
    (pattern) => sources.files(url, revision, pattern),
    ({ path }) => path,
  )
  return [
    ...folders.map((folder) => located(folder)),
    ...files.flatMap(({ path, text }) =>
      [parseYamlDocuments(text)[0]?.value ?? {}]
        .flat()
        .map((content) => ({ ...fieldsAt(content), ...located(path.split('/').slice(0, -1).join('/') || '.', path.split('/').at(-1)) })),
    ),
  ]
}

const normalized = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[^-a-z\d.]/g, '-')
    .replace(/^[-.]+|[-.]+$/g, '')

function pathParameters(path: string, filename: string | undefined, { isGoTemplate }: Context): Fields {
  const segments = path.split('/')
  const basename = segments.at(-1) ?? ''
  const names = {
    basename,
    basenameNormalized: normalized(basename),
    ...(filename && { filename, filenameNormalized: normalized(filename) }),
  }
  if (isGoTemplate) return { path: { path, segments, ...names } }
  return { path, ...flattened({ path: names }), ...Object.fromEntries(segments.map((one, i) => [`path[${i}]`, one])) }
}

/** Turns `{a: {b: 1}}` into `{'a.b': '1'}`. */
function flattened(value: unknown, prefix = ''): Record<string, string> {
  const entries = Object.entries(value ?? {}).flatMap(([key, one]) =>
    typeof one === 'object' ? Object.entries(flattened(one, `${prefix}${key}.`)) : [[`${prefix}${key}`, String(one)]],
  )
  return Object.fromEntries(entries)
}

/** A copy of the template for each set of parameters. */
async function rendered<T>(template: T, parameters: readonly Fields[], { sources, isGoTemplate }: Context): Promise<T[]> {
  if (!isGoTemplate)
    return parameters.map((one) => {
      const values = flattened(one)
      return mapStrings(template, (text) =>
        text.replace(/\{\{([^{}]*)\}\}/g, (tag, name: string) => getOwn(values, name.trim()) ?? tag),
      ) as T
    })
  const texts: string[] = []
  mapStrings(template, (text) => {
    if (text.includes('{{') && !texts.includes(text)) texts.push(text)
    return text
  })
  const rows = texts.length > 0 && parameters.length > 0 ? await sources.execute(texts, parameters) : []
  return parameters.map((_, i) => mapStrings(template, (text) => rows[i]?.[texts.indexOf(text)] ?? text) as T)
}
