/** Finds the code that serves only assertions. A change to it cannot alter what a correct cluster does, so it is no site for a mutant. */
import { createRequire } from 'node:module'
import { grouped } from '../../../src/base/lists.js'

export const ts = createRequire(import.meta.url)('typescript')

export function nodesIn(root, nodes = []) {
  nodes.push(root)
  root.forEachChild((child) => void nodesIn(child, nodes))
  return nodes
}

const isExported = (node) => node.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword) === true
const calleeOf = (node) => (ts.isCallExpression(node) ? node.expression.getText().replace(/^this\./, '') : undefined)
const nameOf = (node) => (node.name ?? node.parent.name)?.getText()

/** `names` are the functions that only assert. */
function onlyAsserts(node, names) {
  // By convention, a method `check` asserts the invariants of its object.
  if (ts.isExpressionStatement(node)) return names.has(calleeOf(node.expression)) || /\.check$/.test(calleeOf(node.expression) ?? '')
  if (ts.isIfStatement(node)) return [node.thenStatement, node.elseStatement ?? []].flat().every((branch) => onlyAsserts(branch, names))
  if (ts.isIterationStatement(node, false)) return onlyAsserts(node.statement, names)
  if (ts.isBlock(node)) return node.statements.length > 0 && node.statements.every((statement) => onlyAsserts(statement, names))
  return names.has(calleeOf(node))
}

/** Whether a function asserts, returns nothing, and changes only values that it has created. */
function isAssertingHelper(declaration, names) {
  const { body } = declaration
  if (!ts.isBlock(body)) return names.has(calleeOf(body))
  const nodes = nodesIn(body)
  const isNew = (value) => ts.isNewExpression(value) || ts.isLiteralExpression(value) || /^[[{]/.test(value.getText())
  const own = nodes.filter((node) => ts.isVariableDeclaration(node) && node.initializer && isNew(node.initializer)).map(nameOf)
  const locals = nodes.filter(ts.isVariableDeclaration).map(nameOf)
  const changesOwn = (text) => own.includes(/\w+/.exec(text)[0]) || locals.includes(/^\w+(?=\+\+|--| \S*= )/.exec(text)?.[0])
  const hasEffect = (node) => {
    if (ts.isExpressionStatement(node)) return !onlyAsserts(node, names) && !changesOwn(node.getText())
    if (ts.isReturnStatement(node)) return node.expression !== undefined && !onlyAsserts(node.expression, names)
    return ts.isThrowStatement(node) || ts.isAwaitExpression(node) || ts.isYieldExpression(node)
  }
  const asserts = nodes.some((node) => ts.isExpressionStatement(node) && onlyAsserts(node, names))
  const isCheckMethod = ts.isMethodDeclaration(declaration) && nameOf(declaration) === 'check'
  return asserts && (isCheckMethod || !nodes.some(hasEffect))
}

/** The functions of a file that only assert, given the names of those that it may import. */
function helpersIn(source, imported) {
  const functions = nodesIn(source).filter((node) => ts.isFunctionLike(node) && node.body && nameOf(node))
  const names = new Set(['assert', 'unreachable', ...imported])
  const helpers = new Set()
  for (let known = -1; known < helpers.size;) {
    known = helpers.size
    for (const helper of functions.filter((node) => isAssertingHelper(node, names))) {
      helpers.add(helper)
      names.add(nameOf(helper))
    }
  }
  return { helpers: [...helpers], names }
}

/** The names of the exported functions that only assert. */
export function exportedHelpersIn(source) {
  return helpersIn(source, []).helpers.filter(isExported).map(nameOf)
}

/** The nodes of a file that belong to an assertion, or to a function or variable that only assertions use. */
export function assertingNodesIn(source, importedHelpers = []) {
  const { helpers, names } = helpersIn(source, importedHelpers)
  const nodes = nodesIn(source)
  const roots = nodes.filter((node) => onlyAsserts(node, names) || calleeOf(node) === 'defined')
  const asserting = new Set([...helpers, ...roots].flatMap((root) => nodesIn(root)))
  const uses = grouped(nodes.filter(ts.isIdentifier), ({ text }) => text)
  const isPrivate = (node) => (ts.isFunctionDeclaration(node) ? !isExported(node) : !isExported(node.parent.parent))
  const declarations = nodes.filter((node) => (ts.isFunctionDeclaration(node) || ts.isVariableDeclaration(node)) && isPrivate(node))
  for (let known = -1; known < asserting.size;) {
    known = asserting.size
    for (const declaration of declarations) {
      const references = uses.get(nameOf(declaration))?.filter((use) => use !== declaration.name) ?? []
      const inner = references.length > 0 && references.every((use) => asserting.has(use)) ? nodesIn(declaration) : []
      if (!inner.some(ts.isAwaitExpression)) for (const node of inner) asserting.add(node)
    }
  }
  return asserting
}
