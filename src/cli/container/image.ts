/** Builds the container's image from the installed package. Its tag is a hash of what goes into it. */
import { createHash } from 'node:crypto'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Engine, runEngine, volumesOf } from './engine.js'
import { buildProxy } from './environment.js'
import { packageFiles } from './package-files.js'

export interface ImageOptions {
  readonly engine: Engine
  /** Default: the Containerfile's. */
  readonly baseImage?: string | undefined
  readonly quiet?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

/** Found from dist/src/cli/container/. */
const packageRoot = fileURLToPath(new URL('../../../..', import.meta.url))
const containerfile = fileURLToPath(new URL('./Containerfile', import.meta.url))

export function contentHash(files: ReadonlyMap<string, string>, baseId: string): string {
  const hash = createHash('sha256').update(baseId)
  for (const [target, source] of files) {
    const content = readFileSync(source)
    hash.update(`\0${target}\0${content.length}\0`).update(content)
  }
  return hash.digest('hex').slice(0, 16)
}

/** Resolves with the image's name, after building it unless the engine has it. */
export async function ensureImage(options: ImageOptions): Promise<string> {
  await volumesOf(options.engine, options.signal)
  const files = packageFiles(packageRoot)
  const image = `localhost/troupe:${contentHash(files, await baseIdOf(options))}`
  if (!(await idOf(image, options))) await build(image, files, options)
  return image
}

const idOf = (image: string, { engine, signal }: ImageOptions): Promise<string> =>
  runEngine(engine, ['image', 'inspect', '--format', '{{.Id}}', image], { signal }).catch(() => '')

/** A base image of the user's may have been rebuilt under the same name. The default one is needed only during a build. */
async function baseIdOf(options: ImageOptions): Promise<string> {
  const { engine, baseImage, quiet, signal } = options
  if (baseImage === undefined) return ''
  const known = await idOf(baseImage, options)
  if (!known) await runEngine(engine, ['pull', baseImage], { signal, echo: !quiet })
  return known || idOf(baseImage, options)
}

async function build(image: string, files: ReadonlyMap<string, string>, { engine, baseImage, quiet, signal }: ImageOptions): Promise<void> {
  if (!quiet) process.stderr.write(`Building ${image} with ${engine}. Later starts reuse it.\n`)
  const context = mkdtempSync(join(tmpdir(), 'troupe-build-'))
  try {
    for (const [target, source] of files) {
      mkdirSync(dirname(join(context, 'troupe', target)), { recursive: true })
      copyFileSync(source, join(context, 'troupe', target))
    }
    copyFileSync(containerfile, join(context, 'Containerfile'))
    const base = baseImage === undefined ? [] : ['--build-arg', `BASE_IMAGE=${baseImage}`]
    const proxy = buildProxy(engine, process.env, process.platform)
    const args = ['build', '--force-rm', '--file', 'Containerfile', '--tag', image, ...base, ...proxy.args, '.']
    await runEngine(engine, args, { cwd: context, env: { ...process.env, ...proxy.env }, signal, echo: !quiet })
  } finally {
    rmSync(context, { recursive: true, force: true, maxRetries: 5 })
  }
}
