/**
 * Generates one-line mutants of a Kubernetes operator: the changes of sites.ts, and changes to the order and error handling of its calls.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ts } from './assertions.js'
import { changesAt, shuffled, sitesIn } from './sites.js'

const isCatch = (node) =>
  ts.isCallExpression(node) && ts.isPropertyAccessExpression(node.expression) && node.expression.name.text === 'catch'
const awaits = (node) => ts.isAwaitExpression(node) || node.forEachChild(awaits)

function* swapsIn(block) {
  const text = (start, end) => block.getSourceFile().text.slice(start, end)
  for (const [i, second] of block.statements.entries()) {
    const first = block.statements[i - 1]
    if (!first || !awaits(first) || !awaits(second)) continue
    const swapped = second.getText() + text(first.end, second.getStart()) + first.getText()
    yield ['swapped lines', block, text(block.getStart(), first.getStart()) + swapped + text(second.end, block.end)]
  }
}

function* operatorChangesAt(node) {
  if (node.getText().startsWith('console.')) return
  yield* changesAt(node)
  if (ts.isBlock(node)) yield* swapsIn(node)
  if (ts.isIfStatement(node)) yield ['skipped branch', node.expression, 'false']
  if (isCatch(node)) yield ['dropped catch', node, node.expression.expression.getText()]
  if (ts.isAwaitExpression(node) && !isCatch(node.expression)) yield ['swallowed error', node.expression, '$0.catch(() => {})']
  if (ts.isBinaryExpression(node) && node.operatorToken.getText() === '??')
    for (const kept of [node.left, node.right]) yield ['dropped alternative', node, kept.getText()]
  if (!ts.isObjectLiteralExpression(node)) return
  for (const dropped of node.properties) {
    const kept = node.properties.filter((one) => one !== dropped).map((one) => one.getText())
    yield ['dropped property', node, `{ ${kept.join(', ')} }`]
  }
}

function diffOf(before: string, after: string): { line: number; diff: string[] } {
  const [old, now] = [before.split('\n'), after.split('\n')]
  const start = old.findIndex((line, i) => line !== now[i])
  const equalAtEnd = old.toReversed().findIndex((line, i) => line !== now.at(-1 - i))
  const marked = (lines, mark) => lines.slice(start, lines.length - equalAtEnd).map((line) => `${mark} ${line.trim()}`)
  return { line: start + 1, diff: [...marked(old, '-'), ...marked(now, '+')] }
}

/** Every mutant of the file, with its `source`, in the seed's order. */
export function mutantsOf(folder: string, file: string, seed: string) {
  const original = readFileSync(join(folder, file), 'utf8')
  return shuffled(sitesIn(folder, file, operatorChangesAt), seed).map(({ id, operator, span: [start, end], find, replace }) => {
    const source = original.slice(0, start) + replace.replace('!$0', '!($0)').replace('$0', () => find) + original.slice(end)
    return { id, operator, source, ...diffOf(original, source) }
  })
}
