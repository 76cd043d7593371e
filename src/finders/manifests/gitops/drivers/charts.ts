/** Copies a chart into the workspace, together with the dependencies that `helm dependency build` would add. */
import { join, posix, resolve } from 'node:path'
import { cannotFollow, listAt, textAt } from '../fields.js'
import { pullChart, type RemoteChart } from './downloads.js'
import type { Repository } from './repository.js'
import type { Tools } from './tools.js'
import { digestOf, Staging } from './workspace.js'

export interface ChartSource {
  /** Changes whenever the chart does. It is known without a download. */
  readonly digest: string
  /** From the Chart.yaml of a chart that needs no download. */
  readonly name?: string
  readonly version?: string | undefined
  /** Writes the copy and returns its folder. If `hasDefaults` is false, values.yaml is left out. Throws 'InvalidManifest'. */
  load(hasDefaults?: boolean): Promise<string>
}

/** The maximum nesting depth of subcharts and linked folders. */
const depthMax = 16

export const remoteChart = (chart: RemoteChart, tools: Tools): ChartSource => ({
  digest: digestOf(chart),
  async load(hasDefaults) {
    const repository = await pullChart(chart, tools)
    return chartIn(repository, repository.root, tools).load(hasDefaults)
  },
})

export function chartIn(repository: Repository, folder: string, tools: Tools): ChartSource {
  const staging = new Staging()
  const missing = new Map<string, RemoteChart>()
  // Name the copy's folder after the chart, because Helm's messages show that folder.
  const metadata = repository.readText(join(folder, 'Chart.yaml'))
  const name = /^name: *["']?(\w[\w.-]*)/m.exec(metadata)?.[1] ?? 'chart'
  addChart({ repository, staging, missing }, folder, name, 0)
  return {
    name,
    version: textAt(repository.readDocuments(join(folder, 'Chart.yaml'))[0], 'version'),
    digest: digestOf([staging.digest(), [...missing]]),
    async load(hasDefaults = true) {
      const whole = new Staging()
      for (const [path, file] of staging.files) if (hasDefaults || path !== `${name}/values.yaml`) whole.add(path, file)
      const pulled = await Promise.all([...missing].map(async ([path, chart]) => [path, await pullChart(chart, tools)] as const))
      for (const [path, source] of pulled) addFiles({ repository: source, staging: whole, missing }, source.root, path, 0)
      return join(tools.workspace.write(whole), name)
    },
  }
}

interface Copy {
  readonly repository: Repository
  readonly staging: Staging
  /** The dependencies to download, by their folder in the copy. */
  readonly missing: Map<string, RemoteChart>
}

function addFiles(copy: Copy, folder: string, to: string, depth: number): void {
  const { repository, staging } = copy
  if (depth > depthMax) throw cannotFollow(`"${repository.nameOf(folder)}" contains itself`)
  for (const { path, isFolder } of repository.walk(folder)) {
    if (isFolder) continue
    const target = posix.join(to, posix.relative(repository.nameOf(folder), repository.nameOf(path)))
    // Helm follows links to folders.
    if (repository.hasFolder(path)) addFiles(copy, path, target, depth + 1)
    else staging.add(target, { content: repository.read(path), origin: path })
  }
}

function addChart(copy: Copy, folder: string, to: string, depth: number): void {
  const { repository, staging, missing } = copy
  repository.require(join(folder, 'Chart.yaml'))
  addFiles(copy, folder, to, depth)
  const dependenciesIn = (...names: string[]): unknown[] =>
    names
      .map((name) => join(folder, name))
      .flatMap((file) => (repository.hasFile(file) ? listAt(repository.readDocuments(file)[0], 'dependencies') : []))
  const locks = dependenciesIn('Chart.lock', 'requirements.lock')
  const vendored = [...staging.files.keys()].flatMap((path) =>
    path.startsWith(`${to}/charts/`) ? path.slice(to.length).split('/').slice(2, 3) : [],
  )
  for (const [i, dependency] of dependenciesIn('Chart.yaml', 'requirements.yaml').entries()) {
    const [name = '', url, range] = ['name', 'repository', 'version'].map((field) => textAt(dependency, field))
    if (!url || vendored.some((one) => one.replace(/-v?\d+\.\d+\.\d+.*\.tgz$/, '') === name)) continue
    const target = `${to}/charts/dependency-${i}`
    const locked = textAt(locks[i], 'name') === name && !/^v?\d+\.\d+\.\d+$/.test(range ?? '') ? textAt(locks[i], 'version') : undefined
    if (url.startsWith('file://')) addChart(copy, resolve(folder, url.slice('file://'.length)), target, depth + 1)
    else missing.set(target, { repository: url, name, version: locked ?? range })
  }
}
