/** KSOPS is a kustomize plugin that decrypts Secrets. It needs the keys, so a check builds a copy of the kustomization without it. */
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, parse, relative, resolve } from 'node:path'
import { stringsIn } from '../../../../base/records.js'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import type { FileFilter } from './file-filter.js'
import { fieldsIn, type KustomizeTree } from './kustomize-tree.js'

/** Calls `build` with the kustomization's folder or, if it has KSOPS generators, with a temporary copy that lacks them. */
export async function withoutKsops<T>(tree: KustomizeTree, filter: FileFilter, build: (folder: string) => Promise<T>): Promise<T> {
  const folder = dirname(tree.file)
  const edited = new Map<string, string>()
  for (const [file, fields] of tree.kustomizations) {
    const generators = stringsIn(fields['generators'])
    const dropped = generators.filter((entry) => /^viaduct\.ai\//.test(String(fieldsIn(join(dirname(file), entry))['apiVersion'])))
    for (const entry of dropped) filter.skip(join(folder, relative(folder, dirname(file)), entry), 'ksops')
    if (dropped.length > 0) edited.set(file, toYaml({ ...fields, generators: generators.filter((entry) => !dropped.includes(entry)) }))
  }
  if (edited.size === 0) return build(folder)
  const temporary = await mkdtemp(join(tmpdir(), 'troupe-kustomize-'))
  const copyOf = (path: string): string => join(temporary, path.slice(parse(path).root.length))
  try {
    for (const file of [resolve(tree.file), ...tree.uses]) {
      await mkdir(dirname(copyOf(file)), { recursive: true })
      const text = edited.get(file)
      await (text === undefined ? copyFile(file, copyOf(file)) : writeFile(copyOf(file), text))
    }
    return await build(copyOf(resolve(folder)))
  } finally {
    await rm(temporary, { recursive: true, force: true })
  }
}
