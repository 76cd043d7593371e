/** The TypeScript programs in programs/, each written against a release, still compile with `strict`. */
import { readdirSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import t from 'tap'
import ts from 'typescript'

t.setTimeout(290_000)

const root = resolve(import.meta.dirname, '../../..')
const folder = join(root, 'test/released/programs')
const files = readdirSync(folder).map((name) => join(folder, name))

// A development build has no declarations. With rootDir and outDir, the compiler maps the package's own exports to their sources.
const settings = { strict: true, module: 'nodenext', lib: ['es2024', 'esnext.disposable'], types: ['node'], rootDir: '.', outDir: 'dist' }
const { options } = ts.convertCompilerOptionsFromJson({ ...settings, typeRoots: ['node_modules/@types'] }, root)
const host = { ...ts.createCompilerHost(options), jsDocParsingMode: ts.JSDocParsingMode.ParseNone }
const program = ts.createProgram(files, options, host)

for (const path of files) {
  const file = program.getSourceFile(path)
  const errors = [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)]
  t.equal(ts.formatDiagnostics(errors, host), '', basename(path))
}
