/** Flux's substitution of `${variables}`, which has Bash's string functions (upstream: fluxcd/pkg/envsubst). `$name` stays as it is. */
import { matchesGlob } from '../../../base/glob.js'
import { cannotFollow } from './fields.js'

/** Returns a variable's value. `hasDefault` is true if the expression has a default, as `${NAME:=value}` does. */
export type LookUp = (name: string, hasDefault: boolean) => string | undefined

const nestingMax = 16

/** Throws 'InvalidManifest' for an expression that Flux refuses too. */
export function envsubst(text: string, lookUp: LookUp, depth = 0): string {
  if (depth > nestingMax) throw cannotFollow(`its variables are nested more than ${nestingMax} deep`)
  const marks = /\$[${]/g
  let output = ''
  let at = 0
  for (let mark = marks.exec(text); mark; mark = marks.exec(text)) {
    output += text.slice(at, mark.index)
    const isEscape = mark[0] === '$$'
    const end = isEscape ? mark.index + 1 : closingBrace(text, mark.index)
    output += isEscape ? '$' : evaluate(text.slice(mark.index + 2, end), lookUp, (inner) => envsubst(inner, lookUp, depth + 1))
    at = marks.lastIndex = end + 1
  }
  return output + text.slice(at)
}

function closingBrace(text: string, start: number): number {
  let open = 0
  for (let i = start; i < text.length; i++) {
    if (text.startsWith('${', i)) open++
    else if (text[i] === '}' && --open === 0) return i
  }
  throw cannotFollow(`the variable at "${text.slice(start, start + 40).split('\n')[0]}" has no closing brace`)
}

const operators = /^(#?)(\w+)(:?[-=]|:[?+]|\^\^?|,,?|##?|%%?|\/[/#%]?|:|$)(.*)$/s

function evaluate(expression: string, lookUp: LookUp, expand: (text: string) => string): string {
  const [, length, name, operator = '', rest = ''] = operators.exec(expression) ?? []
  if (name === undefined) throw cannotFollow(`Flux cannot substitute "\${${expression}}". Write $\${ for a literal \${`)
  const hasDefault = /^(:?[-=]|:[?+])$/.test(operator)
  const value = lookUp(name, hasDefault) ?? ''
  if (length) return String(value.length)
  if (hasDefault) return value || expand(rest)
  if (operator === '^^') return value.toUpperCase()
  if (operator === ',,') return value.toLowerCase()
  if (operator === '^' || operator === ',')
    return value.replace(/^./, (first) => (operator === '^' ? first.toUpperCase() : first.toLowerCase()))
  if (operator === ':') return substring(value, expand(rest))
  if (operator.startsWith('/'))
    return replaced(
      value,
      operator,
      rest.split(/(?<!\\)\//).map((part) => expand(part.replaceAll('\\/', '/'))),
    )
  return operator === '' ? value : trimmed(value, operator, expand(rest))
}

function substring(value: string, bounds: string): string {
  const [offset = 0, length] = bounds.split(':').map(Number)
  return value.slice(offset).slice(0, length)
}

function replaced(value: string, operator: string, [from = '', ...rest]: readonly string[]): string {
  const to = rest.join('/')
  if (operator === '/#') return value.startsWith(from) ? to + value.slice(from.length) : value
  if (operator === '/%') return value.endsWith(from) ? value.slice(0, value.length - from.length) + to : value
  return operator === '//' ? value.replaceAll(from, () => to) : value.replace(from, () => to)
}

/** `#` removes the shortest prefix that matches the pattern, and `%` the shortest suffix. Doubled, they remove the longest. */
function trimmed(value: string, operator: string, pattern: string): string {
  const isPrefix = operator.startsWith('#')
  const lengths = Array.from({ length: value.length + 1 }, (_, i) => i).filter((length) =>
    matchesGlob(pattern, isPrefix ? value.slice(0, length) : value.slice(value.length - length)),
  )
  const length = (operator.length === 1 ? lengths[0] : lengths.at(-1)) ?? 0
  return isPrefix ? value.slice(length) : value.slice(0, value.length - length)
}
