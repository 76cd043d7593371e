/** Prints a type on one line, and keeps the symbols of the types that it names so that they can become links. */
import ts from 'typescript'
import { checker, isOwn, proseOf, targetOf } from './declarations.js'

export interface TypeText {
  /** Code, and the package's own types between it. */
  readonly parts: readonly (string | ts.Symbol)[]
  /** Inline object types with doc comments. `parts` has only the names of their fields. */
  readonly objects: readonly ts.TypeLiteralNode[]
}

const { factory, NodeBuilderFlags, SyntaxKind } = ts
const printer = ts.createPrinter({ removeComments: true })
const noFile = ts.createSourceFile('none.ts', '', ts.ScriptTarget.Latest)
const builderFlags = NodeBuilderFlags.NoTruncation | NodeBuilderFlags.UseAliasDefinedOutsideCurrentScope | NodeBuilderFlags.IgnoreErrors

/** Syntax for a type that the checker computed. */
export const syntaxOf = (type: ts.Type, flags = NodeBuilderFlags.None): ts.TypeNode =>
  checker.typeToTypeNode(type, undefined, builderFlags | flags)

export const signatureSyntaxOf = (signature: ts.Signature): ts.Node =>
  checker.signatureToSignatureDeclaration(signature, SyntaxKind.CallSignature, undefined, builderFlags)

const isInSource = (node: ts.Node): boolean => !(node.flags & ts.NodeFlags.Synthesized)

/** Such as `Plan['stage']` or `ReturnType<typeof parse>`, where the reader needs the result. */
const isLookup = (node: ts.Node): boolean =>
  ts.isIndexedAccessTypeNode(node) ||
  ts.isTypeQueryNode(node) ||
  (ts.isTypeOperatorNode(node) && node.operator === SyntaxKind.KeyOfKeyword) ||
  (ts.isTypeReferenceNode(node) && /^(ReturnType|Awaited|NonNullable|Exclude)$/.test(node.typeName.getText()))

/** The checker's order depends on which types it met first, so an unrelated change would reorder a page. */
function sortedLiterals(types: readonly ts.TypeNode[]): ts.TypeNode[] {
  const literals = types.filter((type) => type.literal?.text !== undefined)
  return [
    ...literals.sort((a, b) => a.literal.text.localeCompare(b.literal.text, 'en')),
    ...types.filter((type) => !literals.includes(type)),
  ]
}

/** What a lookup stands for, unless it depends on a type parameter. The items of a constant list keep their order. */
function resultOf(lookup: ts.TypeNode): ts.TypeNode | undefined {
  const type = checker.getTypeFromTypeNode(lookup)
  if (type.flags & ts.TypeFlags.Instantiable) return undefined
  const list = lookup.indexType?.kind === SyntaxKind.NumberKeyword && checker.getTypeFromTypeNode(lookup.objectType)
  if (list && checker.isTupleType(list)) return factory.createUnionTypeNode(checker.getTypeArguments(list).map((item) => syntaxOf(item)))
  const keepsName = type.aliasSymbol?.declarations.some((alias) => isOwn(alias) && alias !== lookup.parent)
  const result = syntaxOf(type, keepsName ? NodeBuilderFlags.None : NodeBuilderFlags.InTypeAlias)
  return ts.isUnionTypeNode(result) ? factory.createUnionTypeNode(sortedLiterals(result.types)) : result
}

function symbolNamedBy(node: ts.TypeReferenceNode | ts.ImportTypeNode): ts.Symbol {
  const qualified = node.typeName ?? node.qualifier
  const name = qualified.right ?? qualified
  const found = name.symbol ?? checker.getSymbolAtLocation(name)
  if (!found || !targetOf(found).declarations) throw new Error(`The type ${name.text} is not defined`)
  return targetOf(found)
}

/** `readonly` is left out, and so is the `undefined` of something optional. */
export function typeText(type: ts.Node, isOptional = false): TypeText {
  const symbols: ts.Symbol[] = []
  const objects: ts.TypeLiteralNode[] = []

  function reference(node: ts.TypeReferenceNode | ts.ImportTypeNode): ts.Node {
    const symbol = symbolNamedBy(node)
    if (symbol.name === 'Readonly') return simplify(node.typeArguments[0])
    const isLinked = !(symbol.flags & ts.SymbolFlags.TypeParameter) && symbol.declarations.every(isOwn)
    return factory.createTypeReferenceNode(isLinked ? `@@${symbols.push(symbol) - 1}@@` : symbol.name, node.typeArguments?.map(simplify))
  }

  function union(node: ts.UnionTypeNode): ts.Node {
    const hidesUndefined = node === type ? isOptional : node.parent?.questionToken
    const types = node.types.filter(({ kind }) => !hidesUndefined || kind !== SyntaxKind.UndefinedKeyword)
    if (types.length === 1) return simplify(types[0])
    return factory.createUnionTypeNode((isInSource(node) ? types : sortedLiterals(types)).map(simplify))
  }

  function parameter({ dotDotDotToken, name, questionToken, initializer, type }: ts.ParameterDeclaration): ts.Node {
    const optional = (questionToken ?? initializer) && factory.createToken(SyntaxKind.QuestionToken)
    const declared = type ?? syntaxOf(checker.getTypeAtLocation(name))
    return factory.createParameterDeclaration(undefined, dotDotDotToken, name.text ?? 'options', optional, simplify(declared))
  }

  function simplify(node: ts.Node): ts.Node | undefined {
    if (node.kind === SyntaxKind.ReadonlyKeyword) return undefined
    if (ts.isTypeOperatorNode(node) && node.operator === SyntaxKind.ReadonlyKeyword) return simplify(node.type)
    if (ts.isStringLiteral(node)) return factory.createStringLiteral(node.text, true)
    if (ts.isNumericLiteral(node)) return factory.createNumericLiteral(node.text)
    if (ts.isTemplateLiteralToken(node)) return factory.createTemplateLiteralLikeNode(node.kind, node.text)
    // The printer puts back the parentheses that are needed.
    if (ts.isParenthesizedTypeNode(node)) return simplify(node.type)
    const result = isInSource(node) && isLookup(node) && resultOf(node)
    if (result) return ts.isUnionTypeNode(result) ? factory.createUnionTypeNode(result.types.map(simplify)) : simplify(result)
    if (ts.isTypeReferenceNode(node) || ts.isImportTypeNode(node)) return reference(node)
    if (ts.isUnionTypeNode(node)) return union(node)
    if (ts.isParameter(node)) return parameter(node)
    if (ts.isTypeLiteralNode(node) && isInSource(node) && checker.getTypeFromTypeNode(node).getProperties().some(proseOf)) {
      objects.push(node)
      const names = node.members.map(({ name, questionToken }) => (name?.getText() ?? '...') + (questionToken ? '?' : ''))
      return factory.createTypeReferenceNode(`{ ${names.join(', ')} }`)
    }
    return ts.visitEachChild(node, simplify, undefined)
  }

  const text = printer
    .printNode(ts.EmitHint.Unspecified, simplify(type), noFile)
    .replace(/\s+/g, ' ')
    .replace(/;(?= }|$)|(?<=\[) | (?=\])/g, '')
  const parts = text.split('@@').map((part, index) => (index % 2 === 0 ? part : symbols[Number(part)]))
  return { parts: parts.filter(Boolean), objects }
}
