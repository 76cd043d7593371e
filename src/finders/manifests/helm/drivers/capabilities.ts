/** Finds the APIs that a chart's templates test for. Helm does not report them, so they are read from the text of the templates. */
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { type HelmRelease, runHelm } from '../../../../cluster/threads/handle/drivers/helm.js'

/** Helm's own limit on a chart's unpacked size. */
const unpackedBytesMax = 100 * 2 ** 20
const depthMax = 8

/** Returns the APIs as `group/version` or `group/version/Kind`. Returns undefined if the chart's files cannot be read. */
export async function testedApis(release: HelmRelease): Promise<string[] | undefined> {
  try {
    return [...new Set(existsSync(release.chart) ? await inPath(release.chart, 0) : await inReference(release))].sort()
  } catch {
    return undefined
  }
}

async function inReference(release: HelmRelease): Promise<string[]> {
  const folder = await mkdtemp(join(tmpdir(), 'troupe-chart-'))
  try {
    const version = release.version === undefined ? [] : [`--version=${release.version}`]
    const { error } = await runHelm(release, ['pull', `--destination=${folder}`, ...version], ['--', release.chart])
    if (error !== undefined) throw new Error(error)
    return await inPath(join(folder, (await readdir(folder))[0] ?? ''), 0)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** `path` is a chart's folder or archive. */
async function inPath(path: string, depth: number): Promise<string[]> {
  if (!(await stat(path)).isDirectory()) return inArchive(await readFile(path))
  const list = async (folder: string, recursive: boolean): Promise<string[]> =>
    existsSync(join(path, folder)) ? (await readdir(join(path, folder), { recursive })).map((name) => join(path, folder, name)) : []
  const apis: string[] = []
  for (const file of await list('templates', true)) if ((await stat(file)).isFile()) apis.push(...inTemplate(await readFile(file, 'utf8')))
  for (const child of depth < depthMax ? await list('charts', false) : [])
    if (child.endsWith('.tgz') || existsSync(join(child, 'Chart.yaml'))) apis.push(...(await inPath(child, depth + 1)))
  return apis
}

/** Searches the whole archive as one text. That works because tar stores files as they are, and `helm package` unpacks subcharts. */
const inArchive = (bytes: Uint8Array): string[] => inTemplate(gunzipSync(bytes, { maxOutputLength: unpackedBytesMax }).toString())

/** Besides `.Capabilities.APIVersions.Has`, this finds calls of helpers such as `common.capabilities.apiVersions.has`. */
function inTemplate(text: string): string[] {
  const actions = text.split('{{').map((part) => part.split('}}', 1)[0] ?? '')
  const tests = actions.slice(1).filter((action) => /apiVersions/i.test(action) && !/^-?\s*\/\*/.test(action))
  return tests.flatMap((action) => action.match(/(?<=["`])[a-z\d.-]+\/v\d\w*(\/\w+)?(?=["`])/g) ?? [])
}
