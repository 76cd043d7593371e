/** Describes one export or type as data: its signatures, or its fields with the inherited ones included. */
import ts from 'typescript'
import { checker, isImportable, isOwn, markdownOf, proseOf } from './declarations.js'
import { hasOwnFields, isComputed, sortedFields } from './fields.js'
import { signatureSyntaxOf, syntaxOf, type TypeText, typeText } from './type-text.js'

/** A field, a constant, or one signature of a function. */
export interface Member {
  readonly name: string
  readonly isCall: boolean
  readonly type: TypeText
  readonly prose: string
  /** The fields of the inline objects in its type. */
  readonly nested: readonly Member[]
  readonly declaration?: ts.Declaration
}

export interface Definition {
  /** Its base types from JavaScript, such as AsyncDisposable, whose members are not listed. */
  readonly bases?: readonly TypeText[]
  /** What the type stands for, if it is no plain object. */
  readonly alias?: TypeText
  /** Replaces `alias` for a union of objects or of documented values. They have no names. */
  readonly alternatives?: readonly Member[]
  readonly members: readonly Member[]
}

/** The objects whose fields are being listed, each inside the one before it. */
const enclosing = new Set<ts.Type>()

function nestedIn({ objects }: TypeText): Member[] {
  return objects.flatMap((object) => {
    if (enclosing.has(object)) throw new Error(`${checker.typeToString(object)} contains itself, so an entry point must export it`)
    enclosing.add(object)
    const members = membersOf(object)
    enclosing.delete(object)
    return members
  })
}

/** A member also has what the comments of the types that are written out in it add. */
const withNotes = (prose: string, { notes }: TypeText): string => [prose, ...new Set(notes)].join(' ').trim()

/** An inherited field's own fields are listed only in the base type, if that has a section. */
function isListedInBase({ declaration }: Member, type: ts.Type): boolean {
  const owner = declaration?.parent?.symbol
  return owner !== undefined && owner !== type.symbol && isImportable(owner)
}

function callOf(name: string, signature: ts.Signature, prose: string): Member {
  const { declaration } = signature
  // The source has the names that its author chose. It does not apply once a base type's parameters are filled in.
  const declared = checker.getSignatureFromDeclaration(declaration)
  const isAsWritten = checker.signatureToString(declared) === checker.signatureToString(signature)
  const result = declaration.type ?? syntaxOf(signature.getReturnType())
  const type = typeText(
    isAsWritten ? ts.factory.createCallSignature(declaration.typeParameters, declaration.parameters, result) : signatureSyntaxOf(signature),
  )
  return { name, isCall: true, type, prose: withNotes(prose, type), nested: nestedIn(type), declaration }
}

/** One member for a field or a constant, and one for each overload of a function. */
export function describeValue(symbol: ts.Symbol, bareName = checker.symbolToString(symbol)): Member[] {
  const declaration = symbol.declarations?.[0]
  const isOptional = Boolean(symbol.flags & ts.SymbolFlags.Optional)
  const name = isOptional ? `${bareName}?` : bareName
  const actual = checker.getTypeOfSymbol(symbol)
  const present = actual.getNonNullableType()
  const prose = proseOf(symbol)
  if (symbol.flags & ts.SymbolFlags.Class) return present.getConstructSignatures().map((one) => callOf(`new ${name}`, one, prose))
  const signatures = declaration && ts.isPropertySignature(declaration) ? [] : present.getCallSignatures()
  if (signatures.length > 0 && !ts.isPropertyAssignment(declaration))
    return signatures.map((one) => callOf(name, one, proseOf(one) || prose))
  const isAsWritten = declaration?.type && checker.getTypeFromTypeNode(declaration.type).getNonNullableType() === present
  const type = typeText(isAsWritten ? declaration.type : syntaxOf(actual), isOptional)
  return [{ name, isCall: false, type, prose: withNotes(prose, type), nested: nestedIn(type), declaration }]
}

function membersOf(type: ts.Type): Member[] {
  const calls = type.getCallSignatures().map((signature) => callOf('', signature, proseOf(signature)))
  const fields = sortedFields(type)
  const others = checker.getIndexInfosOfType(type).map((index) => ({
    name: `[key: ${checker.typeToString(index.keyType)}]`,
    isCall: false,
    type: typeText(syntaxOf(index.type)),
    prose: 'Any other field.',
    nested: [],
  }))
  const named = fields
    .flatMap((field) => describeValue(field))
    .map((member) => (isListedInBase(member, type) ? { ...member, nested: [] } : member))
  return [...calls, ...named, ...others]
}

/** TypeScript attaches no doc comment to an alternative, so it is read from the text in front of the `|`. */
function alternativesOf(union: ts.UnionTypeNode): Member[] {
  return union.types.map((node, index) => {
    const before = union.getSourceFile().text.slice(union.types[index - 1]?.end ?? union.pos, node.getStart())
    const comment = /\/\*\*(.*?)\*\//s.exec(before)?.[1] ?? ''
    const type = typeText(node)
    const named = ts.isTypeReferenceNode(node) && type.objects[0]?.symbol
    const prose = named ? proseOf(named) : markdownOf(comment.replace(/\s*\n\s*\*? ?/g, ' '))
    return { name: '', isCall: false, type, prose, nested: nestedIn(type) }
  })
}

function builtInBasesOf(type: ts.Type): TypeText[] {
  const isBuiltIn = ({ symbol }: ts.Type): boolean => Boolean(symbol?.flags & ts.SymbolFlags.Interface) && !symbol.declarations.some(isOwn)
  return (type.getBaseTypes() ?? []).flatMap((base) => (isBuiltIn(base) ? [typeText(syntaxOf(base))] : builtInBasesOf(base)))
}

export function describeType(symbol: ts.Symbol): Definition {
  const type = checker.getDeclaredTypeOfSymbol(symbol)
  const { type: written, typeParameters } = symbol.declarations.find(ts.isTypeAliasDeclaration) ?? {}
  if (!written) return { bases: builtInBasesOf(type), members: membersOf(type) }
  const isSecondName = ts.isTypeReferenceNode(written) && !written.typeArguments
  if (!isSecondName && !typeParameters && hasOwnFields(type)) return { members: membersOf(type) }
  // The doc comment of a computed type says more than its code.
  if (typeParameters && isComputed(written)) return { members: [] }
  // A union of objects or of commented values, which may have common fields, as in `{ atMs } & ({ ... } | { ... })`.
  const parts = ts.isIntersectionTypeNode(written)
    ? written.types.map((part) => (ts.isParenthesizedTypeNode(part) ? part.type : part))
    : [written]
  const isListed = (part: ts.TypeNode): boolean => /\/\*\*|{\s/.test(part.getFullText()) || typeText(part).objects.length > 1
  const union = parts.find((part) => ts.isUnionTypeNode(part) && isListed(part))
  if (union) {
    const common = parts.filter((part) => part !== union).flatMap((part) => membersOf(checker.getTypeFromTypeNode(part)))
    return { alternatives: alternativesOf(union), members: common }
  }
  const alias = typeText(written)
  return { alias, members: nestedIn(alias) }
}

const withNested = (member: Member): Member[] => [member, ...member.nested.flatMap(withNested)]

/** The package's own types that a definition names. */
export function typesNamedBy({ bases = [], alias, alternatives = [], members }: Definition): ts.Symbol[] {
  const parts = [...alternatives, ...members].flatMap(withNested).flatMap(({ type }) => type.parts)
  return [...bases.flatMap((base) => base.parts), ...(alias?.parts ?? []), ...parts].filter((part) => typeof part !== 'string')
}
