/** Decides which fields of a type the reference lists, and in which order. */
import ts from 'typescript'
import { fileOf, isOwn } from './declarations.js'

/** A field with the tag `@internal` serves Troupe's own code. */
function isPublic(field: ts.Symbol): boolean {
  const [declaration] = field.declarations ?? []
  if (!declaration) return true
  const isPrivate = field.name.startsWith('#') || ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier
  const isInternal = field.getJsDocTags().some(({ name }) => name === 'internal')
  return !isPrivate && !isInternal && !declaration.getSourceFile().isDeclarationFile
}

/** The type's own fields first, then the others as their sources list them. The checker's order is arbitrary after Pick and Omit. */
export function sortedFields(type: ts.Type): ts.Symbol[] {
  const keyOf = ({ declarations: [node] = [], name }: ts.Symbol): string =>
    node ? `${type.symbol?.declarations?.includes(node.parent) ? 0 : 1} ${fileOf(node)} ${node.pos}` : name
  return type
    .getProperties()
    .filter(isPublic)
    .sort((a, b) => keyOf(a).localeCompare(keyOf(b), 'en', { numeric: true }))
}

export function hasOwnFields(type: ts.Type): boolean {
  const isObject = (type.isIntersection() ? type.types : [type]).every(
    ({ flags }) => flags & (ts.TypeFlags.Object | ts.TypeFlags.NonPrimitive),
  )
  return isObject && type.getProperties().some(({ declarations }) => declarations?.some(isOwn))
}

export const isComputed = (node: ts.Node): boolean =>
  ts.isConditionalTypeNode(node) || node.typeName?.text === 'ReturnType' || Boolean(node.forEachChild(isComputed))
