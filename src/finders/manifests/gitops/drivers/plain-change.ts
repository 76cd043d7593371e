/** Loads the current and base revisions of an input that has no Flux or Argo CD objects, only manifests and at most one chart. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { isAbsolute, resolve } from 'node:path'
import { orNone } from '../../../../cluster/threads/handle/drivers/kustomize-tree.js'
import { manifestFilesIn } from '../../../../cluster/threads/handle/drivers/manifest-folder.js'
import { manifestMiBMax } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { eachDocument } from '../../../../kubernetes/api/codec/yaml.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import type { CheckInput } from '../../check.js'
import { type Change, ignoreInput } from '../change.js'
import { chartIn } from './charts.js'
import { requireInRepository } from './confinement.js'
import { Repository } from './repository.js'
import type { Tools } from './tools.js'
import { digestOf } from './workspace.js'

/** The options that name files. */
interface Files {
  readonly chart?: string | undefined
  readonly values?: readonly string[] | undefined
  readonly exclude?: readonly string[] | undefined
  readonly upgradeTo?: readonly string[] | undefined
  readonly upgradeValues?: readonly string[] | undefined
}

export interface PlainInput extends Files {
  readonly paths: readonly string[]
  /** The root of the Git repository. */
  readonly root: string
  /** The path in the base revision. A path outside the repository stays as it is. */
  readonly inBase: (path: string) => string
  readonly tools: Tools
  /** Reads these paths, and has Helm install the chart if there is one. The other options are the check's. */
  readonly read: (paths: readonly string[], files: Files) => Promise<CheckInput>
}

/** With `isUnchanged`, the base revision has the same objects, chart and values. */
export type PlainChange = Change & { readonly isUnchanged?: boolean }

/** Only the first document is parsed. */
function isEmptyFile(path: string): boolean {
  const firstDocument = () => eachDocument(readTextFile(path, { maxMiB: manifestMiBMax, regularOnly: true })).next()
  return orNone(() => [firstDocument()]).some(({ done }) => done)
}

/** A file or folder that was empty in the base revision counts as new. */
async function withContent(paths: readonly string[]): Promise<string[]> {
  const kept: string[] = []
  for (const path of paths.filter(existsSync)) {
    const files = statSync(path).isDirectory() ? await manifestFilesIn(path, undefined) : [path]
    const isEmpty = files.length > 0 && files.every(isEmptyFile)
    if (!isEmpty) kept.push(path)
  }
  return kept
}

export async function plainChange(input: PlainInput): Promise<PlainChange> {
  const { paths, chart, values = [], exclude, inBase, read } = input
  const current = (): Promise<CheckInput> => read(paths, { chart, values, exclude })
  const isFolder = chart !== undefined && statSync(chart, { throwIfNoEntry: false })?.isDirectory() === true
  const old = {
    paths: await withContent(paths.map(inBase)),
    values: values.map(inBase).filter(existsSync),
    chart: chart !== undefined && existsSync(chart) ? inBase(chart) : chart,
    exclude: exclude?.map((pattern) => (isAbsolute(pattern) || /^\.\.?(\/|$)/.test(pattern) ? inBase(pattern) : pattern)),
  }
  const isNew = chart === undefined ? old.paths.length === 0 : old.chart !== chart && !existsSync(old.chart ?? '')
  if (isNew) return { current }
  const staged = (root: string, folder: string | undefined) => chartIn(new Repository(root), resolve(folder ?? ''), input.tools)
  const digest = async (root: string, side: Files & { paths: readonly string[] }): Promise<string> => {
    const { manifests } = await read(side.paths, { exclude: side.exclude })
    const files = [...(side.values ?? []), ...(side.chart && !isFolder && existsSync(side.chart) ? [side.chart] : [])]
    for (const file of files) requireInRepository(file)
    const contents = files.map((file) => (existsSync(file) ? readFileSync(file, 'base64') : file))
    return digestOf([manifests.map(({ object }) => object), contents, isFolder && staged(root, side.chart).digest])
  }
  const digests = await Promise.all([digest(input.root, input), digest(inBase(input.root), old)]).catch(ignoreInput)
  // A remote chart may have changed in its registry, so it never counts as unchanged.
  const isUnchanged = digests !== undefined && digests[0] === digests[1] && (chart === undefined || existsSync(chart))
  // A chart's dependencies are rarely committed to Git, so download them for the base revision.
  const oldFiles = async (): Promise<Files> => ({
    ...old,
    // Helm gets a copy of the chart, so its folder must not count as another chart among the paths.
    exclude: [...(old.exclude ?? []), ...(isFolder && old.chart ? [resolve(old.chart)] : [])],
    chart: isFolder && old.chart !== chart ? await staged(inBase(input.root), old.chart).load() : old.chart,
  })
  const upgradeTo = [...(chart === undefined ? [] : [chart]), ...paths]
  return {
    current,
    isUnchanged,
    base: {
      previous: async () => read(old.paths, await oldFiles()),
      async upgrade() {
        const files = await oldFiles()
        return read(old.paths, {
          ...files,
          exclude: [...new Set([...(exclude ?? []), ...(files.exclude ?? [])])],
          upgradeTo,
          upgradeValues: values,
        })
      },
    },
  }
}
