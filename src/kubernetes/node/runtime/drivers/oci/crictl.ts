/** The `crictl` of an oci node. It has the commands `images` and `ps`, with the flags and the output of kubernetes-sigs/cri-tools. */
import { parseArgs } from 'node:util'
import { formatReference, parseReference } from '../../../../images/reference.js'
import type { NodeContents } from '../../protocol.js'

type Image = NodeContents['images'][number]
type Container = NodeContents['containers'][number]

const commonFlags = {
  'no-trunc': { type: 'boolean' },
  output: { type: 'string', short: 'o', default: 'table' },
  quiet: { type: 'boolean', short: 'q' },
} as const
const imagesFlags = { ...commonFlags, digests: { type: 'boolean' } } as const
const psFlags = {
  ...commonFlags,
  all: { type: 'boolean', short: 'a' },
  id: { type: 'string', default: '' },
  label: { type: 'string', multiple: true },
  name: { type: 'string', default: '' },
  namespace: { type: 'string', default: '' },
  pod: { type: 'string', short: 'p', default: '' },
  state: { type: 'string', short: 's' },
} as const

const usage = `Troupe's nodes have only these commands of crictl:
  crictl images [-q] [-o json] [--digests] [--no-trunc] [IMAGE]
  crictl ps [-a] [-q] [-o json] [--id ID] [--name PATTERN] [--namespace PATTERN] [--pod ID] [--state STATE] [--label KEY=VALUE] [--no-trunc]
Load images with "kind load" or "troupe image import", and use kubectl for logs, exec and pods.`
const none = '<none>'
const idLength = 13
const columnWidthMin = 20

/** Returns the lines to print. Throws for a command or flag that it lacks. */
export function crictl([command = '', ...args]: readonly string[], contents: NodeContents, now: number): string[] {
  if (['images', 'image', 'img'].includes(command)) return listImages(args, contents.images)
  if (command === 'ps') return listContainers(args, contents.containers, now)
  if (['', 'help', '--help', '-h'].includes(command)) return [usage]
  throw new Error(`"${command}" is not supported. ${usage}`)
}

function parsed<T extends { values: { output: string } }>(parse: () => T): T {
  let result: T
  try {
    result = parse()
  } catch (cause) {
    throw new Error(`${(cause as Error).message.split('. ')[0]}. ${usage}`, { cause })
  }
  if (!['table', 'json'].includes(result.values.output)) throw new Error(`--output must be table or json, got "${result.values.output}"`)
  return result
}

function listImages(args: string[], all: readonly Image[]): string[] {
  const { values, positionals } = parsed(() => parseArgs({ args, options: imagesFlags, allowPositionals: true }))
  const [wanted, surplus] = positionals
  if (surplus !== undefined) throw new Error(`images takes one image, but also got "${surplus}"`)
  const images = all.filter((image) => wanted === undefined || isNamed(image, wanted))
  if (values.output === 'json') return [json({ images: images.map((image) => ({ ...image, size: String(image.size), pinned: false })) })]
  if (values.quiet) return images.map(({ id }) => id)
  const shown = values['no-trunc'] ? String : shortId
  const rows = images.flatMap(({ id, repoTags, repoDigests, size }) => {
    const [repository = none, digest = none] = repoDigests[0]?.split('@') ?? []
    const names = repoTags.length > 0 ? repoTags.map((tag) => tag.split(/:(?=[^:]*$)/)) : [[repository, none]]
    return names.map((name) => [...name, ...(values.digests ? [shown(digest)] : []), shown(id), decimalSize(size)])
  })
  return aligned([['IMAGE', 'TAG', ...(values.digests ? ['DIGEST'] : []), 'IMAGE ID', 'SIZE'], ...rows])
}

/** A name without a tag stands for all tags of its repository. */
function isNamed({ repoTags, repoDigests }: Image, name: string): boolean {
  const full = formatReference(parseReference(name))
  const hasTag = /[:@][^/]*$/.test(name)
  return [...repoTags, ...repoDigests].some((one) => (hasTag ? one === full : one.startsWith(full.replace(/latest$/, ''))))
}

function listContainers(args: string[], all: readonly Container[], now: number): string[] {
  const { values } = parsed(() => parseArgs({ args, options: psFlags }))
  const state = values.state?.toLowerCase() ?? (values.all ? undefined : 'running')
  if (state !== undefined && !['created', 'running', 'exited', 'unknown'].includes(state))
    throw new Error('--state should be one of created, running, exited or unknown')
  const isWanted = (container: Container): boolean =>
    container.id.startsWith(values.id) &&
    container.sandboxId.startsWith(values.pod) &&
    (state === undefined || container.state.type === state) &&
    new RegExp(values.name).test(container.name) &&
    new RegExp(values.namespace).test(container.namespace) &&
    (values.label ?? []).every((label) => Object.entries(container.labels).some((pair) => pair.join('=') === label))
  const containers = all.filter(isWanted).sort((a, b) => b.createdAt - a.createdAt)
  if (values.output === 'json') return [json({ containers: containers.map(asCriContainer) })]
  if (values.quiet) return containers.map(({ id }) => id)
  const shown = values['no-trunc'] ? String : shortId
  const rows = containers.map(({ id, imageId, createdAt, state: { type }, name, attempt, sandboxId, pod, namespace }) => [
    ...[shown(id), shown(imageId), `${age(now - createdAt)} ago`, type.replace(/^./, (letter) => letter.toUpperCase())],
    ...[name, String(attempt), shown(sandboxId), pod, namespace],
  ])
  return aligned([['CONTAINER', 'IMAGE', 'CREATED', 'STATE', 'NAME', 'ATTEMPT', 'POD ID', 'POD', 'NAMESPACE'], ...rows])
}

const asCriContainer = ({ id, sandboxId, name, attempt, image, imageId, state, createdAt, labels }: Container): object => ({
  id,
  podSandboxId: sandboxId,
  metadata: { name, attempt },
  image: { image: imageId, userSpecifiedImage: image },
  imageRef: imageId,
  state: `CONTAINER_${state.type.toUpperCase()}`,
  createdAt: `${createdAt}000000`,
  labels,
})

const json = (value: object): string => JSON.stringify(value, null, 2)
const shortId = (id: string): string => id.replace(/^.*sha256:/, '').slice(0, idLength)

function decimalSize(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(bytes, 1)) / 3))
  return `${Number((bytes / 1000 ** power).toPrecision(3))}${['B', 'kB', 'MB', 'GB', 'TB'][power]}`
}

/** The wording of Docker's listings. */
function age(ms: number): string {
  const seconds = Math.floor(ms / 1000)
  const minutes = Math.floor(seconds / 60)
  const hours = Math.round(seconds / 3600)
  if (seconds < 2) return seconds < 1 ? 'Less than a second' : '1 second'
  if (minutes < 2) return minutes < 1 ? `${seconds} seconds` : 'About a minute'
  if (minutes < 60) return `${minutes} minutes`
  if (hours < 2) return 'About an hour'
  return hours < 48 ? `${hours} hours` : `${Math.floor(hours / 24)} days`
}

function aligned(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(columnWidthMin, ...rows.map((row) => (row[column]?.length ?? 0) + 3)))
  return rows.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('')
      .trimEnd(),
  )
}
