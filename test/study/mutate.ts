/** Makes every small change to the conditions and stores of a module. */
import { parse } from 'acorn'
import { ancestor } from 'acorn-walk'

export interface Mutant {
  /** As in `accept: a < b ⇒ a <= b`, with the name of the enclosing function. */
  readonly name: string
  readonly code: string
}

const otherOperators = {
  '<': ['<=', '>', '!=='],
  '<=': ['<', '>='],
  '>': ['>=', '<', '!=='],
  '>=': ['>', '<='],
  '===': ['!=='],
  '!==': ['==='],
}

export function mutantsOf(code: string): Mutant[] {
  const mutants = new Map<string, Mutant>()
  const text = ({ start, end }): string => code.slice(start, end)
  const change = (node, path, replacement: string, label = `${text(node)} ⇒ ${replacement}`): void => {
    const owner = path.findLast(({ type, method }) => method || type === 'FunctionDeclaration')
    const changed = code.slice(0, node.start) + replacement + code.slice(node.end)
    mutants.set(changed, { name: `${(owner.key ?? owner.id).name}: ${label}`, code: changed })
  }
  const force = (node, path): void => {
    for (const value of ['true', 'false']) change(node, path, value)
  }
  const remove = (node, path): void => change(node, path, 'undefined', `without ${text(node)}`)
  const branch = ({ test }, path): void => force(test, path)
  ancestor(parse(code, { ecmaVersion: 'latest', sourceType: 'module' }), {
    IfStatement: branch,
    WhileStatement: branch,
    ConditionalExpression: branch,
    UnaryExpression: (node, path) => node.operator === '!' && force(node, path),
    LogicalExpression(node, path) {
      if (node.operator === '??') for (const side of [node.left, node.right]) change(node, path, text(side))
      else for (const side of [node.left, node.right]) force(side, path)
    },
    BinaryExpression(node, path) {
      const { left, operator, right } = node
      if (!otherOperators[operator]) return
      force(node, path)
      const [before, after] = [code.slice(node.start, left.end), code.slice(code.indexOf(operator, left.end) + operator.length, node.end)]
      for (const other of otherOperators[operator]) change(node, path, `${before} ${other}${after}`)
      if (typeof right.value === 'number') for (const by of [-1, 1]) change(node, path, `${before} ${operator} ${right.value + by}`)
    },
    AssignmentExpression: remove,
    UpdateExpression: (node, path) => change(node, path, text(node.argument)),
    CallExpression(node, path) {
      const callee = text(node.callee)
      if (!/\.(set|assign|add|push)$/.test(callee)) return
      remove(node, path)
      // A set of senders becomes a count of messages.
      if (callee.endsWith('.add')) change(node, path, `${callee}({})`)
      for (const field of node.arguments[1]?.properties ?? []) change(field, path, '...{}', `${callee} without ${field.key.name}`)
      // The store happens after the step's sends.
      if (callee === 'storage.set') change(node, path, `Promise.resolve().then(() => ${text(node)})`, 'stores after sending')
    },
  })
  return [...mutants.values()]
}
