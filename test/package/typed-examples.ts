/** Compiles the manual's examples and the tests' typed programs against the installed declarations, with TypeScript's `strict`. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import ts from 'typescript'
import { codeBlocks } from '../support/doc-examples.js'

const root = resolve(import.meta.dirname, '../../..')
const pages = ['README.md', ...readdirSync(join(root, 'docs'), { recursive: true }).map((file) => join('docs', file))]
/** An example in JavaScript cannot annotate the parameters of its own functions. */
const unannotatedParameter = [7006, 7019, 7031]
/** In these, the library must supply the type of every parameter. */
const fullyTyped = /README\.md|embed\.md/

/** The examples that use Troupe, and the named files that they may import. Those of a page share a folder that exists only here. */
function examplesOf(page, blocks = codeBlocks(page)) {
  const isCode = ({ language }) => language === 'js' || language === 'ts'
  return blocks.filter(isCode).flatMap(({ language, text, file }, i) => {
    const isFragment = /^await createCluster/.test(text)
    const usesTroupe = isFragment || /(from |require\()'troupe/.test(text)
    if (!usesTroupe && !file) return []
    const name = (file ?? `example-${i + 1}.mjs`).replace(/\.\w+$/, /require\(|module\.exports/.test(text) ? '.cjs' : '.mts')
    const source = isFragment ? `${text}import { createCluster } from 'troupe'` : text
    const allowed = language === 'js' && !fullyTyped.test(page) ? unannotatedParameter : []
    return [[join(root, `${page}.examples`, name), { source, allowed, isChecked: usesTroupe }]]
  })
}

/** The modules in a folder of docs/examples, in the form of code blocks. */
const modulesIn = (folder) =>
  readdirSync(join(root, folder))
    .filter((file) => file.endsWith('.mjs'))
    .map((file) => ({ language: 'js', file, text: readFileSync(join(root, folder, file), 'utf8') }))
const programFolder = join(root, 'test/package/programs')
const programs = readdirSync(programFolder).map((name) => join(programFolder, name))
const jestGlobals = ['test', 'expect', 'beforeAll'].map((name) => `declare const ${name}: typeof import('@jest/globals').${name}`)
/** For an example that continues an earlier one. */
const givenCluster = "declare const cluster: import('troupe').Cluster"
const files = new Map([
  ...pages.filter((page) => page.endsWith('.md')).flatMap((page) => examplesOf(page)),
  ...examplesOf('docs/examples/operator', modulesIn('docs/examples/operator')),
  ...examplesOf('docs/guides/simulate.md', modulesIn('docs/examples/simulate')),
  ...programs.map((path) => [path, { source: readFileSync(path, 'utf8'), isChecked: true }]),
  [join(root, 'example-globals.d.ts'), { source: [...jestGlobals, givenCluster].join('\n') }],
])

function optionsFor(installed) {
  const { exports } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  const paths = Object.entries(exports).flatMap(([name, entry]) =>
    typeof entry === 'string' ? [] : [[`troupe${name.slice(1)}`, [join(installed, (entry.import ?? entry).types)]]],
  )
  const options = {
    strict: true,
    noEmit: true,
    skipLibCheck: true,
    checkJs: true,
    module: 'nodenext',
    target: 'es2023',
    lib: ['es2024', 'esnext.disposable'],
    types: ['node'],
    typeRoots: ['node_modules/@types'],
    paths: Object.fromEntries(paths),
  }
  return ts.convertCompilerOptionsFromJson(options, root).options
}

/** The compiler's errors, as text, for each example. `installed` is the folder of the installed package. */
export function compileExamples(installed) {
  const options = optionsFor(installed)
  const host = {
    ...ts.createCompilerHost(options),
    fileExists: (path) => files.has(resolve(path)) || ts.sys.fileExists(path),
    directoryExists: (path) => path.endsWith('.examples') || ts.sys.directoryExists(path),
    getSourceFile: (path, version) => ts.createSourceFile(path, files.get(resolve(path))?.source ?? readFileSync(path, 'utf8'), version),
  }
  const program = ts.createProgram([...files.keys()], options, host)
  return [...files].flatMap(([path, { allowed = [], isChecked }]) => {
    if (!isChecked) return []
    const file = program.getSourceFile(path)
    const problems = [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)]
    const errors = ts.formatDiagnostics(
      problems.filter(({ code }) => !allowed.includes(code)),
      host,
    )
    return [{ name: path.slice(root.length + 1), errors }]
  })
}
