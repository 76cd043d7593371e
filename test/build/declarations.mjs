/** Writes the declarations that the entry points reach. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, entryPoints, join, outputOf, write } from './project.mjs'
import { replacement } from './replacement.mjs'

/** They are .d.cts files, which both kinds of module can import. Only an entry point also has a .d.ts file. */
export async function writeDeclarations() {
  const { default: ts } = await import('typescript')
  const { options } = ts.convertCompilerOptionsFromJson(JSON.parse(readFileSync('tsconfig.json', 'utf8')).compilerOptions, '.')
  const reached = new Set(entryPoints.map(({ source }) => source))
  const program = ts.createProgram([...reached], { ...options, noCheck: true, emitDeclarationOnly: true })
  const relativeImport = /((?:from |import[ (])['"])(\.[^'"]*)\.js(?=['"])/g
  const extensions = replacement(relativeImport, 'the declarations')
  for (const source of reached) {
    const { diagnostics } = program.emit(program.getSourceFile(source), (_, declarations) => {
      const text = declarations.includes('Disposable') ? `/// <reference lib="esnext.disposable" />\n${declarations}` : declarations
      const isEntry = entryPoints.some((entry) => entry.source === source)
      for (const extension of isEntry ? ['.d.ts', '.d.cts'] : ['.d.cts'])
        write(outputOf(source, extension), extensions.apply(text, '$1$2.cjs'))
      for (const [, , path] of text.matchAll(relativeImport))
        if (existsSync(join(dirname(source), `${path}.ts`))) reached.add(join(dirname(source), `${path}.ts`))
    })
    if (diagnostics.length > 0) throw new Error(ts.formatDiagnostics(diagnostics, ts.createCompilerHost(options)))
  }
  extensions.assertMatched()
}
