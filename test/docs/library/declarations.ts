/** The package's entry points and their exports, as TypeScript's checker sees them. */
import { readFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import ts from 'typescript'

export const root = resolve(import.meta.dirname, '../../../..')
const readJson = (file: string) => JSON.parse(readFileSync(join(root, file), 'utf8'))

const sources = Object.entries(readJson('package.json').exports)
  .filter(([, target]) => typeof target !== 'string')
  .map(([path, target]) => ({
    name: `troupe${path.slice(1)}`,
    file: join(root, (target.import ?? target).types.replace(/dist\/(.*)\.d\.c?ts/, '$1.ts')),
  }))
const { options } = ts.convertCompilerOptionsFromJson(readJson('tsconfig.json').compilerOptions, root)
const program = ts.createProgram(
  sources.map(({ file }) => file),
  { ...options, typeRoots: [join(root, 'node_modules/@types')] },
)
export const checker = program.getTypeChecker()

/** Follows imports and re-exports to the declared symbol. */
export const targetOf = (symbol: ts.Symbol): ts.Symbol => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol)

export interface EntryPoint {
  readonly name: string
  /** The name under which each symbol is exported. */
  readonly exports: ReadonlyMap<ts.Symbol, string>
  /** The exports that exist at run time. A class can be exported as a type only. */
  readonly values: readonly ts.Symbol[]
}

export const entryPoints: EntryPoint[] = sources.map(({ name, file }) => {
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)))
  const atRunTime = exported.filter(({ declarations }) => !declarations.some(ts.isTypeOnlyExportDeclaration))
  const values = atRunTime.map(targetOf).filter(({ flags }) => flags & ts.SymbolFlags.Value)
  return { name, exports: new Map(exported.map((symbol) => [targetOf(symbol), symbol.name])), values }
})

export const isImportable = (symbol: ts.Symbol): boolean => entryPoints.some(({ exports }) => exports.has(symbol))

export const fileOf = (node: ts.Node): string => relative(root, node.getSourceFile().fileName).replaceAll('\\', '/')

/** False for the declarations of JavaScript, Node, other packages and the Kubernetes API. */
export const isOwn = (node: ts.Node): boolean => /^src\/(?!kubernetes\/api\/(types\/|meta\/status))/.test(fileOf(node))

/** The doc comment as Markdown. */
export function proseOf(documented: ts.Symbol | ts.Signature): string {
  return markdownOf(ts.displayPartsToString(documented.getDocumentationComment(checker)))
}

/** Joins wrapped lines, links the manual's pages, and escapes what would be read as HTML or emphasis. Code stays as it is. */
export function markdownOf(comment: string): string {
  const convert = (text: string): string =>
    text
      .replace(/(?<!\n)\n(?!\n|- |$)/g, ' ')
      .replace(/<|(?<!\*)\*(?!\*)/g, '\\$&')
      .replace(/docs\/((?:\w+\/)?([\w-]+)\.md(#[\w-]+)?)/g, '[$2](../../$1)')
  return comment
    .split(/(\n*```[\s\S]*?```\n*|`[^`]*`)/)
    .map((part, index) => (index % 2 === 0 ? convert(part) : part))
    .join('')
    .trim()
}
