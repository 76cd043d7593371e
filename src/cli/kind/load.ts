/** `kind load docker-image` and `kind load image-archive`. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { formatReference, parseReference, podmanName } from '../../kubernetes/images/reference.js'
import type { Image } from '../../kubernetes/images/types.js'
import { imageStoreOf } from '../container/image-store.js'
import type { ImageCommands } from '../local-clusters/socket/images.js'
import { nodesOf, requireRunning } from './clusters.js'
import type { CommandLine } from './command-line.js'
import { findProgram } from './launchers.js'
import { log, quoted } from './output.js'

const providers = ['docker', 'nerdctl', 'podman', 'finch', 'nerdctl.lima']

interface LocalImage {
  readonly name: string
  readonly id: string
  /** The path of the container engine, such as docker, that has the image. */
  readonly engine: string
}

export async function loadImages(line: CommandLine): Promise<void> {
  if (line.args.length === 0) throw new Error('a list of image names is required')
  const engines = await findEngines()
  const images: LocalImage[] = []
  for (const name of new Set(line.args)) images.push(await findImage(name, engines))
  await withStore(line, async (store, nodes) => {
    const folder = await mkdtemp(join(tmpdir(), 'images-tar'))
    try {
      // One at a time, because Podman takes further names as tags of the first image.
      for (const image of images) await loadImage(image, store, nodes, join(folder, 'image.tar'))
    } finally {
      await rm(folder, { recursive: true, force: true })
    }
  })
}

async function loadImage({ name, id, engine }: LocalImage, store: ImageCommands, nodes: readonly string[], archive: string): Promise<void> {
  const subject = `Image: ${quoted(name)} with ID ${quoted(id)}`
  const before = await imageForPods(store, name)
  // Podman prints an id without its algorithm.
  const isSameImage = before !== undefined && [id, `sha256:${id}`].includes(before.id)
  // A shared name can change at any time, so the cluster needs its own.
  if (isSameImage && before.imported && !before.sharedNames) return log(`${subject} found to be already present on all nodes.`)
  for (const node of nodes) log(`${subject} not yet present on node ${quoted(node)}, loading...`)
  await runEngine(engine, ['save', '-o', archive, name])
  const loaded = await store.import(archive)
  // Podman saves "app" as "localhost/app", and the store may have an older "docker.io/library/app", which pods would prefer.
  const after = await imageForPods(store, name)
  if (after && !loaded.some((image) => image.id === after.id)) await store.import(archive, { tag: name })
  await rm(archive)
}

/** Returns the stored image that a pod would get for this image name, if there is one. */
async function imageForPods(store: ImageCommands, name: string): Promise<Image | undefined> {
  // An engine also accepts an image's id in place of a name. An id is not a tag, so there is nothing to look up.
  if (/^(sha256:)?[0-9a-f]{64}$/.test(name)) return undefined
  const images = await store.list()
  const named = (full: string | undefined) => images.find(({ repoTags }) => repoTags.some((tag) => tag === full))
  return named(formatReference(parseReference(name))) ?? named(podmanName(name))
}

export async function loadArchives(line: CommandLine): Promise<void> {
  if (line.args.length === 0) throw new Error('name of image archive is required')
  for (const path of line.args) await stat(path)
  await withStore(line, async (store) => {
    for (const path of line.args) {
      // Standard input can be a socket, which cannot be opened by its path.
      const isStandardInput = path === '/dev/stdin'
      const loaded = await store.import(isStandardInput ? process.stdin : path)
      const canBeTagged = !isStandardInput && loaded.length === 1
      for (const name of await shadowedNames(store, loaded)) {
        if (!canBeTagged)
          throw new Error(`pods that name ${quoted(name)} would get an earlier image. Load the new one from a file of its own`)
        await store.import(path, { tag: name })
      }
    }
  })
}

/** Podman saves "app" as "localhost/app". A pod that names "app" gets it only if the store has no "docker.io/library/app". */
async function shadowedNames(store: ImageCommands, images: readonly Image[]): Promise<string[]> {
  const shadowed: string[] = []
  for (const { id, repoTags } of images)
    for (const tag of repoTags.filter((one) => one.startsWith('localhost/'))) {
      const name = tag.slice('localhost/'.length)
      const forPods = await imageForPods(store, name)
      if (forPods && forPods.id !== id) shadowed.push(name)
    }
  return shadowed
}

async function withStore(
  { kindName, flags }: CommandLine,
  work: (store: ImageCommands, nodes: readonly string[]) => Promise<void>,
): Promise<void> {
  const cluster = await requireRunning(kindName, `no nodes found for cluster ${quoted(kindName)}`)
  const all = await nodesOf(cluster)
  const nodes = flags.nodes ? flags.nodes.split(',') : all
  const unknown = nodes.find((node) => !all.includes(node))
  if (unknown !== undefined) throw new Error(`unknown node: ${quoted(unknown)}`)
  if (all.some((node) => !nodes.includes(node)))
    log('Warning: nodes share one image store, so those that --nodes leaves out get the images too')
  const { store } = await imageStoreOf({ name: cluster.name }, 'add')
  await work(store, nodes).finally(() => store.close())
}

/**
 * Returns the paths of the engines in which to look for an image. With KIND_EXPERIMENTAL_PROVIDER, Docker is tried after the provider,
 * because the real kind always loads from Docker. Otherwise only the first engine that is installed is used.
 */
async function findEngines(): Promise<string[]> {
  const provider = process.env['KIND_EXPERIMENTAL_PROVIDER'] ?? ''
  const isKnown = providers.includes(provider)
  if (provider && !isKnown) log(`ignoring unknown value ${quoted(provider)} for KIND_EXPERIMENTAL_PROVIDER`)
  const names = isKnown ? [...new Set([provider, 'docker'])] : providers
  const found = (await Promise.all(names.map(findProgram))).flatMap((path) => path ?? [])
  if (found.length === 0) throw new Error(`none of ${names.join(', ')} is on the PATH. "kind load image-archive" needs none of them`)
  return isKnown ? found : found.slice(0, 1)
}

async function findImage(name: string, engines: readonly string[]): Promise<LocalImage> {
  const problems: string[] = []
  // A name that starts with "-" is not looked up, because an engine would parse it as a flag.
  for (const engine of name.startsWith('-') ? [] : engines) {
    const id = await runEngine(engine, ['image', 'inspect', '-f', '{{ .Id }}', name]).catch(
      (error: Error) => void problems.push(error.message),
    )
    if (id !== undefined) return { name, id: id.trim(), engine }
  }
  throw new Error([`image: ${quoted(name)} not present locally`, ...problems].join('\n'))
}

async function runEngine(engine: string, args: readonly string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(engine, args).catch((cause: Error & { stderr?: string }) => {
    throw new Error(`command "${engine} ${args.join(' ')}" failed: ${cause.stderr?.trim() || cause.message}`, { cause })
  })
  return stdout
}
