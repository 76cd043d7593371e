/** Finds the charts among the paths that a check skips. */
import { readdirSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { orNone } from '../../../../cluster/threads/handle/drivers/kustomize-tree.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'

/** Returns the folders of the charts in a path. */
export function chartFoldersIn(path: string): string[] {
  if (basename(path) === 'Chart.yaml') return [dirname(path)]
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return []
  const entries = orNone(() => readdirSync(path, { withFileTypes: true }))
  if (entries.some(({ name }) => name === 'Chart.yaml')) return [path]
  return entries
    .filter((one) => one.isDirectory() && !/^(\.|node_modules$)/.test(one.name))
    .flatMap(({ name }) => chartFoldersIn(join(path, name)))
}

/** A library chart has no objects of its own. */
export const isLibrary = (chart: string): boolean =>
  orNone(() => [readTextFile(join(chart, 'Chart.yaml'), { regularOnly: true, allowsInvalid: true })]).some((text) =>
    /^type: *["']?library\b/m.test(text),
  )
