/** Interprets the few commands whose outcome is known without running them, for simulated containers and their probes and hooks. */

export interface CommandPlan {
  /** Undefined if it never ends. */
  readonly runMs: number | undefined
  readonly code: number
  /** The text that `echo` and `printf` have written, by file. */
  readonly written: ReadonlyMap<string, string>
}

export const standardOutput = '/dev/stdout'

interface Command {
  readonly words: string[]
  /** Where its output goes. */
  file: string
  appends: boolean
  /** False if the shell would expand its words, or pass its output on. */
  isLiteral: boolean
}

/** A longer script counts as an unknown program. Splitting one with unclosed quotes takes quadratic time. */
const scriptCharactersMax = 16 * 1024

const secondsPerUnit = new Map(Object.entries({ s: 1, m: 60, h: 3600, d: 86_400 }))

/**
 * Interprets `true`, `false`, `exit N`, `sleep N` and commands that only print, alone or in sequence under `sh -c`. From the first unknown
 * command on, the script takes `unknownMs` and succeeds; by default it never ends.
 */
export function planCommand(argv: readonly string[], unknownMs?: number): CommandPlan {
  let runMs = 1
  const written = new Map<string, string>()
  const unknown = () => ({ runMs: unknownMs === undefined ? undefined : runMs + unknownMs, code: 0, written })
  for (const { words, file, appends, isLiteral } of commandsOf(argv)) {
    const [path = '', argument = '0'] = words
    // A program in another directory, such as /app/echo, is the image's own.
    const program = path.replace(/^(\/usr)?\/bin\//, '')
    switch (program) {
      case 'echo':
      case 'printf':
        if (isLiteral) written.set(file, ((appends && written.get(file)) || '') + printedBy(program, words.slice(1)))
        continue
      case ':':
      case 'true':
      case 'date':
      case 'hostname':
        continue
      case 'false':
        return { runMs, code: 1, written }
      case 'exit':
        return { runMs, code: Number(argument) || 0, written }
      case 'sleep': {
        const unit = secondsPerUnit.get(argument.slice(-1))
        const seconds = unit ? Number(argument.slice(0, -1)) * unit : Number(argument)
        if (Number.isNaN(seconds)) return unknown()
        runMs += seconds * 1000
        continue
      }
      default:
        return unknown()
    }
  }
  return { runMs, code: 0, written }
}

/** The outcome of a probe's or hook's command. It succeeds unless it is certain to fail, which a pipe or an ignored `false` is not. */
export function planExec(argv: readonly string[]): CommandPlan {
  const isUncertain = /\||(?<![&>])&(?!&)|\bfalse\s*[;\n]\s*\S/.test(scriptOf(argv) ?? '')
  return planCommand(isUncertain ? ['true'] : argv, 0)
}

/** A printf with a conversion counts as silent. */
function printedBy(program: string, words: readonly string[]): string {
  const [first = ''] = words
  if (program === 'printf') return first.includes('%') ? '' : first.replaceAll('\\n', '\n')
  return first === '-n' ? words.slice(1).join(' ') : `${words.join(' ')}\n`
}

function scriptOf([program = '', option = '', script = '']: readonly string[]): string | undefined {
  return /^((\/usr)?\/bin\/)?(ba|da)?sh$/.test(program) && /^-\w*c$/.test(option) ? script : undefined
}

/** A separator, a redirection with its target, or a word. */
const token = /[;\n]|&&|(\d?)(>>?)[ \t]*([^\s;]+?)(?=[\s;]|&&|$)|(?:"(?:[^"\\]|\\.)*"|'[^']*'|&(?!&)|[^\s;&>])+/gs
const unquoted = (word: string): string =>
  word.replace(/"((?:[^"\\]|\\.)*)"|'([^']*)'/gs, (_, double, single) => single ?? double.replace(/\\(["\\])/g, '$1'))

/** Only a shell's script is split: elsewhere, spaces and semicolons belong to the argument. */
function commandsOf(argv: readonly string[]): Command[] {
  const next = (words: string[] = []): Command => ({ words, file: standardOutput, appends: true, isLiteral: true })
  const script = scriptOf(argv)
  if (script === undefined || script.length > scriptCharactersMax) return [next([...argv])]
  let command = next()
  const commands = [command]
  for (const [text, descriptor, arrow, target = ''] of script.matchAll(token)) {
    if (/^([;\n]|&&)$/.test(text)) commands.push((command = next()))
    else if (!arrow) {
      command.words.push(unquoted(text))
      command.isLiteral &&= !/[$`]/.test(text.replace(/^'[^']*'$/s, '')) && !/[|*]/.test(text.replace(/".*"|'.*'/s, ''))
    } else if (descriptor !== '2' && !/^(&2|\/dev\/std(out|err))$/.test(target)) {
      command.file = unquoted(target)
      command.appends = arrow === '>>'
    }
  }
  return commands.filter(({ words }) => words.length > 0)
}
