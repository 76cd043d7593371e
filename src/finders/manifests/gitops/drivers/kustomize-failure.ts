/** Finds the file and line of an error of kustomize, which names files only in its text and seldom a line. */
import { basename, dirname, posix } from 'node:path'
import { kustomizationNames } from '../../../../cluster/threads/handle/drivers/kustomize.js'
import { type Place, SyncFailure } from '../fields.js'
import type { Repository } from './repository.js'
import type { Staging } from './workspace.js'

const isKustomization = (file: string): boolean => kustomizationNames.includes(basename(file))

export function placeOfFailure(output: string, staging: Staging, repository: Repository, folder: string): Place | undefined {
  const files = [...staging.files.values()].flatMap(({ origin }) => origin ?? [])
  const mentionOf = (file: string): number => output.lastIndexOf(isKustomization(file) ? repository.nameOf(dirname(file)) : basename(file))
  // kustomize wraps the innermost error in those of the kustomizations that lead to it.
  const named = files.filter((file) => mentionOf(file) >= 0).sort((a, b) => mentionOf(b) - mentionOf(a) || b.length - a.length)
  for (const file of named.filter((one) => /\.(ya?ml|json)$/.test(one)))
    try {
      repository.readDocuments(file)
    } catch (error) {
      if (error instanceof SyncFailure) return error.place
    }
  const kustomizations = [...named, ...files].filter(isKustomization)
  // A missing file, or a field that kustomize does not know.
  const words = [...output.matchAll(/(?:lstat|open) ([^\s:]+)|unknown field "(\w+)"/g)].map(([, path, field = '']) =>
    path ? posix.basename(path) : field,
  )
  for (const word of words)
    for (const file of kustomizations) if (repository.readText(file).includes(word)) return repository.placeOf(word, file)
  const file = named[0] ?? kustomizations.find((one) => dirname(one) === folder)
  return file === undefined ? undefined : { file, line: 1 }
}
