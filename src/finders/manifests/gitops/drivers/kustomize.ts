/**
 * Builds a copy of a kustomization. Flux lets a kustomization use any file of its repository, but kustomize can only allow either the
 * kustomization's folder or the whole disk. So the copy moves the files from elsewhere in the repository into the kustomization's folder,
 * and kustomize runs with its restriction on.
 */
import { basename, dirname, join, posix, resolve } from 'node:path'
import { codeOf, messageOf } from '../../../../base/errors.js'
import { isRecord, stringsIn } from '../../../../base/records.js'
import { buildKustomization, kustomizationNames } from '../../../../cluster/threads/handle/drivers/kustomize.js'
import { locatedInSources } from '../../../../cluster/threads/handle/drivers/kustomize-sources.js'
import { isRemote } from '../../../../cluster/threads/handle/drivers/kustomize-tree.js'
import { manifestMiBMax, readText } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import type { Assumptions } from '../../input/assumptions.js'
import type { Manifest } from '../../types.js'
import { cannotFollow, type Fields, fieldsAt, listAt, type Place, placedAt, SyncFailure, textAt } from '../fields.js'
import { inflate } from './inflate.js'
import { placeOfFailure } from './kustomize-failure.js'
import { isWithin, type Repository } from './repository.js'
import type { Tools } from './tools.js'
import { Staging } from './workspace.js'

export interface Build {
  readonly repository: Repository
  readonly folder: string
  /** Changes the fields of the folder's kustomization. They are undefined if it has none. */
  readonly edit?: (fields: Fields | undefined) => Fields
  readonly assumed: Assumptions
  /** Set if the builder cannot run Helm. It is the reason that follows "has helmCharts, ". */
  readonly refusesCharts?: string
  /** Called with an option of `kustomize build` that the kustomization needs. It may throw. */
  readonly needsOption?: (option: string) => void
}

export const kustomizationOf = (repository: Repository, folder: string): string | undefined =>
  kustomizationNames.map((name) => join(folder, name)).find((file) => repository.hasFile(file))

/** Throws 'InvalidManifest' or 'FileUnusable'. */
export async function kustomize(build: Build, tools: Tools): Promise<Manifest[]> {
  const copy = new KustomizeCopy(build, tools)
  await copy.addFolder(build.folder, build.edit)
  return buildCopy(copy.staging, build.repository.nameOf(build.folder), tools).catch((error: unknown) => {
    if (!(error instanceof SyncFailure)) throw error
    // kustomize's exit code does not tell a failed download from a mistake.
    if (copy.downloads) throw cannotFollow(error.message)
    throw new SyncFailure(error.message, placeOfFailure(error.message, copy.staging, build.repository, build.folder))
  })
}

/** Builds the kustomization.yaml in `folder` of the staged files. */
export function buildCopy(staging: Staging, folder: string, tools: Tools): Promise<Manifest[]> {
  const { workspace } = tools
  return workspace.once(['kustomize', folder, staging.digest()], async () => {
    const copy = join(workspace.write(staging), folder)
    const output = await tools
      .limitPrograms(() => buildKustomization(folder, manifestMiBMax, tools.signal, copy))
      .catch((error: unknown) => {
        const hasExited = codeOf(error) === 'InvalidManifest' && typeof Object(Object(error).cause).code === 'number'
        throw hasExited ? new SyncFailure(messageOf(error)) : error
      })
    const file = join(copy, 'kustomization.yaml')
    return locatedInSources(file, await readText(output, file, { origin: `the output of "${folder}"`, isSaved: true }))
  })
}

/** The fields whose entries can be folders. All these lists are in lower case, because kustomize ignores the case of field names. */
const folderFields = ['resources', 'bases', 'components']
const pluginFields = ['generators', 'transformers', 'validators']
/** These name files, at any depth of a kustomization or of a built-in plugin's configuration. */
const fileFields = ['path', 'paths', 'files', 'env', 'envs', 'crds', 'configurations', 'patchesstrategicmerge', 'targetfilepath']

class KustomizeCopy {
  readonly staging = new Staging()
  /** Whether kustomize will download a resource. */
  downloads = false
  readonly #build: Build
  readonly #tools: Tools
  readonly #visited = new Set<string>()

  constructor(build: Build, tools: Tools) {
    this.#build = build
    this.#tools = tools
  }

  async addFolder(folder: string, edit?: Build['edit']): Promise<void> {
    const { repository } = this.#build
    // kustomize reports a cycle itself.
    if (this.#visited.size === this.#visited.add(folder).size) return
    const file = kustomizationOf(repository, repository.require(folder))
    if (!file && !edit) throw new SyncFailure(`"${repository.nameOf(folder)}" has no kustomization.yaml`)
    const written = file === undefined ? undefined : fieldsAt(repository.readDocuments(file)[0])
    const { helmCharts: _charts, helmGlobals: _globals, ...given } = edit?.(written) ?? written ?? {}
    const { refusesCharts } = this.#build
    if (file && refusesCharts && listAt(written, 'helmCharts').length > 0)
      throw new SyncFailure(`"${repository.nameOf(file)}" has helmCharts, ${refusesCharts}`, repository.placeOf('helmCharts', file))
    if (listAt(written, 'helmCharts').length > 0) this.#build.needsOption?.('--enable-helm')
    const fields: Fields = {}
    for (const [name, value] of Object.entries(given)) fields[name] = await this.#copyField(folder, name.toLowerCase(), value)
    const charts = await inflate(repository, folder, written ?? {}, this.#tools)
    for (const [i, content] of charts.entries()) {
      this.staging.add(this.#pathOf(folder, `troupe-chart-${i}.yaml`), { content, origin: file, isRewritten: true })
      fields['resources'] = [...listAt(fields, 'resources'), `troupe-chart-${i}.yaml`]
    }
    // kustomize refuses an empty kustomization, but Flux accepts one. Add a harmless field.
    const { apiVersion: _version, kind: _kind, ...settings } = fields
    if (edit && stringsIn(settings).length === 0) fields['namespace'] = 'default'
    const isRewritten = file === undefined || toYaml(fields) !== toYaml(written)
    const content = isRewritten ? toYaml(fields) : repository.read(file)
    this.staging.add(this.#pathOf(folder, 'kustomization.yaml'), { content, origin: file, isRewritten })
  }

  #pathOf(folder: string, name: string): string {
    return posix.join(this.#build.repository.nameOf(folder), name)
  }

  /** Where the folder's kustomization names an entry. Without one, the entry comes from the application's declaration. */
  #placeOf(folder: string, entry: string): Place {
    const { repository } = this.#build
    const file = kustomizationOf(repository, folder)
    return file && repository.readText(file).includes(entry) ? repository.placeOf(entry, file) : { field: ['spec'] }
  }

  /** Copies what the field names, and returns its value for the copy. */
  async #copyField(folder: string, name: string, value: unknown): Promise<unknown> {
    if (!Array.isArray(value) || ![...folderFields, ...pluginFields].includes(name)) return this.#copyFiles(folder, name, value)
    const entries: unknown[] = []
    for (const entry of value) {
      // An entry with several lines is a plugin's configuration.
      if (typeof entry !== 'string' || entry.includes('\n')) entries.push(entry)
      else entries.push(...(await this.#copyEntry(folder, entry, pluginFields.includes(name))))
    }
    return entries
  }

  async #copyEntry(folder: string, entry: string, isPlugin: boolean): Promise<string[]> {
    const { repository, assumed } = this.#build
    const path = resolve(folder, entry)
    if (isRemote(entry) && !repository.has(path)) {
      if (this.#tools.offline) throw cannotFollow(`kustomize would download ${entry}, and the check is offline`)
      this.downloads = true
      return [entry]
    }
    const place = (): Place => this.#placeOf(folder, entry)
    placedAt(place, () => repository.require(path))
    if (repository.hasFolder(path)) {
      if (!kustomizationOf(repository, path)) throw new SyncFailure(`"${repository.nameOf(path)}" has no kustomization.yaml`, place())
      await this.addFolder(path)
      return [posix.relative(`/${repository.nameOf(folder)}`, `/${repository.nameOf(path)}`) || '.']
    }
    const configurations = isPlugin ? repository.readDocuments(path) : []
    if (configurations.some((one) => textAt(one, 'apiVersion')?.startsWith('viaduct.ai/'))) {
      assumed.assume('encrypted-value', 'The Secrets of these KSOPS generators are made elsewhere', repository.nameOf(path))
      return []
    }
    if (configurations.some((one) => textAt(one, 'apiVersion') !== 'builtin'))
      throw cannotFollow(`"${repository.nameOf(path)}" needs a plugin of kustomize, and a check runs none`)
    this.#copyFiles(folder, '', configurations)
    return [this.#copyFile(folder, entry)]
  }

  #copyFiles(folder: string, name: string, value: unknown): unknown {
    if (Array.isArray(value)) return value.map((one) => this.#copyFiles(folder, name, one))
    if (isRecord(value))
      return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, this.#copyFiles(folder, key.toLowerCase(), one)]))
    if (typeof value !== 'string' || !fileFields.includes(name)) return value
    if (isRemote(value) && this.#tools.offline) throw cannotFollow(`kustomize would download ${value}, and the check is offline`)
    this.downloads ||= isRemote(value)
    // A generator's file can be given as KEY=PATH.
    const [key = '', entry = value] = name === 'files' ? (/^([^=]*=)(.*)$/s.exec(value)?.slice(1) ?? []) : []
    // Fields with these names can also hold other things, such as a field path or a label, so leave a value alone if no such file exists.
    // kustomize reports a file that is really missing.
    return this.#build.repository.hasFile(resolve(folder, entry)) ? key + this.#copyFile(folder, entry) : value
  }

  /** Copies a file into the kustomization's folder, and returns the path by which the copied kustomization must refer to it. */
  #copyFile(folder: string, entry: string): string {
    const { repository } = this.#build
    const path = resolve(folder, entry)
    if (!isWithin(folder, path)) this.#build.needsOption?.('LoadRestrictionsNone')
    const inside = isWithin(folder, path)
      ? posix.relative(`/${repository.nameOf(folder)}`, `/${repository.nameOf(path)}`)
      : posix.join('troupe-outside', repository.nameOf(dirname(path)), basename(path))
    this.staging.add(this.#pathOf(folder, inside), { content: repository.read(path), origin: path })
    return inside === posix.normalize(entry) ? entry : inside
  }
}
