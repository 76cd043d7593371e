/**
 * Finds objects in the unbuilt YAML files of a whole repository. A check of one folder uses this to find sources that other folders define.
 */
import { basename } from 'node:path'
import { orNone } from '../../../../cluster/threads/handle/drivers/kustomize-tree.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { parseManifestText } from '../../../../kubernetes/client/manifest-text.js'
import { normalizedUrl } from './git.js'
import { isWithin, Repository } from './repository.js'

/** Limits the search, because without Git the root can be a whole home directory. Objects beyond the limit count as missing. */
const foldersMax = 5_000

export class WrittenObjects {
  readonly #root: string
  readonly #parsed = new Map<string, KubeObject[]>()
  #addresses: Set<string> | undefined
  #files: readonly { readonly path: string; readonly text: string }[] | undefined

  constructor(root: string) {
    this.#root = root
  }

  /** The addresses of the repositories that Flux and Argo CD objects name, as normalizedUrl() writes them. */
  addresses(): ReadonlySet<string> {
    this.#addresses ??= new Set(
      this.#allFiles()
        .flatMap(({ text }) => text.match(/(?<=\b(url|repoURL): *["']?)[^\s"',}]+/g) ?? [])
        .map(normalizedUrl),
    )
    return this.#addresses
  }

  /** Every YAML file. */
  #allFiles(): readonly { readonly path: string; readonly text: string }[] {
    const repository = new Repository(this.#root)
    let folders = 0
    const enters = (folder: string): boolean => !/^(\.|node_modules$)/.test(basename(folder)) && ++folders <= foldersMax
    this.#files ??= orNone(() => [...repository.walk(this.#root, enters)])
      .filter(({ path, isFolder }) => !isFolder && /\.ya?ml$/.test(path))
      .flatMap(({ path }) => orNone(() => [{ path, text: repository.readText(path) }]))
    return this.#files
  }

  /** Whether one file has all the texts, outside its comments. */
  mentions(texts: readonly string[]): boolean {
    const hasAll = (text: string): boolean => texts.every((one) => text.includes(one))
    return this.#allFiles().some(({ text }) => hasAll(text) && hasAll(text.replace(/(^|\s)#.*/g, '')))
  }

  /** Returns the matching objects. An object without a namespace matches too, because a kustomization may give it one. */
  find(kind: string, namespace: string, name: string): KubeObject[] {
    return this.list(kind, name).filter(({ metadata }) => metadata.name === name && (metadata.namespace ?? namespace) === namespace)
  }

  /** The objects of one kind, in the files that have `word` and are outside the folders `without`. */
  list(kind: string, word = '', without: readonly string[] = []): KubeObject[] {
    const kindLine = new RegExp(`^kind: *["']?${kind.replace(/\W/g, '')}\\b`, 'm')
    return this.#allFiles()
      .filter(({ path, text }) => text.includes(word) && kindLine.test(text) && !without.some((folder) => isWithin(folder, path)))
      .flatMap(({ text }) => {
        if (!this.#parsed.has(text))
          this.#parsed.set(
            text,
            orNone(() => parseManifestText(text, '').map(({ object }) => object)),
          )
        return this.#parsed.get(text) ?? []
      })
      .filter((one) => one.kind === kind)
  }
}
