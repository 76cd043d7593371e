/** Follows the local references of a kustomization. Nothing here fails on an invalid kustomization, because kustomize will report that. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isRecord, stringsIn } from '../../../../base/records.js'
import { parseYamlDocuments } from '../../../../kubernetes/api/codec/yaml.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import { kustomizationNames } from './kustomize.js'

type Fields = Readonly<Record<string, unknown>>

/** A kustomization and the files that it refers to, directly or not. All paths but `file` are absolute. */
export interface KustomizeTree {
  readonly file: string
  readonly isComponent: boolean
  /** This kustomization and those that it includes, by file. */
  readonly kustomizations: ReadonlyMap<string, Fields>
  /** Every other file that it needs. */
  readonly uses: ReadonlySet<string>
  /** The files in `uses` that it includes as resources or bases, and not through a component. */
  readonly resources: ReadonlySet<string>
}

const resourceFields = ['resources', 'bases']
export const folderFields = [...resourceFields, 'components', 'generators', 'transformers', 'validators']

export function treeOf(file: string): KustomizeTree {
  const root = resolve(file)
  const kustomizations = new Map([[root, fieldsIn(root)]])
  const uses = new Set<string>()
  const resources = new Set<string>()
  // The loop also visits the entries that it adds.
  for (const [parent, fields] of kustomizations)
    for (const [field, entry] of Object.entries(fields).flatMap(([key, value]) => stringsIn(value).map((one) => [key, one] as const))) {
      // A generator's file can be given as KEY=PATH.
      const path = resolve(dirname(parent), field.endsWith('Generator') ? entry.replace(/^[^=]*=/, '') : entry)
      const nested = folderFields.includes(field) ? kustomizationIn(path) : undefined
      if (!nested && !(existsSync(path) && statSync(path).isFile())) continue
      uses.add(nested ?? path)
      if (resourceFields.includes(field) && (parent === root || resources.has(parent))) resources.add(nested ?? path)
      if (nested && !kustomizations.has(nested)) kustomizations.set(nested, fieldsIn(nested))
    }
  return { file, isComponent: kustomizations.get(root)?.['kind'] === 'Component', kustomizations, uses, resources }
}

export const hasCharts = ({ kustomizations }: KustomizeTree): boolean =>
  [...kustomizations.values()].some((fields) => stringsIn(fields['helmCharts']).length > 0)

/** Whether kustomize would download this entry, unless it is also a local path. */
export const isRemote = (entry: string): boolean => /^((git::)?(https?|ssh):\/\/|[\w.-]+@[\w.-]+[:/]|github\.com[:/])\S+$/i.test(entry)

export const remoteEntriesOf = ({ kustomizations }: KustomizeTree): string[] =>
  [...kustomizations.values()].flatMap((fields) =>
    stringsIn([...folderFields, 'patches', 'crds', 'openapi'].map((field) => fields[field])).filter(isRemote),
  )

/**
 * Returns the texts of the resource files whose objects are certain to be in kustomize's output. Returns none if a patch, an annotation or
 * a transformer may drop an object.
 */
export function keptResources({ file, uses, resources, kustomizations }: KustomizeTree, maxMiB: number): string[] {
  const files = orNone(() =>
    [file, ...uses].map((path) => ({ path, text: readTextFile(path, { maxMiB, regularOnly: true, allowsInvalid: true }) })),
  )
  const hasTransformers = [...kustomizations.values()].some((fields) => fields['transformers'])
  const mayDrop = hasTransformers || files.some(({ text }) => text.includes('$patch') || text.includes('local-config'))
  return mayDrop ? [] : files.filter(({ path }) => resources.has(path)).map(({ text }) => text)
}

export const kustomizationIn = (folder: string): string | undefined => kustomizationNames.map((name) => join(folder, name)).find(existsSync)

/** The fields of a file's first document. */
export function fieldsIn(file: string): Fields {
  const [document] = orNone(() => parseYamlDocuments(readTextFile(file, { regularOnly: true, allowsInvalid: true })))
  return isRecord(document?.value) ? document.value : {}
}

/** Returns an empty list if `read` throws. That is expected, because an entry can be a URL or a patch, and not a readable YAML file. */
export function orNone<T>(read: () => T[]): T[] {
  try {
    return read()
  } catch {
    return []
  }
}
