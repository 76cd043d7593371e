/** Reads generated tables back as lines, so that two releases can be compared. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Maps `SECTION KEY` to each line. src/kubernetes/api/releases.ts finds the lines in the same way. */
function linesOf(table) {
  let section = ''
  return table.split('\n').flatMap((line) => {
    const heading = /^(?:# |(?=io\.k8s\.))(\S+)/.exec(line)
    if (heading) section = heading[1]
    return heading ? [] : [[`${section} ${/^[^ ;=\t]+/.exec(line)}`.trim(), line]]
  })
}

/** Reads the output of api-tables.mjs under a repository's root. */
export function readTables(root) {
  const folder = join(root, 'src/kubernetes/api/generated')
  const constants = readdirSync(folder).flatMap((file) => [
    ...readFileSync(join(folder, file), 'utf8').matchAll(/const (\w+) = `([^`]*)`/g),
  ])
  const named = Object.fromEntries(constants.map(([, name, text]) => [name, text]))
  const tables = Object.values(named).filter((text) => text.startsWith('io.k8s.'))
  return {
    tables,
    types: new Map(tables.flatMap(linesOf)),
    resources: new Map(linesOf(`${named.resources}\n${named.disabledResources}`)),
    enums: new Map(linesOf(named.enums)),
    columns: new Map(linesOf(named.columns)),
    groupVersions: named.groupVersions,
    apis: named.order.split(' '),
  }
}
