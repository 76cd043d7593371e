/**
 * Reads what a file of the checkout can load, start or open, from the paths in its text. A reference is the start of a path from the
 * checkout's root, so `docs/` is a folder and `src/a.ts` covers `src/a.tsx`. The target need not exist, because a change may have deleted it.
 */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

interface Source {
  /** The text without comments and type imports. */
  readonly code: string
  readonly references: readonly string[]
}

const withText = /\.([cm]?[jt]sx?|css|html|sh)$|Containerfile$/
const unused = /^\s*(\/\/|\/\*\*|\* ).*|^(import|export) type (\{[^}]*\}|[\w* ]+) from '.*'/gm
/** The start of a string, up to a variable or a character that no file name has. */
const quotedPath = /['"`]([\w./@-]+)(\$\{|['"`])/g
/** A path in the middle of a string, such as a shell command. */
const embeddedPath = /(?<![\w.-]|\.\/)((?:dist|src|docs|test)\/[\w./-]+)(\$\{)?/g
const packageImport = /(?:from|import|require)[ (]\\?['"`]troupe([\w/-]*)(\$\{)?/g
const resolvesPath = /import\.meta|import\(/
/** A word such as `test` or `actors` names a folder only in a module that reads the checkout. */
const readsCheckout = /import\.meta\.dirname, '[./]+'|import \{[^}]*\broot\b|(Sync|pathsIn|readCatalog)\('(src|actors|docs|test)'|\['src', /

/** The sources of the build products that no single file compiles to. Each rule matches the start of a path under dist/. */
const buildProducts: Readonly<Record<string, readonly string[]>> = {
  'src/cluster/sim/mutants/patched.mjs': ['src/cluster/sim/'],
  'src/kubernetes/api/generated/descriptions.json.gz': ['src/kubernetes/api/generated/'],
  'src/kubernetes/apiserver/bootstrap/templates.json.gz': ['src/kubernetes/apiserver/bootstrap/templates.ts'],
  'src/study/dashboard/assets/': ['src/study/dashboard/ui/'],
  'src/study/site/assets/': ['src/study/site/', 'src/study/dashboard/ui/icon.svg'],
}

/** A test that names the checkout itself can install or run the package. It still has to name the pages and tests that it reads. */
const wholePackage = ['src/', 'actors/', 'docs/examples/']

/** These only mount the checkout where a container or another user can read it, and name the programs that they run from it. */
const mountsCheckout = ['test/support/oci.ts', 'test/kubernetes/node/csi/volumes.test.ts']

/** The source of an entry point has its name. */
const entriesOf = (subpath: string): string[] =>
  subpath === '' ? ['src/library/index.ts'] : [`src/library${subpath}.ts`, `src/library/runners${subpath}.ts`]

function sourcesOf(path: string, isComputed: boolean): readonly string[] {
  // The rest of a computed path from the root is in another string.
  if (/^\.?\/?$/.test(path)) return isComputed ? [] : wholePackage
  if (/^dist\/?$/.test(path)) return wholePackage
  const source = path.replace(/^dist\//, '')
  const product = Object.keys(buildProducts).find((name) => source.startsWith(name))
  if (product) return buildProducts[product]
  if (isComputed || source.endsWith('/')) return [source]
  return [source.replace(/\.c?js$/, '.ts'), `${source}/`, ...(/\.c?js$/.test(source) ? [source] : [])]
}

/** The build makes the product name each of its files in an import or in `new URL(path, import.meta.url)`. */
function productReferences(file: string, code: string): string[] {
  const paths = [...code.matchAll(quotedPath)].filter(([, name]) => /^\.\.?\/.*\w/.test(name))
  return paths.flatMap(([, name, end]) => sourcesOf(posix.join('dist', file, '..', name), end === '${'))
}

/** A path in a test may start at the test's folder, in the sources or in dist/, or at the checkout's root. */
function testReferences(file: string, code: string): string[] {
  const takesWords = readsCheckout.test(code)
  const pathsOf = (name: string, line: string): string[] => {
    const besideFile = posix.join(file.endsWith('.ts') ? 'dist' : '', file, '..', name)
    if (besideFile === '.' && mountsCheckout.includes(file)) return []
    if (/^[./]+$/.test(name)) return resolvesPath.test(line) && name.startsWith('.') ? [besideFile] : []
    if (name.startsWith('/')) return []
    if (/^\.\.?\//.test(name)) return [besideFile]
    return /[./]/.test(name) || takesWords ? [name, besideFile] : []
  }
  const named = code.split('\n').flatMap((line) => {
    const matches = [...line.matchAll(quotedPath), ...line.matchAll(embeddedPath)]
    return matches.flatMap(([, name, end]) => pathsOf(name, line).flatMap((path) => sourcesOf(path, end === '${')))
  })
  const entries = [...code.matchAll(packageImport)].flatMap(([, subpath, variable]) => (variable ? 'src/library/' : entriesOf(subpath)))
  return [...named, ...entries]
}

export function readSource(root: string, file: string): Source {
  // An archive can hold programs that import the package, and commands to run.
  if (/\.tar\b/.test(file)) return { code: '', references: wholePackage }
  if (!withText.test(file)) return { code: '', references: [] }
  const code = readFileSync(join(root, file), 'utf8').replace(unused, '')
  const isProduct = /^(src|actors)\/.*\.\w+$/.test(file)
  return { code, references: [...new Set(isProduct ? productReferences(file, code) : testReferences(file, code))] }
}
