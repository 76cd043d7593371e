/** Parses agnhost's flags: `--name=value`, `--name value`, or `--name` alone for true. */
import { parseInterval } from '../../../../../api/meta/duration.js'
export class Flags {
  /** The positional arguments. */
  readonly rest: readonly string[]
  private readonly values = new Map<string, string>()

  constructor(args: readonly string[]) {
    const rest: string[] = []
    for (let i = 0; i < args.length; i++) {
      const arg = args[i] ?? ''
      const match = /^--?([a-zA-Z][\w-]*)(?:=(.*))?$/s.exec(arg)
      if (!match) {
        rest.push(arg)
        continue
      }
      const next = args[i + 1]
      const isSeparate = match[2] === undefined && next !== undefined && !/^--?[a-zA-Z]/.test(next)
      this.values.set(match[1] ?? '', isSeparate ? next : (match[2] ?? 'true'))
      if (isSeparate) i++
    }
    this.rest = rest
  }

  text(name: string, fallback = ''): string {
    return this.values.get(name) ?? fallback
  }

  number(name: string, fallback: number): number {
    return Number(this.values.get(name) ?? fallback)
  }

  on(name: string, fallback = false): boolean {
    return (this.values.get(name) ?? String(fallback)) === 'true'
  }

  /** Returns a duration flag such as `1m30s` in milliseconds, or 0 if it is absent. */
  duration(name: string): number {
    return milliseconds(this.text(name, '0'))
  }
}

/** Parses a Go duration. Empty text is 0, and invalid text is NaN. */
export const milliseconds = (text: string): number => parseInterval(text || '0') ?? Number.NaN
