/**
 * Builds the outline of a Go template: a list of steps, each of which writes output or jumps to another step, as `if` and `range` do. The
 * template is not evaluated. An action is Go's term for the text between `{{` and `}}`.
 */

/** Writes one line. `pieces` are its literal parts, and actions fill the gaps: `name: {{ .x }}-db` has the pieces 'name:' and '-db'. */
export interface TextStep {
  readonly kind: 'text'
  readonly line: number
  readonly indent: number
  readonly pieces: readonly string[]
}

/** An action such as `include` or `toYaml`, which writes any number of lines. */
export interface BlockStep {
  readonly kind: 'block'
  readonly line: number
  readonly indentMin: number
  /** The text of the action, in lower case. It often contains the name of the field that the action writes. */
  readonly action: string
}

/** A jump to the step with the index `to`. A 'branch' is conditional, and an 'else' always jumps. */
interface JumpStep {
  readonly kind: 'branch' | 'else'
  to: number
}

export type Step = TextStep | BlockStep | JumpStep | { readonly kind: 'separator' }

/**
 * One line of the template, extended to the end of any action that spans several lines. The parts at even indexes are literal text, and
 * those at odd indexes are actions without their delimiters.
 */
interface TemplateLine {
  readonly line: number
  readonly parts: string[]
}

interface OpenBlock {
  readonly keyword: string
  readonly start: number
  /** The jump that is taken if the latest condition is false. */
  branch: JumpStep | undefined
  readonly exits: JumpStep[]
}

const controlOf = (action: string): string | undefined => /^(if|with|range|block|define|else|end)\b/.exec(action)?.[1]
const isSilent = (action: string): boolean => /^(\/\*|\$\w*\s*:?=|(fail|break|continue)\b)/.test(action)

export function outlineOf(template: string): Step[] {
  const steps: Step[] = []
  const open: OpenBlock[] = []
  for (const { line, parts } of linesOf(template)) {
    const first = parts.findIndex((part, i) => (i % 2 === 0 ? part.trim() !== '' : !controlOf(part) && !isSilent(part)))
    for (const [i, part] of parts.entries()) {
      if (i === first) steps.push(...stepsOf(line, parts, first))
      if (i % 2 === 1) applyControl(part, steps, open)
    }
  }
  return steps
}

function linesOf(template: string): TemplateLine[] {
  let current: TemplateLine = { line: 1, parts: [''] }
  const lines = [current]
  let line = 1
  for (const [i, part] of splitActions(template.replace(/\r\n?/g, '\n')).entries()) {
    const [first = '', ...rest] = part.split('\n')
    if (i % 2 === 1) current.parts.push(part.replace(/^-\s|\s-$/g, '').trim(), '')
    else {
      current.parts[current.parts.length - 1] = first
      for (const [offset, text] of rest.entries()) {
        current = { line: line + offset + 1, parts: [text] }
        lines.push(current)
      }
    }
    line += rest.length
  }
  return lines
}

/** Splits a template into alternating literal text and actions. Braces in a comment or a string do not end an action. */
function splitActions(template: string): string[] {
  const parts: string[] = []
  const token = /\/\*[\s\S]*?(?:\*\/|$)|"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|`[^`]*`?|\}\}/g
  let at = 0
  for (let start = template.indexOf('{{'); start >= 0; start = template.indexOf('{{', at)) {
    token.lastIndex = start + 2
    let end = token.exec(template)
    while (end && end[0] !== '}}') end = token.exec(template)
    if (!end) break
    parts.push(template.slice(at, start), template.slice(start + 2, end.index))
    at = end.index + 2
  }
  return [...parts, template.slice(at)]
}

/** Returns the steps that write the output of one template line. `first` is the index of the first part that writes anything. */
function stepsOf(line: number, parts: readonly string[], first: number): Step[] {
  const written = parts.slice(first - (first % 2))
  const indent = Math.max(0, `${written[0]}.`.search(/\S/))
  const control = written.findIndex((part, i) => i % 2 === 1 && controlOf(part))
  const fixed = control < 0 ? written : [...written.slice(0, control + 1), '']
  const pieces = fixed.filter((_, i) => i % 2 === 0).map((piece) => piece.trim())
  if (indent === 0 && pieces[0]?.startsWith('---')) return [{ kind: 'separator' }]
  if (pieces[0]?.startsWith('#')) return []
  const action = written.filter((part, i) => i % 2 === 1 && !controlOf(part) && !isSilent(part)).join(' ')
  const given = [...action.matchAll(/\bn?indent\s+(\d+)/g)].at(-1)?.[1]
  const block = (least: number): Step => ({ kind: 'block', line, indentMin: Number(given ?? least), action: action.toLowerCase() })
  if (pieces.every((piece) => piece === '')) return [block(0)]
  const text: Step = { kind: 'text', line, indent, pieces }
  return /indent\b|toYaml|^template\b/.test(action) ? [text, block(indent + 1)] : [text]
}

function applyControl(action: string, steps: Step[], open: OpenBlock[]): void {
  const keyword = controlOf(action)
  const add = (kind: JumpStep['kind'], to: number = steps.length + 1): JumpStep => {
    const jump = { kind, to }
    steps.push(jump)
    return jump
  }
  if (keyword === undefined) return
  if (keyword !== 'else' && keyword !== 'end') {
    open.push({ keyword, start: steps.length, branch: add('branch'), exits: [] })
    return
  }
  const block = keyword === 'end' ? open.pop() : open.at(-1)
  if (!block) return
  // A named template writes nothing where it is defined.
  if (block.keyword === 'define') {
    steps.splice(block.start)
    return
  }
  if (block.keyword === 'range' && block.exits.length === 0) add('branch', block.start)
  if (keyword === 'else') block.exits.push(add('else'))
  if (block.branch) block.branch.to = steps.length
  if (keyword === 'else') block.branch = action === 'else' ? undefined : add('branch')
  else for (const exit of block.exits) exit.to = steps.length
}
