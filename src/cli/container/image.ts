/** Builds the container's image from the installed package. Its tag is a hash of what goes into it. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { type Engine, runEngine } from '../local-clusters/container-engine.js'
import { type EngineInfo, inspectEngine } from './engine-info.js'
import { buildProxy } from './environment.js'
import { nativeBuildFor } from './native-build.js'
import { packageFiles } from './package-files.js'
import { type FileSet, sendFiles } from './send-files.js'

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

export function contentHash(files: ReadonlyMap<string, string>, otherInputs: string): string {
  const hash = createHash('sha256').update(otherInputs)
  for (const [target, source] of files) {
    const content = readFileSync(source)
    hash.update(`\0${target}\0${content.length}\0`).update(content)
  }
  return hash.digest('hex').slice(0, 16)
}

/** Resolves with the image's name, after building it unless the engine has it. */
export async function ensureImage(options: ImageOptions): Promise<{ image: string; info: EngineInfo }> {
  const info = await inspectEngine(options.engine, options.signal)
  const files = packageFiles(packageRoot)
  const image = `localhost/troupe:${contentHash(files, `${info.platform} ${await baseIdOf(options)}`)}`
  if ((await platformOf(image, options)) === info.platform) return { image, info }
  const native = await nativeFiles(files, info, options)
  // Under another name, so that the next start tries the download again.
  const name = native ? image : `${image}-without-koffi`
  if ((await platformOf(name, options)) !== info.platform) await build(name, new Map([...files, ...(native ?? [])]), info, options)
  return { image: name, info }
}

/** Undefined, after a warning, if the download fails. */
async function nativeFiles(files: ReadonlyMap<string, string>, info: EngineInfo, { signal }: ImageOptions): Promise<FileSet | undefined> {
  const native = nativeBuildFor(files, info.platform)
  if (!native) return new Map()
  return native.files(signal).catch((error: unknown) => {
    if (signal?.aborted) throw new CodedError('Aborted', 'Cannot start the cluster: aborted')
    process.stderr.write(
      `Warning: cannot download ${native.id}: ${messageOf(error)}. I/O and clock faults will be refused, as will delay faults without netem. The next start tries again\n`,
    )
    return undefined
  })
}

/** Empty if the engine lacks the image. */
const inspect = async (image: string, format: string, { engine, signal }: ImageOptions): Promise<string> =>
  (await runEngine(engine, ['image', 'inspect', '--format', format, image], { signal }).catch(() => '')).trim()

const idOf = (image: string, options: ImageOptions): Promise<string> => inspect(image, '{{.Id}}', options)
const platformOf = (image: string, options: ImageOptions): Promise<string> => inspect(image, '{{.Os}}/{{.Architecture}}', options)

/** A base image of the user's may have been rebuilt under the same name. The default one is needed only during a build. */
async function baseIdOf(options: ImageOptions): Promise<string> {
  const { engine, baseImage, quiet, signal } = options
  if (baseImage === undefined) return ''
  const known = await idOf(baseImage, options)
  if (!known) await runEngine(engine, ['pull', baseImage], { signal, echo: !quiet })
  return known || idOf(baseImage, options)
}

async function build(image: string, files: FileSet, info: EngineInfo, options: ImageOptions): Promise<void> {
  const { engine, baseImage, quiet, signal } = options
  if (!quiet) process.stderr.write(`Building ${image} with ${engine}. Later starts reuse it.\n`)
  const context = new Map<string, string | Buffer>([['Containerfile', containerfile]])
  for (const [target, source] of files) context.set(`troupe/${target}`, source)
  const base = baseImage === undefined ? [] : ['--build-arg', `BASE_IMAGE=${baseImage}`]
  const { env, advice, ...proxy } = buildProxy(info, process.env)
  const args = ['build', '--force-rm', '--file', 'Containerfile', '--tag', image, ...base, ...proxy.args]
  await sendFiles(info, context, (source) => [...args, source], { env, signal, echo: !quiet }).catch((error: unknown) => {
    throw advice && codeOf(error) === 'RuntimeUnavailable' ? new CodedError('RuntimeUnavailable', `${messageOf(error)}\n${advice}`) : error
  })
  const built = await platformOf(image, options)
  if (built && built !== info.platform)
    throw new CodedError(
      'RuntimeUnavailable',
      `The base image is built for ${built}, and a cluster cannot run under emulation. Pull it again with "${engine} pull --platform ${info.platform}"`,
    )
}
