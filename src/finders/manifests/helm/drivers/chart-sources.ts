/** Finds the user's own file and line for a line of Helm's output. A file that cannot be read gives no line, and no error. */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseLocatedDocuments } from '../../../../kubernetes/api/codec/yaml.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import type { SourceLocation } from '../../types.js'
import { templateLineOf } from './template-lines.js'

type Source = Pick<SourceLocation, 'sourceFile' | 'sourceLine'>

interface Dependency extends Source {
  readonly name: string
}

/**
 * Returns the source of line number `line` of Helm's `output`. `template` is the path that Helm prints, such as
 * `shop/charts/db/templates/a.yaml`.
 */
export function sourceInChart(chart: string, template: string, output: string, line: number): Source {
  if (!existsSync(join(chart, 'Chart.yaml'))) return existsSync(chart) ? { sourceFile: chart } : {}
  let folder = chart
  let names = template.split('/').slice(1)
  for (; names[0] === 'charts' && names[1]; names = names.slice(2)) {
    const { name, ...declaration } = dependencyOf(folder, names[1])
    const unpacked = subchartFolder(folder, name)
    if (!unpacked) return declaration
    folder = unpacked
  }
  const sourceFile = join(folder, ...names)
  const text = orUndefined(() => readTextFile(sourceFile, { regularOnly: true, allowsInvalid: true }))
  if (text === undefined) return {}
  const lines = output.split(/\r\n?|\n/)
  const start = lines.findLastIndex((one, i) => i < line && one.startsWith('---')) + 1
  const end = lines.findIndex((one, i) => i >= line && one.startsWith('---'))
  const sourceLine = templateLineOf(text, lines.slice(start, end < 0 ? undefined : end), line - 1 - start)
  return { sourceFile, ...(sourceLine !== undefined && { sourceLine }) }
}

/** Finds a dependency by the name that Helm prints, which is its alias if it has one. Charts of apiVersion v1 use requirements.yaml. */
function dependencyOf(folder: string, printed: string): Dependency {
  for (const sourceFile of [join(folder, 'Chart.yaml'), join(folder, 'requirements.yaml')]) {
    const document = documentIn(sourceFile)
    const { dependencies } = Object(document?.value)
    const at = Array.isArray(dependencies) ? dependencies.findIndex((one) => (one?.alias || one?.name) === printed) : -1
    if (document && at >= 0) return { name: String(dependencies[at].name), sourceFile, sourceLine: document.lineOf(['dependencies', at]) }
  }
  return { name: printed, sourceFile: join(folder, 'Chart.yaml') }
}

/** Finds a subchart's folder by the name in its Chart.yaml, because the folder may be named differently. */
function subchartFolder(parent: string, name: string): string | undefined {
  const folders = (orUndefined(() => readdirSync(join(parent, 'charts'))) ?? []).map((entry) => join(parent, 'charts', entry))
  return folders.find((folder) => Object(documentIn(join(folder, 'Chart.yaml'))?.value).name === name)
}

const documentIn = (file: string): ReturnType<typeof parseLocatedDocuments>[number] | undefined =>
  orUndefined(() => parseLocatedDocuments(readTextFile(file, { regularOnly: true, allowsInvalid: true }))[0])

function orUndefined<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
