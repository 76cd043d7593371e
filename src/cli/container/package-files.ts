/** Lists the files of the installed package and its dependencies, in a layout without links that works on any Linux. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CodedError } from '../../base/errors.js'

/** Copied if they are installed: koffi, which some faults need, and the log add-on's exporters. */
const optionalPackages = ['koffi', '@elastic/elasticsearch', '@opensearch-project/opensearch']
/** Native modules and V8's cached code belong to the host. The others are not needed to run. */
const isPortable = (file: string): boolean => !/\.(node|bare|cjs\.code(\.gz)?|map|d\.[cm]?ts)$/.test(file)

interface Placed {
  readonly source: string
  /** Its folder in the layout, with a final slash unless it is the root. */
  readonly target: string
  readonly parent?: Placed
  /** The packages in its own node_modules. */
  readonly modules: Map<string, Placed>
}

/** The source of each file, by its path in the layout. Native modules are left out. */
export function packageFiles(directory: string): Map<string, string> {
  const root: Placed = { source: realpathSync(directory), target: '', modules: new Map() }
  const files = new Map([['package.json', join(root.source, 'package.json')]])
  for (const folder of ['dist/actors', 'dist/src']) addFolder(files, join(root.source, folder), `${folder}/`)
  const queue = [root]
  for (const dependent of queue)
    for (const [name, source] of dependenciesOf(dependent.source, dependent === root ? optionalPackages : [])) {
      const visible = visibleFrom(dependent, name)
      if (visible?.source === source) continue
      // The first version of a package goes to the top, and any other below the package that needs it.
      const parent = visible ? dependent : root
      const placed = { source, target: `${parent.target}node_modules/${name}/`, parent, modules: new Map() }
      parent.modules.set(name, placed)
      queue.push(placed)
      addFolder(files, source, placed.target)
    }
  return files
}

/** Every file of a package, by its path in the layout, if that version is installed for the package in `directory`. */
export function nativePackageFiles(name: string, version: string, directory: string): Map<string, string> | undefined {
  const source = locate(name, directory)
  if (!source || JSON.parse(readFileSync(join(source, 'package.json'), 'utf8')).version !== version) return undefined
  const files = new Map<string, string>()
  addFolder(files, source, `node_modules/${name}/`, () => true)
  return files
}

const visibleFrom = (from: Placed | undefined, name: string): Placed | undefined =>
  from && (from.modules.get(name) ?? visibleFrom(from.parent, name))

function dependenciesOf(directory: string, ifInstalled: readonly string[]): [name: string, source: string][] {
  const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
  const required = Object.keys(manifest.dependencies ?? {}).filter((name) => !manifest.optionalDependencies?.[name])
  return [...required, ...ifInstalled].flatMap((name): [string, string][] => {
    const source = locate(name, directory)
    if (source) return [[name, source]]
    if (ifInstalled.includes(name)) return []
    throw new CodedError(
      'RuntimeUnavailable',
      `Cannot build the image: "${name}", which ${manifest.name} needs, is in no node_modules folder`,
    )
  })
}

/** Node's lookup. require.resolve() would fail for a package that does not export its package.json. */
function locate(name: string, from: string): string | undefined {
  const candidate = join(from, 'node_modules', name)
  if (existsSync(join(candidate, 'package.json'))) return realpathSync(candidate)
  return dirname(from) === from ? undefined : locate(name, dirname(from))
}

function addFolder(files: Map<string, string>, source: string, target: string, isWanted = isPortable): void {
  for (const entry of readdirSync(source, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))) {
    if (entry.name === 'node_modules' || entry.name.startsWith('.')) continue
    if (entry.isDirectory()) addFolder(files, join(source, entry.name), `${target}${entry.name}/`, isWanted)
    else if (isWanted(entry.name)) files.set(target + entry.name, join(source, entry.name))
  }
}
