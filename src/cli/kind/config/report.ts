/** Collects the errors and warnings about a kind file, so that they can all be reported at once. */
import { CodedError } from '../../../base/errors.js'
import { nearest } from '../../../base/nearest.js'
import { formatPath, type Problem, parse, type Schema } from '../../../base/schema.js'
import { reasonOf } from '../../../kubernetes/flags/parse.js'

export class Report {
  readonly #file: string
  /** The fields that each message applies to. */
  readonly #errors = new Map<string, Set<string>>()
  readonly #warnings = new Set<string>()

  /** `file` is the path of the kind file. It is empty if the `kind` command was run without one. */
  constructor(file: string) {
    this.#file = file
  }

  refuse(field: string, message: string): undefined {
    this.#errors.set(message, (this.#errors.get(message) ?? new Set<string>()).add(field))
  }

  warn(field: string, message: string): void {
    this.#warnings.add(`${field}: ${message}`)
  }

  /** Returns the result of `work`, or records what it throws. */
  attempt<T>(field: string, work: () => T): T | undefined {
    try {
      return work()
    } catch (error) {
      return this.refuse(field, reasonOf(error))
    }
  }

  /** Returns the converted value, or records each mismatch. */
  parse<T>(field: string, schema: Schema<T>, value: unknown): T | undefined {
    const problems: Problem[] = []
    const parsed = parse(schema, value, (problem) => void problems.push(problem))
    for (const problem of problems) this.refuse(formatPath(field ? [field, ...problem.path] : problem.path), describe(problem))
    return problems.length === 0 ? parsed : undefined
  }

  get hasErrors(): boolean {
    return this.#errors.size > 0
  }

  get warnings(): string[] {
    return [...this.#warnings]
  }

  toError(): CodedError {
    const lines = [...this.#errors].map(([message, fields]) => `  ${[...fields].join(', ')}: ${message}`)
    const text = `Cannot use the kind configuration${this.#file && ` "${this.#file}"`}:\n${lines.join('\n')}`
    return new CodedError('FileUnusable', text, { details: { path: this.#file } })
  }
}

function describe(problem: Problem): string {
  if (problem.type === 'rule') return problem.message
  if (problem.type === 'mismatch') return `it ${problem.message}`
  const near = nearest(problem.name, problem.known)
  return `unknown field; ${near ? `did you mean ${near}?` : `valid fields: ${problem.known.join(', ')}`}`
}
