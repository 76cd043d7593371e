/** Downloads the charts and Git repositories that a repository names, and keeps them in the user's cache folder. */
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../../../base/errors.js'
import { cacheDirectory } from '../../../../base/machine/cache-directory.js'
import { renameWhenFree } from '../../../../base/machine/file-in-use.js'
import { runHelm } from '../../../../cluster/threads/handle/drivers/helm.js'
import { compareSemver, parseSemver } from '../../../../kubernetes/api/validation/semver.js'
import { cannotFollow, SyncFailure } from '../fields.js'
import { fetchRevision, tagsOf } from './git.js'
import { Repository } from './repository.js'
import type { Tools } from './tools.js'
import { digestOf, Staging } from './workspace.js'

export interface RemoteChart {
  /** An HTTP or `oci://` URL. Without a `name`, it is the OCI reference of the chart itself. */
  readonly repository: string
  readonly name?: string | undefined
  /** A version or a range. Default: the latest. */
  readonly version?: string | undefined
  readonly isPlainHttp?: boolean
}

interface Download {
  /** Identifies the download in the cache. */
  readonly key: unknown
  readonly description: string
  /** Whether its content never changes, so that a cached copy needs no new download. */
  readonly isPinned: boolean
  /** Downloads into an empty folder, and returns the folder of the result. */
  readonly fetch: (folder: string) => Promise<string>
}

export function pullChart(chart: RemoteChart, tools: Tools): Promise<Repository> {
  const { repository, name, version, isPlainHttp } = chart
  const reference = [repository.replace(/\/+$/, ''), ...(name ? [name] : [])].join('/')
  return download(tools, {
    key: ['chart', reference, version],
    description: `the chart ${reference}${version ? ` ${version}` : ''}`,
    isPinned: /^v?\d+\.\d+\.\d+([-+_][\w.+-]+)?$/.test(version ?? '') || reference.includes('@sha256:'),
    async fetch(folder) {
      // Any other scheme would start one of Helm's downloader plugins.
      if (!/^(https?|oci):\/\//.test(repository)) throw new Error('its URL must start with https://, http:// or oci://')
      const isOci = repository.startsWith('oci://')
      const flags = [...(isOci ? [] : [`--repo=${repository}`]), ...(version ? [`--version=${version}`] : [])]
      const command = ['pull', '--untar', `--destination=${folder}`, ...flags, ...(isPlainHttp ? ['--plain-http'] : [])]
      const { error } = await runHelm(tools.release(reference, 'pull', 'default'), command, ['--', isOci ? reference : (name ?? '')])
      const problem = error?.replace(/^.*^Error: /ms, '')
      // Helm has read the repository's index. A registry can answer in the same way if it wants a login.
      if (problem && /^chart ".* not found in \S+ repository/.test(problem)) throw new SyncFailure(problem)
      if (problem !== undefined) throw new Error(problem)
      const found = (await readdir(folder)).find((one) => existsSync(join(folder, one, 'Chart.yaml')))
      if (found === undefined) throw new Error('it has no Chart.yaml')
      return join(folder, found)
    },
  })
}

export const fetchRepository = (url: string, revision: string | undefined, tools: Tools): Promise<Repository> =>
  download(tools, {
    key: ['git', url, revision],
    description: `the repository ${url}${revision ? ` at ${revision}` : ''}`,
    isPinned: /^[\da-f]{40}$/.test(revision ?? ''),
    async fetch(folder) {
      const tree = join(folder, 'tree')
      await mkdir(tree)
      const name = revision && isRange(revision) ? await latestTag(url, revision, tools) : (revision ?? 'HEAD')
      await fetchRevision(url, name, tree, tools.signal)
      await rm(join(tree, '.git'), { recursive: true })
      return tree
    },
  })

/** Whether a revision is a range of versions, and not the name of a branch or tag. */
export const isRange = (revision: string): boolean => /^[=<>!~^]|[* ]|^v?\d+(\.\d+)?(\.[xX])+$/.test(revision)

/** Helm tests the range, because it has the same library for that as Flux and Argo CD. */
async function latestTag(url: string, range: string, tools: Tools): Promise<string> {
  const versions = (await tagsOf(url, tools.signal)).flatMap((tag) => {
    const version = parseSemver(tag.replace(/^v/, ''))
    return typeof version === 'string' ? [] : { tag, version }
  })
  const tags = versions.sort((a, b) => compareSemver(b.version, a.version)).map(({ tag }) => tag)
  const chart = new Staging()
    .add('Chart.yaml', { content: '{apiVersion: v2, name: tags, version: 1.0.0}' })
    .add('values.yaml', { content: JSON.stringify({ range, tags }) })
    .add('templates/tags.yaml', {
      content: '{{ range .Values.tags }}{{ if semverCompare $.Values.range . }}# tag {{ . }}\n{{ end }}{{ end }}',
    })
  const [, tag] = /^# tag (.*)/m.exec(await tools.template(tools.release(tools.workspace.write(chart), 'tags', 'default'))) ?? []
  if (tag === undefined) throw new SyncFailure(`the repository ${url} has no tag in the range ${range}`)
  return `refs/tags/${tag}`
}

/** Returns the cached copy, after downloading it if necessary. Throws 'InvalidManifest'. */
function download(tools: Tools, { key, description, isPinned, fetch }: Download): Promise<Repository> {
  return tools.workspace.once(key, async () => {
    const cache = cacheDirectory('downloads')
    const target = join(cache, digestOf(key))
    if (existsSync(target) && (isPinned || tools.offline)) return new Repository(target)
    if (tools.offline) throw cannotFollow(`${description} is not in the cache, and the check is offline`)
    await mkdir(cache, { recursive: true })
    const partial = await mkdtemp(`${target}-`)
    try {
      const result = await tools.limitDownloads(() => fetch(partial))
      if (!isPinned) await renameWhenFree(target, join(partial, '.replaced')).catch(() => {})
      // Another check may have finished the same download in the meantime.
      await renameWhenFree(result, target).catch((error: unknown) => (existsSync(target) ? undefined : Promise.reject(error)))
      return new Repository(target)
    } catch (error) {
      if (error instanceof SyncFailure) throw error
      throw cannotFollow(`${description} cannot be downloaded: ${messageOf(error)}`)
    } finally {
      await rm(partial, { recursive: true, force: true })
    }
  })
}
