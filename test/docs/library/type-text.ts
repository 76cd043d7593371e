/**
 * Prints a type on one line. It keeps the symbols of the types that it names, so that they can become links. A user has no use for the name
 * of a type that cannot be imported, so such a type is written out in place if it is plain data.
 */
import ts from 'typescript'
import { checker, isImportable, isOwn, proseOf, targetOf } from './declarations.js'
import { hasOwnFields, isComputed, sortedFields } from './fields.js'

export interface TypeText {
  /** Code, and the package's own types between it. */
  readonly parts: readonly (string | ts.Symbol)[]
  /** Inline object types with doc comments, and objects that are written out. `parts` has only the names of their fields. */
  readonly objects: readonly ts.Type[]
  /** The comments of the types that are written out, without their first sentence, which says what the field's comment says. */
  readonly notes: readonly string[]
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

/** Nested unions would be printed in parentheses. */
const unionOf = (types: readonly ts.TypeNode[]): ts.TypeNode =>
  factory.createUnionTypeNode(types.flatMap((type) => (ts.isUnionTypeNode(type) ? type.types : type)))

/** `readonly` is left out, and so is the `undefined` of something optional. */
export function typeText(type: ts.Node, isOptional = false): TypeText {
  const symbols: ts.Symbol[] = []
  const objects: ts.Type[] = []
  const notes: string[] = []
  /** The arguments of the generic aliases that are written out, by type parameter. */
  const typeArguments = new Map<ts.Symbol, ts.Node>()

  function reference(node: ts.TypeReferenceNode | ts.ImportTypeNode): ts.Node {
    const symbol = symbolNamedBy(node)
    if (symbol.name === 'Readonly') return simplify(node.typeArguments[0])
    if (typeArguments.has(symbol)) return typeArguments.get(symbol)
    const isNamed = !(symbol.flags & ts.SymbolFlags.TypeParameter) && symbol.declarations.every(isOwn)
    const written = isNamed && !isImportable(symbol) && writeOut(node, symbol)
    if (!written)
      return factory.createTypeReferenceNode(isNamed ? `@@${symbols.push(symbol) - 1}@@` : symbol.name, node.typeArguments?.map(simplify))
    const note = /\.\s+(\S.*)/s.exec(proseOf(symbol))?.[1]
    if (note) notes.push(note)
    return written
  }

  /** Returns undefined for a type that needs a section: one that has methods or commented alternatives, or that is computed. */
  function writeOut(node: ts.TypeReferenceNode | ts.ImportTypeNode, symbol: ts.Symbol): ts.Node | undefined {
    const alias = symbol.declarations.find(ts.isTypeAliasDeclaration)
    if (alias && ts.isUnionTypeNode(alias.type) && alias.type.getFullText().includes('/**')) return undefined
    const type = isInSource(node) ? checker.getTypeFromTypeNode(node) : checker.getDeclaredTypeOfSymbol(symbol)
    const isGenericAlias = alias?.typeParameters && !isComputed(alias.type)
    if (!isGenericAlias && hasOwnFields(type)) return fieldNamesOf(type)
    if (!alias || isComputed(alias.type)) return undefined
    for (const [i, argument] of (node.typeArguments ?? []).entries()) typeArguments.set(alias.typeParameters[i].symbol, simplify(argument))
    return simplify(alias.type)
  }

  function fieldNamesOf(object: ts.Type): ts.Node | undefined {
    const fields = sortedFields(object)
    if (fields.some(({ flags }) => flags & ts.SymbolFlags.Method)) return undefined
    if (!objects.includes(object)) objects.push(object)
    const names = fields.map(({ name, flags }) => (flags & ts.SymbolFlags.Optional ? `${name}?` : name))
    return factory.createTypeReferenceNode(`{ ${names.join(', ')} }`)
  }

  function union(node: ts.UnionTypeNode): ts.Node {
    const hidesUndefined = node === type ? isOptional : node.parent?.questionToken
    const types = node.types.filter(({ kind }) => !hidesUndefined || kind !== SyntaxKind.UndefinedKeyword)
    if (types.length === 1) return simplify(types[0])
    return unionOf((isInSource(node) ? types : sortedLiterals(types)).map(simplify))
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
    if (result) return ts.isUnionTypeNode(result) ? unionOf(result.types.map(simplify)) : simplify(result)
    if (ts.isTypeReferenceNode(node) || ts.isImportTypeNode(node)) return reference(node)
    if (ts.isUnionTypeNode(node)) return union(node)
    if (ts.isParameter(node)) return parameter(node)
    if (ts.isTypeLiteralNode(node) && isInSource(node) && checker.getTypeFromTypeNode(node).getProperties().some(proseOf)) {
      objects.push(checker.getTypeFromTypeNode(node))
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
  return { parts: parts.filter(Boolean), objects, notes }
}
