/** Adds up c8's line coverage for each folder of src/. Branches and functions are left out: V8 counts none in code that never loaded. */
import { relative } from 'node:path'

/** The content of coverage-summary.json: the counts by absolute path, and under the key "total". */
type CoverageSummary = Record<string, { lines: { total: number; covered: number } }>

/** Returns a Markdown table. Files directly in `sourceDir` count only towards the last row, which is the total. */
export function coverageTable(summary: CoverageSummary, sourceDir: string): string {
  const files = Object.entries(summary)
    .filter(([path]) => path !== 'total')
    .map(([path, { lines }]) => ({ parts: relative(sourceDir, path).split(/[\\/]/), ...lines }))
    .filter(({ parts, total }) => parts[0] !== '..' && total > 0)
  if (files.length === 0) throw new Error(`The coverage report has no file in ${sourceDir}`)
  const rowOf = (name: string, members: typeof files): string => {
    const [total, covered] = ['total', 'covered'].map((count) => members.reduce((sum, file) => sum + file[count], 0))
    return `| ${name} | ${total.toLocaleString('en-US')} | ${Math.floor((100 * covered) / total)} % |`
  }
  const folders = [...new Set(files.flatMap(({ parts }) => (parts.length > 1 ? [parts[0]] : [])))].sort()
  const filesIn = (folder: string) => files.filter(({ parts }) => parts[0] === folder)
  const rows = [...folders.map((folder) => rowOf(`\`${folder}\``, filesIn(folder))), rowOf('All', files)]
  return ['| Folder | Lines | Covered |', '|---|---|---|', ...rows].join('\n')
}
