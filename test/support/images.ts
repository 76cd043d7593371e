/** OCI archives of the test images, built once and cached in the temporary directory. */
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildImage, digestOf, ociArchiveOf } from './image-builder.js'
import { baseLayer, recipes } from './image-recipes.js'

export type TestImage = keyof typeof recipes

/** A reason for tap's `skip` when one of these programs is missing. The values are their Debian packages. */
export function missingPrograms(packages: Record<string, string>): string | false {
  const missing = Object.keys(packages).filter((program) => !existsSync(program))
  return missing.length > 0 && `${missing.join(', ')} is missing: apt-get install ${missing.map((program) => packages[program]).join(' ')}`
}

/** A reason for tap's `skip` when these images cannot be built here. */
export function missingForImages(names: readonly TestImage[]): string | false {
  const needed = [recipes.busybox, ...names.map((name) => recipes[name])]
  return missingPrograms(Object.fromEntries(needed.map(({ program, debianPackage }) => [program, debianPackage])))
}

/** The path of the image's archive, which every user can read. */
export async function imageArchive(name: TestImage): Promise<string> {
  const { tags, program, layers, config } = recipes[name]
  const sources = ['image-recipes.js', 'image-builder.js'].map((file) => readFileSync(new URL(file, import.meta.url), 'utf8'))
  const version = digestOf([...sources, statSync(program).mtimeMs, statSync(recipes.busybox.program).mtimeMs].join()).slice(-12)
  const cache = join(tmpdir(), `troupe-test-images-${process.getuid?.()}`)
  const path = join(cache, `${name}-${version}.tar`)
  if (existsSync(path)) return path
  mkdirSync(cache, { recursive: true })
  const partial = `${path}.${randomUUID()}`
  writeFileSync(partial, await ociArchiveOf(await buildImage([baseLayer(), ...layers()], { config }), tags))
  renameSync(partial, path)
  return path
}
