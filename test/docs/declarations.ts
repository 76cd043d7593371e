/** Finds declarations by following imports and exports. It parses only the files on the way, and so needs no type checker. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from 'typescript'

export type Declaration = ts.DeclarationStatement | ts.VariableDeclaration

const parsed = new Map<string, ts.SourceFile>()

export function sourceFile(path: string): ts.SourceFile {
  if (!parsed.has(path)) parsed.set(path, ts.createSourceFile(path, readFileSync(path, 'utf8'), ts.ScriptTarget.Latest, true))
  return parsed.get(path)
}

const declarationsIn = (file: ts.SourceFile): Declaration[] =>
  file.statements.flatMap((node) => (ts.isVariableStatement(node) ? [...node.declarationList.declarations] : node.name ? [node] : []))

/** Undefined for a global, or a name from another package. */
function declarationOf(name: string, file: ts.SourceFile): Declaration | undefined {
  const local = declarationsIn(file).find((node) => node.name.text === name)
  if (local) return local
  for (const { moduleSpecifier, importClause, exportClause } of file.statements) {
    const binding = (exportClause ?? importClause?.namedBindings)?.elements?.find((element) => element.name.text === name)
    if (!binding || !moduleSpecifier?.text.startsWith('.')) continue
    const path = join(file.fileName, '..', moduleSpecifier.text.replace(/\.js$/, '.ts'))
    return declarationOf((binding.propertyName ?? binding.name).text, sourceFile(path))
  }
}

/** The exported functions, classes and constants. */
export function exportedValues(file: ts.SourceFile): Declaration[] {
  const own = declarationsIn(file).filter((node) => ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Export)
  const forwarded = file.statements
    .filter((node) => ts.isExportDeclaration(node) && !node.isTypeOnly)
    .flatMap(({ exportClause }) => {
      if (!exportClause?.elements) throw new Error(`${file.fileName} must export by name`)
      return exportClause.elements.map(({ name }) => declarationOf(name.text, file))
    })
  return [...own, ...forwarded].filter((node) => !ts.isInterfaceDeclaration(node) && !ts.isTypeAliasDeclaration(node))
}

/** The declarations of the types that are named within `node`. */
export function typesIn(node: ts.Node): Declaration[] {
  const name = ts.isTypeReferenceNode(node) ? node.typeName : ts.isExpressionWithTypeArguments(node) ? node.expression : undefined
  const found = [name && declarationOf(name.getText(), node.getSourceFile())].filter(Boolean)
  node.forEachChild((child) => void found.push(...typesIn(child)))
  return found
}

export const commentOf = (node: ts.Node): string => ts.getTextOfJSDocComment(ts.getJSDocCommentsAndTags(node).at(-1)?.comment) ?? ''
